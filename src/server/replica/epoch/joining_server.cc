#include "server/replica/epoch/joining_server.h"

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "server/replica/epoch/outsider.h"
#include "server/replica/epoch/state_offers.h"
#include "server/replica/epoch/state_pull.h"
#include "server/state/stored_states.h"
#include "server/state/transfer/state_donor.h"
#include "service/built_in.h"
#include "steward/read_only.h"

namespace steward::replica {
namespace {

class JoiningServer final : public Outsider {
 public:
  explicit JoiningServer(Options& options);
  Status open(const storage::Store& store);

  step::Output step(Input input, Duration now) override;
  wire::StatusReply status() override;

 private:
  void add_readiness(const wire::EpochRequest& asked, wire::EpochReply& reply) override;
  void on_reply(const Bytes& source, const wire::EpochReply& reply) override;
  void on_timer(step::TimerClass timer) override;
  step::Output finish_step() override;
  bool gives(const QuestionRoutes::Asker& asker, const wire::StateRequest& part) override;

  void hold(Sequence position, state::Pages pages);
  void follow(StatePull::Outcome outcome);
  std::optional<wire::SharedState> newest_offer() const;

  const std::shared_ptr<records::Forest> forest_;
  state::StoredStates stored_;
  StatePull pull_;
  StateOffers given_;   // to the servers that join with this one
  state::Pages pages_;  // the newest state that it has fetched
  wire::SharedState held_;
  std::map<Bytes, std::vector<wire::SharedState>> offers_;  // by member
  bool is_voting_for_end_ = false;
};

JoiningServer::JoiningServer(Options& options)
    : Outsider(options),
      forest_(std::make_shared<records::Forest>(options.records.cache_bytes,
                                                options.records.slack_bytes)),
      stored_(forest_, box()),
      pull_(exchange(), options.nonce, forest_, box()),
      given_(epoch().config, exchange().routes(), box()) {
  given_.share([this](Sequence position) { return pull_.shared(position); });
  if (dynamic_cast<ReadOnlyClients*>(options.state_machine.get()) == nullptr)
    exchange().refuse_readers();
  if (!options.state_machine || !built_in_of(*options.state_machine).changes_accountability())
    exchange().refuse_accountability();
}

Status JoiningServer::open(const storage::Store& store) {
  if (Status opened = forest_->open(store); !opened) return opened;
  auto stored = step::layout::load(store);
  if (!stored) return stored.error();
  stored_.open(*stored);
  forest_->forget_loaded();
  if (stored_.by_position().empty()) return {};
  const auto& [position, pages] = *stored_.by_position().rbegin();
  hold(position, pages);
  return {};
}

step::Output JoiningServer::step(Input input, Duration now) try {
  box().set_time(now);
  return Outsider::step(std::move(input), now);
} catch (const records::Unreadable& failure) {
  step::Output& out = box().output() = {};
  // The state stays. The note makes the next fetch, or the server's first start, fill the hole.
  if (failure.error.code == ErrorCode::kCorrupt) forest_->note_failure(failure.range, out.write);
  out.sync = true;
  out.failure = failure.error;
  return std::exchange(out, {});
}

wire::StatusReply JoiningServer::status() {
  wire::StatusReply reply = Outsider::status();
  pull_.add_status(reply);
  given_.add_status(reply);
  return reply;
}

void JoiningServer::add_readiness(const wire::EpochRequest& asked, wire::EpochReply& reply) {
  *reply.add_offers() = held_;
  if (held_.position() == asked.ready_at()) {
    *reply.mutable_readiness() = exchange().readiness(asked, held_);
    return;
  }
  const std::uint64_t mebibytes = status().transfer().fetched_bytes() >> 20;
  reply.mutable_readiness()->set_obstacle("fetches the state, and has " +
                                          std::to_string(mebibytes) + " MiB so far");
  reply.mutable_readiness()->set_is_fetching(pull_.is_active());
  exchange().ask_soon();
}

void JoiningServer::on_reply(const Bytes& source, const wire::EpochReply& reply) {
  if (reply.has_part()) return follow(pull_.on_answer(source, reply.part(), pages_));
  Outsider::on_reply(source, reply);
  if (reply.epoch() != epoch().number || !epoch().has_member(source)) return;
  std::vector<wire::SharedState>& offers = offers_[source];
  offers.clear();
  for (const wire::SharedState& offer : reply.offers()) {
    if (offers.size() == state::StateDonor::kKept) break;
    if (!crypto::Digest::from(offer.digest())) continue;
    offers.emplace_back().set_position(offer.position());
    offers.back().set_digest(offer.digest());
  }
}

bool JoiningServer::gives(const QuestionRoutes::Asker& asker, const wire::StateRequest& part) {
  if (!exchange().takes_part(asker.key)) return false;
  given_.on_request(asker, part);
  return true;
}

void JoiningServer::on_timer(step::TimerClass timer) {
  if (timer == step::TimerClass::kHandover) return given_.on_timer();
  if (timer == step::TimerClass::kPrefetch) return follow(pull_.on_timer());
  if (timer != step::TimerClass::kFinalStateStored) return Outsider::on_timer(timer);
  exchange().vote(exchange().agreed_end().value());
}

void JoiningServer::hold(Sequence position, state::Pages pages) {
  pages_ = std::move(pages);
  given_.forget();  // An older state would hold on to disk space.
  given_.keep(position, pages_);
  held_.set_position(position);
  held_.set_digest(state::pages_root(pages_).str());
}

void JoiningServer::follow(StatePull::Outcome outcome) {
  if (!outcome.pages) return;
  probe<"joining server fetches the state">();
  stored_.erase_up_to(held_.position());
  hold(outcome.position, std::move(*outcome.pages));
  stored_.put(outcome.position, pages_);
}

// The newest state that a correct member offers.
std::optional<wire::SharedState> JoiningServer::newest_offer() const {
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

step::Output JoiningServer::finish_step() {
  const auto end = exchange().agreed_end();
  const auto wanted = end ? std::optional(end->state()) : newest_offer();
  if (wanted && wanted->position() > held_.position()) pull_.fetch(*wanted);
  if (end && end->state().digest() == held_.digest() && !std::exchange(is_voting_for_end_, true)) {
    box().output().when_durable.push_back(step::timer_id(step::TimerClass::kFinalStateStored));
  }
  return Outsider::finish_step();
}

}  // namespace

Result<std::unique_ptr<Server>> open_joining_server(Server::Options options,
                                                    const storage::Store& store) try {
  auto server = std::make_unique<JoiningServer>(options);
  if (const Status opened = server->open(store); !opened) return opened.error();
  return std::unique_ptr<Server>(std::move(server));
} catch (const records::Unreadable& failure) {
  return failure.error;
}

}  // namespace steward::replica
