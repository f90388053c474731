#include "replica/epoch/outsider.h"

#include <algorithm>
#include <utility>

#include "common/overloaded.h"
#include "common/probe.h"
#include "replica/epoch/epoch_exchange.h"
#include "replica/epoch/state_pull.h"
#include "state/state_donor.h"
#include "state/stored_states.h"
#include "wire/sessions.h"

namespace steward::replica {
namespace {

// They are a second apart. Clients that know only removed servers reconnect in that time.
constexpr std::uint64_t kPollsBeforeRetiring = 5;

class Outsider final : public Server {
 public:
  Outsider(Options& options, const epochs::Chain& chain);
  Status open(const storage::Store& store);

  step::Output start() override;
  step::Output step(Input input) override;
  Status replay_only() override { return bad_input("this server is no member of the cluster"); }
  crypto::Digest state_digest() override { return {}; }
  Sequence executed() const override { return 0; }
  wire::StatusReply status() override;
  bool voting() const override { return false; }
  bool waits_for_repair() const override { return true; }
  void expect_rules(Rules /*rules*/) override {}
  void check_invariants() const override {}

 private:
  const epochs::Epoch& epoch() const { return exchange_.chain().current(); }
  void on_client_message(step::ConnectionId connection, const verify::ClientInbound& message);
  void on_request(step::ConnectionId connection, const verify::EpochAsked& asked);
  wire::Readiness readiness(Sequence mark);
  void on_reply(const Bytes& from, const wire::EpochReply& reply);
  void take_page(const wire::ChangePage& page);
  void follow(StatePull::Outcome outcome);
  void on_timer(step::TimerClass timer);
  std::optional<wire::SharedState> newest_offer() const;
  void follow_offers();
  step::Output finish_step();

