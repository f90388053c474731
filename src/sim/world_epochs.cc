// How a world follows changes of the configuration: the machines that come and go, and the
// questions that members of any epoch ask each other.

#include <utility>
#include <vector>

#include "common/probe.h"
#include "net/links.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

constexpr Duration kReopenTime = 50ms;
constexpr Duration kLongestAnswer = 10s;
constexpr Duration kDialPause = 2s;    // net/dialer.h
constexpr Duration kRebuildTime = 1s;  // Messages to the lost machines are gone by then.

}  // namespace

Reconfigurer& World::reconfigurer() {
  if (reconfigurer_) return *reconfigurer_;
  for (SiteId site = 0; site < clients_.size(); ++site) watch_epochs(site);
  reconfigurer_ = std::make_unique<Reconfigurer>(*this, random_.fork());
  return *reconfigurer_;
}

void World::watch_epochs(SiteId site) {
  SiteClients& own = clients(site);
  const auto ask = [this, site, &own](const Bytes& member, const wire::EpochRequest& request) {
    ask_as_client(site, member, request, [&own](auto reply) { own.hear(std::move(reply)); });
  };
  own.watch_epochs(ask, [this, &own] {
    for (const auto& [key, connection] : connections_) {
      if (own.talks_to(key)) own.connected(key);
    }
  });
}

std::unique_ptr<Machine> World::make_machine(ServerId id, Identity identity) {
  const Bytes key = identity.signer->public_key();
  auto made = std::make_unique<Machine>(
      id, std::move(identity), environment_, disk_, network_,
      [this, key](const step::ToClient& message) { carry_to_client(*hosts_.at(key), message); });
  hosts_[key] = made.get();
  return made;
}

void World::invite(std::shared_ptr<const crypto::Signer> key, const epochs::Proposal& proposal) {
  const auto id = proposal.next->keys->find_server(key->public_key());
  if (!id || has_host(key->public_key())) return;
  start(*others_.emplace_back(make_machine(*id, {std::move(key), chain_, proposal})));
}

void World::dismiss(const Bytes& key) {
  if (!has_host(key)) return;
  gone_.insert(key);
  crash(*hosts_.at(key));
}

void World::rebuild_site(SiteId site) {
  tell("FAULT site " + std::to_string(site) + " is rebuilt on clean machines");
  std::vector<Machine*> lost;
  for (const epochs::Member& member : chain_.current().members()) {
    if (member.id.site == site) lost.push_back(&host(member.key));
  }
  for (Machine* each : lost) crash(*each);
  run_for(kRebuildTime);
  checker_.site_lost_memory(site);
  for (Machine* each : lost) {
    each->wipe();
    each->lose_chain_file();
    start(*each);
  }
}

// The file is not in the data directory, so it may or may not be lost with that.
void World::draw_loss_of_chain_file(Machine& host) {
  if (host.epoch() == 0 || random_.below(2) == 0) return;
  probe<"machine loses its chain file">();
  host.lose_chain_file();
}

// --- new epochs

Checker& World::checker_of(const epochs::Chain& chain) {
  const bool is_new = chain.current().number > chain_.current().number;
  const epochs::Chain& longer = is_new ? chain : chain_;
  const epochs::Chain& shorter = is_new ? chain_ : chain;
  if (longer.epochs()[shorter.current().number]->id() != shorter.current().id()) {
    checker_.violation("epochs: two servers have different chains");
  }
  for (std::size_t number = chain_.epochs().size(); number < chain.epochs().size(); ++number) {
    enter(chain.epochs()[number]);
  }
  if (is_new) chain_ = chain;
  return checker_.of_epoch(chain.current().number);
}

// From now on the faults of a replaced server strike the new one.
void World::enter(const epochs::EpochPtr& entered) {
  const epochs::Epoch& epoch = *entered;
  tell("EPOCH " + std::to_string(epoch.number) + " begins");
  Checker& checker = checker_.begin_epoch(epoch.keys, wire::domain_of(*epoch.keys, config_.epoch));
  watch_disks(entered);
  if (epoch.initial_state().position() != checker_.agreed()) {
    checker_.violation("epochs: updates were executed after the end of an epoch");
  }
  if (!Rules(epoch.keys->rules).is(checker_.rules())) {
    checker_.violation("epochs: an epoch begins with another cluster version than its state has");
  }
  for (const epochs::Member& member : epoch.members()) {
    Machine* host = hosts_.at(member.key);
    if (host->is_corrupt()) checker.distrust(member.id);
    const auto seat = machines_.find(member.id);
    if (seat == machines_.end() || seat->second.get() == host) continue;
    seat->second->mend();
    std::swap(seat->second, *std::ranges::find(others_, host, &std::unique_ptr<Machine>::get));
    if (auto twin = twins_.extract(member.id)) {
      former_twins_.push_back(std::move(twin.mapped().machine));
      if (former_twins_.back()->running()) former_twins_.back()->crash(random_);
    }
  }
}

void World::on_end(Machine& host, step::Then then) {
  events_.after(Duration(0), [this, &host, then] {
    const bool is_twin = hosts_.at(host.key()) != &host;
    if (is_twin && host.running()) host.crash(random_);
    if (is_twin) return;  // It starts again with the other one.
    if (then == step::Then::kRetire) gone_.insert(host.key());
    crash(host);
    events_.after(kReopenTime, [this, &host] {
      if (!holds_seat(host) || down_[host.id()] == 0) start(host);
    });
  });
}

bool World::holds_seat(const Machine& host) const {
  const auto seat = machines_.find(host.id());
  return seat != machines_.end() && seat->second.get() == &host;
}

