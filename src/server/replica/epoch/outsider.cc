#include "server/replica/epoch/outsider.h"

#include <string>
#include <utility>

#include "common/overloaded.h"
#include "common/probe.h"
#include "protocol/epochs/link_version.h"
#include "wire/sessions.h"
#include "wire/signing.h"

namespace steward::replica {
namespace {

// They are a second apart. Clients that know only removed servers reconnect in that time.
constexpr std::uint64_t kPollsBeforeRetiring = 5;

// Whether a quorum of the chain's last epoch has voted for its end, and so has had the chain. It
// stops at the first wrong vote, so a forgery costs at most one verification for each member.
bool shows_end_of(const epochs::Chain& chain, const wire::EpochLink& proof) {
  const epochs::Epoch& last = chain.current();
  if (proof.end().epoch_id() != last.id()) return false;
  const Bytes statement = wire::end_statement(chain.cluster_id(), proof.end());
  std::set<Bytes> voters;
  for (const wire::KeySignature& vote : proof.votes()) {
    if (!last.has_member(vote.key()) || !voters.insert(vote.key()).second ||
        !last.keys->signatures->verify(vote.key(), statement, vote.signature())) {
      return false;
    }
  }
  return last.is_quorum(voters);
}

}  // namespace

bool is_outsider(const Server::Options& options) {
  return options.signer && !options.chain->current().has_member(options.signer->public_key());
}

bool is_removed(const Server::Options& options) {
  return is_outsider(options) &&
         options.chain->all_members().contains(options.signer->public_key());
}

Outsider::Outsider(Options& options)
    : is_removed_(is_removed(options)),
      invitation_(std::move(options.invitation)),
      box_(options.self, 0),
      exchange_(*options.chain, epochs::member_of(options.config, *options.keys, options.self),
                options.memory ? options.memory->run : Run(), options.signer, box_) {}

step::Output Outsider::start() {
  exchange_.start();
  wire::ChangePage page;
  *page.mutable_pending() = invitation_;
  take_page(page);
  exchange_.begin_asking();
  return finish_step();
}

step::Output Outsider::step(Input input, Duration /*now*/) {
  const Overloaded take{
      [&](FromClient& in) { on_client_message(in.connection, *in.message); },
      [&](Answered& in) {
        if (const auto source = exchange_.routes().take(in.member, in.reply))
          on_reply(*source, in.reply);
      },
      [&](TimerFired& in) { on_timer(step::TimerName::of(in.timer).timer_class); },
      [&](Leaving&) { box_.output().has_handed_over = true; }, [](auto& /*other*/) {}};
  std::visit(take, input);
  return finish_step();
}

void Outsider::on_client_message(step::ConnectionId connection,
                                 const verify::ClientInbound& message) {
  if (const auto* asked = std::get_if<verify::EpochAsked>(&message)) on_request(connection, *asked);
  if (const auto* request = std::get_if<wire::StatusRequest>(&message)) {
    box_.tell_status(connection, request->id(), status());
  }
  const auto* query = std::get_if<wire::Query>(&message);
  if (query == nullptr || query->id() != wire::kEpochProbeId) return;
  step::ToClient answer{connection, {}, {}};
  answer.message.mutable_query_reply()->set_id(query->id());
  answer.message.mutable_query_reply()->set_epoch(epoch().number);
  box_.output().to_clients.push_back(std::move(answer));
}

void Outsider::on_request(step::ConnectionId connection, const verify::EpochAsked& asked) {
  const auto asker = exchange_.routes().take(connection, asked);
  if (!asker || (asked.request.has_part() && gives(*asker, asked.request.part()))) return;
  wire::EpochReply reply = exchange_.answer(asker->key, asked.request);
  if (asked.request.has_part()) {
    reply.Clear();
    reply.mutable_part()->set_sequence(asked.request.part().sequence());
    reply.mutable_part()->set_number(asked.request.part().number());
    reply.mutable_part()->set_lacking(true);
  } else if (asked.request.ready_at() > 0 && epoch().keys->is_operator(asker->key)) {
    add_readiness(asked.request, reply);
    // It has no state of its own, so it relies on the version that the operator has seen.
    const std::string other =
        epochs::version_obstacle(exchange_.proposal(), Rules(asked.request.rules()));
    if (!other.empty()) *reply.mutable_readiness() = exchange_.readiness(asked.request, {}, other);
  }
  exchange_.routes().answer(*asker, std::move(reply));
}

void Outsider::add_readiness(const wire::EpochRequest& asked, wire::EpochReply& reply) {
  *reply.mutable_readiness() = exchange_.readiness(asked, {});
}

void Outsider::on_reply(const Bytes& source, const wire::EpochReply& reply) {
  if (reply.epoch() >= epoch().number) arrived_.insert(source);
  if (is_removed_ && !is_epoch_over_ && !reply.links().empty()) {
    is_epoch_over_ = shows_end_of(exchange_.chain(), reply.links(0));
  }
  if (!is_removed_ && reply.epoch() == epoch().number) take_page(reply.page());
  exchange_.on_reply(source, reply);
}

// Only the change is signed, and not the rest of the page.
void Outsider::take_page(const wire::ChangePage& page) {
  const auto& known = exchange_.proposal();
  if (!page.has_pending() || (known && known->encoded() == page.pending().change())) return;
  const auto proposal = exchange_.chain().read(page.pending());
  if (!proposal || !proposal->is_approved || (known && proposal->serial <= known->serial)) return;
  wire::ChangePage verified;
  verified.set_serial(proposal->serial);
  verified.mutable_pending()->set_change(page.pending().change());
  for (const wire::KeySignature& one : page.pending().signatures()) {
    wire::KeySignature& copy = *verified.mutable_pending()->add_signatures();
    copy.set_key(one.key());
    copy.set_signature(one.signature());
  }
  exchange_.follow(verified);
}

void Outsider::on_timer(step::TimerClass timer) {
  if (timer == step::TimerClass::kEpochPoll) ++polls_;
  exchange_.on_timer(timer);
}

// An executor leaves the other sites to its trusted nodes.
bool Outsider::has_passed_chain_on() const {
  if (is_epoch_over_) return true;
  const epochs::Member& self = exchange_.self();
  if (self.role != epochs::Role::kExecutor) return epoch().is_quorum(arrived_);
  const epochs::Epoch& last = exchange_.within_reach();
  return last.is_quorum_of(epochs::find_site(last.config, self.site).value(), arrived_);
}

step::Output Outsider::finish_step() {
  if (is_removed_ && polls_ > kPollsBeforeRetiring && has_passed_chain_on()) {
    probe<"removed server retires">();
    box_.output().then = step::Then::kRetire;
  }
  exchange_.finish_step();
  return std::exchange(box_.output(), {});
}

wire::StatusReply Outsider::status() {
  wire::StatusReply reply;
  reply.set_site(box_.self().site);
  reply.set_server(box_.self().server);
  reply.set_epoch(epoch().number);
  reply.set_rules(epoch().keys->rules);
  reply.set_change_is_pending(!is_removed_);
  reply.set_silent(is_removed_ ? "has been removed from the cluster" : "waits to join the cluster");
  return reply;
}

}  // namespace steward::replica