  const ServerId self_;
  const bool is_removed_;
  const wire::SignedChange invitation_;
  step::Outbox box_;
  const std::shared_ptr<records::Forest> forest_;
  state::StoredStates stored_;
  EpochExchange exchange_;
  StatePull pull_;
  state::Pages pages_;  // the newest state that it has fetched
  wire::SharedState held_;
  std::map<Bytes, std::vector<wire::SharedState>> offers_;  // by member
  std::set<Bytes> arrived_;                                 // in the current epoch
  std::uint64_t polls_ = 0;
  bool is_voting_for_end_ = false;
};

Outsider::Outsider(Options& options, const epochs::Chain& chain)
    : self_(options.self),
      is_removed_(chain.all_members().contains(options.signer->public_key())),
      invitation_(std::move(options.invitation)),
      box_(self_, 0),
      forest_(std::make_shared<records::Forest>(options.records.cache_bytes,
                                                options.records.slack_bytes)),
      stored_(forest_, box_),
      exchange_(chain, options.signer, box_),
      pull_(chain.current(), options.config.sites.at(self_.site).name, exchange_.identity(),
            options.nonce, forest_, box_) {}

// A removed server leaves its data as it is.
Status Outsider::open(const storage::Store& store) {
  if (is_removed_) return {};
  if (Status opened = forest_->open(store); !opened) return opened;
  auto stored = step::layout::load(store);
  if (!stored) return stored.error();
  stored_.open(*stored);
  forest_->forget_loaded();
  if (stored_.by_position().empty()) return {};
  const auto& [position, pages] = *stored_.by_position().rbegin();
  pages_ = pages;
  held_.set_position(position);
  held_.set_digest(state::pages_root(pages).str());
  return {};
}

step::Output Outsider::start() {
  exchange_.start();
  wire::ChangePage page;
  *page.mutable_pending() = invitation_;
  take_page(page);
  exchange_.begin_asking();
  return finish_step();
}

step::Output Outsider::step(Input input) try {
  const Overloaded take{
      [&](FromClient& in) { on_client_message(in.connection, *in.message); },
      [&](Answered& in) { on_reply(in.member, in.reply); },
      [&](TimerFired& in) { on_timer(step::TimerName::of(in.timer).timer_class); },
      [](auto& /*other*/) {}};
  std::visit(take, input);
  return finish_step();
} catch (const records::Unreadable& failure) {
  box_.output() = {};
  if (failure.error.code == ErrorCode::kCorrupt) {
    stored_.erase_up_to(held_.position());
    forest_->note_failure(failure.range, box_.output().write);
  }
  box_.output().sync = true;
  box_.output().failure = failure.error;
  return std::exchange(box_.output(), {});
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
  wire::EpochReply reply = exchange_.answer(asked.asker, asked.request);
  if (asked.request.has_part()) {
    reply.Clear();
    reply.mutable_part()->set_sequence(asked.request.part().sequence());
    reply.mutable_part()->set_number(asked.request.part().number());
    reply.mutable_part()->set_lacking(true);
  } else if (asked.request.ready_at() > 0 && epoch().keys->is_operator(asked.asker)) {
    *reply.add_offers() = held_;
    *reply.mutable_readiness() = readiness(asked.request.ready_at());
  }
  answer_asker(connection, std::move(reply), box_);
}

// Nobody asks once the change is finished. A server that has been ready therefore cannot be one
// that has voted in the next epoch and then lost its disk.
wire::Readiness Outsider::readiness(Sequence mark) {
  if (held_.position() == mark) {
    step::layout::put_own_life({}, box_.output().write);
    box_.output().sync = true;
    return exchange_.sign_ready(held_);
  }
  wire::StatusReply now;
  pull_.add_status(now);
  wire::Readiness readiness;
  readiness.set_is_fetching(pull_.is_active());
  readiness.set_obstacle("fetches the state, and has " +
                         std::to_string(now.transfer().fetched_bytes() >> 20) + " MiB so far");
  exchange_.ask_soon();
  return readiness;
}

void Outsider::on_reply(const Bytes& from, const wire::EpochReply& reply) {
  if (reply.has_part()) return follow(pull_.on_answer(from, reply.part(), pages_));
  if (reply.epoch() >= epoch().number) arrived_.insert(from);
  if (!is_removed_ && reply.epoch() == epoch().number && epoch().has_member(from)) {
    take_page(reply.page());
    std::vector<wire::SharedState>& offers = offers_[from];
    offers.clear();
    for (const wire::SharedState& offer : reply.offers()) {
      if (offers.size() == state::StateDonor::kKept) break;
      if (!crypto::Digest::from(offer.digest())) continue;
      offers.emplace_back().set_position(offer.position());
      offers.back().set_digest(offer.digest());
    }
  }
  exchange_.on_reply(from, reply);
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
  if (timer == step::TimerClass::kPrefetch) follow(pull_.on_timer());
  if (timer == step::TimerClass::kEpochPoll) {
    ++polls_;
    exchange_.on_timer();
  }
  if (timer == step::TimerClass::kFinalStateStored) exchange_.vote(exchange_.agreed_end().value());
}

void Outsider::follow(StatePull::Outcome outcome) {
  if (!outcome.pages) return;
  probe<"joining server fetches the state">();
  stored_.erase_up_to(held_.position());
  pages_ = std::move(*outcome.pages);
  held_.set_position(outcome.position);
  held_.set_digest(state::pages_root(pages_).str());
  stored_.put(outcome.position, pages_);
}

// The newest state that a correct member offers.
std::optional<wire::SharedState> Outsider::newest_offer() const {
  std::map<std::pair<Sequence, Bytes>, std::set<Bytes>, std::greater<>> members;
  for (const auto& [member, offers] : offers_) {
    for (const wire::SharedState& one : offers)
      members[{one.position(), one.digest()}].insert(member);
  }
  for (const auto& [state, offering] : members) {
    if (!epoch().includes_correct(offering)) continue;
    wire::SharedState offer;
    offer.set_position(state.first);
    offer.set_digest(state.second);
    return offer;
  }
  return std::nullopt;
}

void Outsider::follow_offers() {
  const auto end = exchange_.agreed_end();
  const auto wanted = end ? std::optional(end->state()) : newest_offer();
  if (wanted && wanted->position() > held_.position()) pull_.fetch(*wanted);
  if (!end || end->state().digest() != held_.digest()) return;
  if (std::exchange(is_voting_for_end_, true)) return;
  box_.output().when_durable.push_back(step::timer_id(step::TimerClass::kFinalStateStored));
}

step::Output Outsider::finish_step() {
  if (!is_removed_) follow_offers();
  if (is_removed_ && polls_ > kPollsBeforeRetiring && epoch().is_quorum(arrived_)) {
    probe<"removed server retires">();
    box_.output().then = step::Then::kRetire;
  }
  exchange_.finish_step();
  return std::exchange(box_.output(), {});
}

wire::StatusReply Outsider::status() {
  wire::StatusReply reply;
  reply.set_site(self_.site);
  reply.set_server(self_.server);
  reply.set_epoch(epoch().number);
  reply.set_rules(Rules::first_with(Feature::kReconfiguration).number());
  reply.set_change_is_pending(!is_removed_);
  reply.set_silent(is_removed_ ? "has been removed from the cluster" : "waits to join the cluster");
  pull_.add_status(reply);
  return reply;
}

}  // namespace

Result<std::unique_ptr<Server>> open_outsider(Server::Options options,
                                              const storage::Store& store) try {
  auto server = std::make_unique<Outsider>(options, *options.chain);
  if (const Status opened = server->open(store); !opened) return opened.error();
  return std::unique_ptr<Server>(std::move(server));
} catch (const records::Unreadable& failure) {
  return failure.error;
}

}  // namespace steward::replica