// Null if that epoch has no such server, or if the two do not know each other's keys.
Machine* World::receiver_of(ServerId from, ServerId to, const Bytes& frame) {
  if (chain_.current().number == 0) return machines_.at(to).get();
  wire::Envelope envelope;
  envelope.ParseFromString(frame);
  const epochs::Epoch* epoch = &chain_.current();
  for (const epochs::EpochPtr& one : chain_.epochs()) {
    if (wire::epoch_tag(wire::domain_of(*one->keys, 0)) == envelope.epoch()) epoch = one.get();
  }
  const auto exists = [&sites = epoch->config.sites](ServerId id) {
    return id.site < sites.size() && id.server < sites[id.site].members();
  };
  if (!exists(from) || !exists(to)) return nullptr;
  Machine* host = hosts_.at(epoch->member(to).key);
  const Bytes sender = epoch->member(from).key;
  if (host->is_linked_with(sender)) return host;
  if (host->running()) on_refused(*hosts_.at(sender), *host);
  return nullptr;
}

// As runtime::ServerHost does after each attempt to connect that is refused. A Byzantine executor
// also sends to other sites, which no host dials, so no host asks them on its behalf.
void World::on_refused(Machine& sender, const Machine& by) {
  if (sender.is_corrupt() && !sender.member().is_linked_with(by.member())) return;
  Duration& next = next_dial_[{sender.key(), by.key()}];
  if (!sender.running() || sender.epoch() == 0 || events_.now() < next) return;
  next = events_.now() + kDialPause;
  ask_as_member(sender, {by.key(), {}, sender.chain().request()});
}

// An executor of a removed site cannot retire once its trusted nodes have.
bool World::is_left_behind(const Machine& host) const {
  return host.is_executor() && !epochs::find_site(chain_.current().config, host.member().site);
}

// A server whose chain ends before it joined does not listen, so nobody can offer it the rest. If
// it knows none of the members that are left, it needs the chain from an operator.
void World::supply_chain_files() {
  for (const epochs::Member& member : chain_.current().members()) {
    Machine& late = host(member.key);
    if (!late.running() || late.is_member()) continue;
    const auto can_tell = [&](const epochs::Member& other) {
      if (!other.is_linked_with(member) || gone_.contains(other.key)) return false;
      const Machine& teller = host(other.key);
      return !teller.is_corrupt() && (teller.is_member() || teller.epoch() > late.epoch());
    };
    if (std::ranges::any_of(chain_.epochs()[late.epoch()]->members(), can_tell)) continue;
    const auto& invitation = late.invitation();
    if (invitation && invitation->next->number > late.epoch() &&
        std::ranges::any_of(invitation->next->members(), can_tell)) {
      continue;
    }
    tell("OPERATOR gives the chain file to server " + to_string(member.id));
    crash(late);
    late.take_chain_file(chain_);
    start(late);
  }
}

bool World::epochs_are_settled() {
  if (reconfigurer_ && !reconfigurer_->is_idle()) return false;
  return std::ranges::all_of(hosts_, [this](const auto& entry) {
    Machine& host = *entry.second;
    if (!host.running() || host.is_corrupt() || is_left_behind(host)) return true;
    return chain_.current().has_member(host.key()) && host.epoch() == chain_.current().number;
  });
}

// --- questions

void World::ask_as_client(SiteId site, const Bytes& member, const wire::EpochRequest& request,
                          Hear hear) {
  ask({site, 0}, keys_.clients[site]->public_key(), member, request, std::move(hear));
}

void World::ask_as_member(Machine& asker, const step::Question& question) {
  if (!reconfigurer_) return;  // Nobody has news then.
  if (has_host(question.member) && !asker.member().is_linked_with(host(question.member).member())) {
    checker_.violation("epochs: an executor and another site talk to each other");
  }
  const auto hear = [&asker, run = asker.runs(), member = question.member](wire::EpochReply reply) {
    if (asker.running() && asker.runs() == run) asker.hear(member, std::move(reply));
  };
  ask(asker.id(), asker.key(), question.member, question.request, hear);
}

// Each question has a connection of its own.
void World::ask(ServerId from, const Bytes& key, const Bytes& member,
                const wire::EpochRequest& request, Hear hear) {
  const auto host = hosts_.find(member);
  if (host == hosts_.end()) return;
  Machine& asked = *host->second;
  wire::ClientMessage message;
  *message.mutable_epoch_request() = request;
  const auto frame = std::make_shared<const Bytes>(message.SerializeAsString());
  const auto arrival = network_.carry_question(from, asked.id(), frame->size());
  if (!arrival) return;
  events_.at(*arrival, [=, this, &asked, hear = std::move(hear)] {
    const bool is_known = asked.admits(key);
    if (!is_known && !(has_host(key) && asked.running() && asked.is_member())) return;
    const step::ConnectionId connection = next_connection_++;
    questions_[connection] = {from, hear};
    events_.after(kLongestAnswer, [this, connection] { questions_.erase(connection); });
    asked.receive_from_client(connection, is_known ? key : Bytes(net::kUnknownGuest), frame);
  });
}

bool World::carry_answer(const Machine& from, const step::ToClient& message) {
  const auto question = questions_.extract(message.connection);
  if (question.empty()) return false;
  const auto& [asker, hear] = question.mapped();
  const auto arrival = network_.carry_question(from.id(), asker, message.message.ByteSizeLong());
  if (arrival) events_.at(*arrival, [hear, reply = message.message.epoch_reply()] { hear(reply); });
  return true;
}

}  // namespace steward::sim
