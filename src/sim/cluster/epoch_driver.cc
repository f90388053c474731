#include "sim/cluster/epoch_driver.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "net/links.h"
#include "sim/checks/durability.h"
#include "sim/exemptions.h"

namespace steward::sim {
namespace {

constexpr Duration kLongestAnswer = 10s;
constexpr Duration kDialPause = 2s;  // The pause models that of net/dialer.h.

}  // namespace

EpochDriver::EpochDriver(const Environment& environment, Network& network, Cluster& cluster,
                         ClientPool& clients, Supervisor& supervisor, const DiskFaults& disks)
    : env_(environment),
      network_(network),
      cluster_(cluster),
      clients_(clients),
      supervisor_(supervisor),
      disks_(disks) {
  watch_disks(cluster_.chain().epochs().front());
}

void EpochDriver::expect_changes() {
  for (const auto& clients : clients_.all_clients()) {
    SiteClients& own = *clients;
    own.watch_epochs([this, &own](const Bytes& member, const wire::EpochRequest& request) {
      ask_as_client(own.beside(0).site, member, request,
                    [&own](auto reply) { own.hear(std::move(reply)); });
    });
  }
  expects_changes_ = true;
}

void EpochDriver::invite(std::shared_ptr<const crypto::Signer> key,
                         const epochs::Proposal& proposal) {
  const auto id = proposal.next->keys->find_server(key->public_key());
  if (!id || cluster_.has_host(key->public_key())) return;
  supervisor_.start(cluster_.add_machine(*id, {std::move(key), cluster_.chain(), proposal}));
}

Checker& EpochDriver::checker_of(const epochs::Chain& chain) {
  const epochs::Chain& known = cluster_.chain();
  const bool is_new = chain.current().number > known.current().number;
  const epochs::Chain& longer = is_new ? chain : known;
  const epochs::Chain& shorter = is_new ? known : chain;
  if (longer.epochs()[shorter.current().number]->id() != shorter.current().id()) {
    env_.checker.violation("epochs: two servers have different chains");
  }
  for (std::size_t number = known.epochs().size(); number < chain.epochs().size(); ++number) {
    enter(chain.epochs()[number]);
  }
  if (is_new) cluster_.set_chain(chain);
  return env_.checker.of_epoch(chain.current().number);
}

void EpochDriver::enter(const epochs::EpochPtr& entered) {
  const epochs::Epoch& epoch = *entered;
  if (env_.tell) env_.tell("EPOCH", std::to_string(epoch.number) + " begins");
  Checker& checker =
      env_.checker.begin_epoch(epoch.keys, wire::domain_of(*epoch.keys, env_.config.epoch));
  env_.checker.set_accountability(epoch.config.accountability.enabled, epoch.number);
  watch_disks(entered);
  if (epoch.initial_state().position() != env_.checker.agreed()) {
    env_.checker.violation("epochs: updates were executed after the end of an epoch");
  }
  if (!Rules(epoch.keys->rules).is(env_.checker.rules())) {
    env_.checker.violation(
        "epochs: an epoch begins with another cluster version than its state has");
  }
  for (const epochs::Member& member : epoch.members()) {
    Machine& host = cluster_.host(member.key);
    if (host.is_corrupt()) checker.distrust(member.id);
    cluster_.give_seat(member.id, host);
  }
}

void EpochDriver::watch_disks(const epochs::EpochPtr& epoch) {
  env_.checker.of_epoch(epoch->number).count_clocks_as(epoch->config);
  env_.checker.of_epoch(epoch->number)
      .sites()
      .look_at_disks(
          [this, epoch](SiteId site, Sequence batch) { return quorum_holds(*epoch, site, batch); });
}

// Servers that have left the epoch have erased its log, and count as if they held the batch.
bool EpochDriver::quorum_holds(const epochs::Epoch& epoch, SiteId site, Sequence batch) const {
  const SiteConfig& each = epoch.config.sites[site];
  std::uint32_t holders = 0;
  for (ServerIndex index = 0; index < each.servers.size(); ++index) {
    const ServerId id{site, index};
    const Machine& one = cluster_.host(epoch.keys->sites[site].servers[index]);
    const bool is_excused =
        exemptions::need_not_hold_batch(env_.checker.of_epoch(epoch.number).distrusts(id),
                                        disks_.is_marked_lost(id)) ||
        one.epoch() > epoch.number;
    const bool holds = one.epoch() == epoch.number && holds_batch(one.disk(), each.protocol, batch);
    holders += is_excused || holds ? 1U : 0U;
  }
  return holders >= each.quorums().quorum();
}

Machine* EpochDriver::receiver_of(ServerId from, ServerId to, const Bytes& frame) {
  if (cluster_.chain().current().number == 0) {
    // A claim for a body also goes to an invited server, which has no seat yet.
    return cluster_.machines().contains(to) ? &cluster_.machine(to) : nullptr;
  }
  wire::Envelope envelope;
  envelope.ParseFromString(frame);
  const epochs::Epoch* epoch = &cluster_.chain().current();
  for (const epochs::EpochPtr& one : cluster_.chain().epochs()) {
    if (wire::epoch_tag(wire::domain_of(*one->keys, 0)) == envelope.epoch()) epoch = one.get();
  }
  const auto exists = [&sites = epoch->config.sites](ServerId id) {
    return id.site < sites.size() && id.server < sites[id.site].members();
  };
  if (!exists(from) || !exists(to)) return nullptr;
  Machine* host = &cluster_.host(epoch->member(to).key);
  const Bytes sender = epoch->member(from).key;
  if (host->is_linked_with(sender)) return host;
  if (host->running()) on_refused(cluster_.host(sender), *host);
  return nullptr;
}

// runtime::ServerHost asks in the same way after each refused attempt to connect. A Byzantine
// executor also sends to other sites, which no host dials, so no host asks them on its behalf.
void EpochDriver::on_refused(Machine& sender, const Machine& by) {
  if (sender.is_corrupt() && !sender.member().is_linked_with(by.member())) return;
  Duration& next = next_dial_[{sender.key(), by.key()}];
  if (!sender.running() || env_.events.now() < next) return;
  next = env_.events.now() + kDialPause;
  ask_as_member(sender, {by.key(), {}, sender.chain().request()});
}

bool EpochDriver::is_left_behind(const Machine& host) const {
  return exemptions::need_not_retire(
      host.is_executor(),
      !epochs::find_site(cluster_.chain().current().config, host.member().site));
}

// A server whose chain ends before it joined does not listen, so nobody can offer it the rest. If
// it knows none of the members that are left, it needs the chain from an operator.
void EpochDriver::supply_chain_files() {
  for (const epochs::Member& member : cluster_.chain().current().members()) {
    Machine& late = cluster_.host(member.key);
    if (!late.running() || late.is_member()) continue;
    const auto can_tell = [&](const epochs::Member& other) {
      if (!other.is_linked_with(member) || supervisor_.is_gone(other.key)) return false;
      const Machine& teller = cluster_.host(other.key);
      return !teller.is_corrupt() && (teller.is_member() || teller.epoch() > late.epoch());
    };
    const auto& invitation = late.invitation();
    const bool knows_a_member =
        std::ranges::any_of(cluster_.chain().epochs()[late.epoch()]->members(), can_tell) ||
        (invitation && invitation->next->number > late.epoch() &&
         std::ranges::any_of(invitation->next->members(), can_tell));
    if (!exemptions::gets_chain_from_operator(knows_a_member)) continue;
    if (env_.tell) env_.tell("OPERATOR", "gives the chain file to server " + to_string(member.id));
    supervisor_.crash(late);
    late.take_chain_file(cluster_.chain());
    supervisor_.start(late);
  }
}

bool EpochDriver::servers_are_settled() const {
  const epochs::Epoch& last = cluster_.chain().current();
  const auto holds_for_all = [this](const auto& condition) {
    return std::ranges::all_of(cluster_.hosts(), [&](const auto& entry) {
      Machine& host = *entry.second;
      if (host.is_corrupt() || is_left_behind(host)) return true;
      return host.running() ? condition(host) : !supervisor_.is_reopening(host.key());
    });
  };
  const auto is_in_last_epoch = [&last](const Machine& host) {
    return last.has_member(host.key()) && host.epoch() == last.number;
  };
  const auto is_caught_up = [this](Machine& host) {
    return host.server().executed() == env_.checker.agreed() && !host.server().waits_for_repair() &&
           !host.is_rotten();
  };
  return holds_for_all(is_in_last_epoch) && holds_for_all(is_caught_up);
}

void EpochDriver::ask_as_client(SiteId site, const Bytes& member, const wire::EpochRequest& request,
                                Hear hear) {
  ask({site, 0}, env_.keys.clients[site]->public_key(), member, request, std::move(hear));
}

void EpochDriver::ask_as_member(Machine& asker, const step::Question& question) {
  if (!expects_changes_) return;
  if (cluster_.has_host(question.member) &&
      !asker.member().is_linked_with(cluster_.host(question.member).member())) {
    env_.checker.violation("epochs: an executor and another site talk to each other");
  }
  const auto hear = [&asker, run = asker.runs(), member = question.member](wire::EpochReply reply) {
    if (asker.running() && asker.runs() == run) asker.hear(member, std::move(reply));
  };
  ask(asker.id(), asker.key(), question.member, question.request, hear);
}

void EpochDriver::ask_to_found(SiteId site, const Bytes& voter, const wire::Founding& list,
                               std::function<void(wire::FoundingReply)> hear) {
  wire::ClientMessage message;
  *message.mutable_founding_request()->mutable_founding() = list;
  carry_question({site, 0}, env_.keys.clients[site]->public_key(), voter, message,
                 [hear = std::move(hear)](const auto& answer) { hear(answer.founding_reply()); });
}

void EpochDriver::ask(ServerId from, const Bytes& key, const Bytes& member,
                      const wire::EpochRequest& request, Hear hear) {
  wire::ClientMessage message;
  *message.mutable_epoch_request() = request;
  carry_question(from, key, member, message,
                 [hear = std::move(hear)](const auto& answer) { hear(answer.epoch_reply()); });
}

// Each question has a connection of its own.
void EpochDriver::carry_question(ServerId from, const Bytes& key, const Bytes& member,
                                 const wire::ClientMessage& message, HearMessage hear) {
  if (!cluster_.has_host(member)) return;
  Machine& asked = cluster_.host(member);
  const auto frame = std::make_shared<const Bytes>(message.SerializeAsString());
  const auto arrival = network_.carry_question(from, asked.id(), frame->size());
  if (!arrival) return;
  env_.events.at(*arrival, [=, this, &asked, hear = std::move(hear)] {
    const bool is_known = asked.admits(key);
    if (!is_known && !(cluster_.has_host(key) && asked.running() && asked.is_member())) return;
    const step::ConnectionId connection = clients_.new_connection();
    questions_[connection] = {from, hear};
    env_.events.after(kLongestAnswer, [this, connection] { questions_.erase(connection); });
    asked.receive_from_client(connection, is_known ? key : Bytes(net::kUnknownGuest), frame);
  });
}

bool EpochDriver::carry_answer(const Machine& from, const step::ToClient& message) {
  const auto question = questions_.extract(message.connection);
  if (question.empty()) return false;
  const auto& [asker, hear] = question.mapped();
  const auto arrival = network_.carry_question(from.id(), asker, message.message.ByteSizeLong());
  if (arrival) {
    env_.events.at(*arrival, [hear, reply = message.message] { hear(reply); });
  }
  return true;
}

}  // namespace steward::sim
