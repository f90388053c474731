#include "protocol/steward/core.h"

#include <algorithm>
#include <deque>

#include "common/backoff.h"
#include "common/check.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/steward/assign_global_order.h"
#include "protocol/steward/assign_sequence.h"
#include "protocol/steward/construct_local_constraint.h"
#include "protocol/steward/context.h"
#include "protocol/steward/global_leader_election.h"
#include "protocol/steward/global_view_change.h"
#include "protocol/steward/local_view_change.h"
#include "protocol/steward/reconciliation.h"
#include "protocol/steward/time_outs.h"

namespace steward::hierarchy {
namespace {

// Of one server, that came before the views that they are of.
constexpr std::size_t kEarlyMessages = 256;
constexpr std::size_t kEarlyBytes = 16 << 20;
// What was ordered here within so many ticks is probably on its way to the other sites.
constexpr std::uint32_t kInFlightTicks = 2;
constexpr std::uint32_t kLongestPause = 16;  // in periods of `retransmit`

class StewardCore : public Core {
 public:
  explicit StewardCore(const Options& options)
      : context_(options),
        assign_sequence_(context_),
        assign_global_order_(context_),
        local_view_change_(context_),
        global_leader_election_(context_),
        global_view_change_(context_),
        local_constraint_(context_, global_view_change_),
        reconciliation_(context_, local_constraint_),
        time_outs_(context_) {}

  Status load(std::span<const agreement::Record> records, Sequence executed);
  void start(Actions& actions) override;
  void step(Event event, Actions& actions) override;
  std::size_t room() const override { return assign_sequence_.room(); }
  Progress progress() const override;
  const LastVotes& last_votes() const override { return last_votes_; }
  Position last_possible_vote() const override {
    return hierarchy::last_possible_vote(context_.history, context_.views.now.global);
  }
  const metrics::Counters& rejections() const override { return context_.rejections; }
  void check_invariants() const override;

 private:
  void on(const Received& event);
  void on(const Heard& event) { hear(event.from, *event.word); }
  void on(const Propose& event) { assign_sequence_.propose(event.batches); }
  void on(const TimerFired& event);
  void on(const WorkExpected& event) { context_.work_expected = event.expected; }
  void on(const Progressed& event) {
    const bool executed = std::exchange(context_.updates, event.updates) != event.updates;
    if (executed || event.served) time_outs_.on_progress();
  }
  void on(const SuspectRepresentative&) { local_view_change_.suspect(); }
  void on(const TermOver& term) { local_view_change_.end_term(term.is_over); }
  void on(const SiteTermOver& term) { global_leader_election_.end_term(term.is_over); }
  void on(const CheckpointTaken& event) {
    reconciliation_.on_checkpoint_taken(event.sequence, event.digest);
  }
  void on(const SnapshotInstalled& event) { reconciliation_.on_snapshot(event.checkpoint); }
  void on(const SnapshotGone& event) { reconciliation_.on_snapshot_gone(event.sequence); }
  void on(const Recalled& event) { reconciliation_.on_recalled(event); }
  void on(const ReserveNumbers& event) {
    context_.reservation.set_wanted(event.is_wanted, context_.out->appends);
  }

  void receive(const std::shared_ptr<const Message>& message);
  void receive_from_site(const std::shared_ptr<const Message>& message);
  bool hold_early(const std::shared_ptr<const Message>& message);
  void take_early();
  void hear(ServerId from, const SiteWordPtr& word);
  void settle();
  void take_over();
  void tick();
  bool installing() const;
  bool unfinished() const;
  bool load_state(const agreement::Record& record);

  Context context_;
  AssignSequence assign_sequence_;
  AssignGlobalOrder assign_global_order_;
  LocalViewChange local_view_change_;
  GlobalLeaderElection global_leader_election_;
  GlobalViewChange global_view_change_;
  ConstructLocalConstraint local_constraint_;
  Reconciliation reconciliation_;
  TimeOuts time_outs_;
  LastVotes last_votes_;

  struct Early {
    std::deque<std::shared_ptr<const Message>> messages;
    std::size_t bytes = 0;
  };
  std::map<ServerIndex, Early> early_;
  ViewPair early_taken_;      // up to these views
  bool was_opening_ = false;  // when they were last taken
  // The views in which this server last took over, and whether it had their constraint.
  std::optional<std::pair<ViewPair, bool>> represented_;
  bool tick_armed_ = false;
  bool tick_fast_ = false;
  Duration since_retransmit_{0};
  Sequence looked_at_ = 0;          // how far everything was ordered one period ago
  Backoff backoff_{kLongestPause};  // times the wait for the next sequence
};

// --- start

bool StewardCore::load_state(const agreement::Record& record) {
  switch (record.kind) {
    case kViewsRecord: {
      proto::ViewsRecord stored;
      if (!stored.ParseFromString(record.data)) return false;
      // Views that an earlier program only waited for are one above the last installed ones.
      const bool waited_for_first = (stored.global_view() == 0 && !stored.global_installed()) ||
                                    (stored.local_view() == 0 && !stored.local_installed());
      if (waited_for_first) return false;
      const View local = stored.local_view() - (stored.local_installed() ? 0 : 1);
      context_.views = {{stored.global_view(), local},
                        stored.global_installed(),
                        {stored.constrained_global(), stored.constrained_local()}};
      context_.wanted = context_.views.now;
      return true;
    }
    case kGlobalProofRecord:
    case kLocalProofRecord: {
      proto::ProofRecord stored;
      if (!stored.ParseFromString(record.data)) return false;
      if (record.kind == kLocalProofRecord) {
        context_.local_proof = {stored.proofs().begin(), stored.proofs().end()};
        return true;
      }
      for (const Bytes& proof : stored.proofs()) {
        context_.global_proof.push_back(read_certificate(proof, nullptr));
        if (!context_.global_proof.back()) return false;
      }
      return true;
    }
    case kConstraintRecord: {
      proto::ConstraintRecord stored;
      if (!stored.ParseFromString(record.data)) return false;
      auto evidence = decode_all(stored.evidence());
      if (!evidence) return false;
      if (stored.global_view() == context_.views.now.global) {
        context_.constraint = std::move(*evidence);
      }
      return true;
    }
    case kAruSignedRecord:
    case kConstraintSignedRecord:
      return global_view_change_.load(record);
    case kStableRecord:
      return reconciliation_.load(record);
    case kNewLocalViewRecord:
      return local_constraint_.load(record);
    case agreement::kReservationRecord:
      return context_.reservation.load(record.data);
    default:
      return false;
  }
}

Status StewardCore::load(std::span<const agreement::Record> records, Sequence executed) {
  bool loaded = context_.history.load(records, executed);
  // In order of their kinds, so the views come first.
  for (const agreement::Record& record : records) {
    if (record.sequence == 0) loaded = loaded && load_state(record);
  }
  if (!loaded) return Error{ErrorCode::kCorrupt, "a record of the protocol among sites is damaged"};
  last_votes_.load(context_.history);
  return {};
}

void StewardCore::start(Actions& actions) {
  context_.out = &actions;
  assign_global_order_.deliver();
  assign_sequence_.resume();
  assign_global_order_.resume();
  local_view_change_.resume();
  early_taken_ = context_.views.constrained;
  was_opening_ = context_.is_opening();
  settle();
  context_.out = nullptr;
}

// --- events

void StewardCore::step(Event event, Actions& actions) {
  context_.out = &actions;
  std::visit([this](const auto& one) { on(one); }, event);
  settle();
  context_.out = nullptr;
}

void StewardCore::on(const Received& event) { receive(*event.message); }

void StewardCore::receive(const std::shared_ptr<const Message>& message) {
  const proto::ServerMessage& body = message->body;
  if (body.has_standing()) {
    if (message->from.site == context_.options.self.site) {
      local_view_change_.on_standing(message->from.server, body.standing().wanted_local());
    }
    return reconciliation_.on_standing(message->from, body.standing());
  }
  if (body.has_global_view_proof()) return global_leader_election_.on_proof(message->sites);
  if (body.has_ordered()) {
    assign_global_order_.carry_accepts_in(*message);
    return reconciliation_.on_ordered(*message);
  }
  if (body.has_hearing_check())
    return reconciliation_.on_hearing_check(message->from, body.hearing_check());
  if (body.has_fetch_payload())
    return reconciliation_.on_fetch(message->from, body.fetch_payload());
  if (body.has_payload()) return reconciliation_.on_payload(*message);
  if (message->from.site != context_.options.self.site) {
    return context_.reject(counters::kLocalMessageFromOutside);
  }
  receive_from_site(message);
}

void StewardCore::receive_from_site(const std::shared_ptr<const Message>& message) {
  const ServerIndex from = message->from.server;
  const proto::ServerMessage& body = message->body;
  if (body.has_pre_prepare() || body.has_prepare()) {
    if (hold_early(message)) return;
    return body.has_prepare() ? assign_sequence_.on_prepare(*message)
                              : assign_sequence_.on_pre_prepare(*message);
  }
  if (body.has_new_rep()) {
    return local_view_change_.on_new_rep(from, body.new_rep().local_view(), message->header);
  }
  if (body.has_request_local_state()) {
    return local_constraint_.on_request(from, body.request_local_state());
  }
  if (body.has_local_state()) return local_constraint_.on_state(from, *message);
  if (body.has_new_local_view()) return local_constraint_.on_new_local_view(message);
  if (body.has_aru_request()) return global_view_change_.on_aru_request(from, body.aru_request());
  if (body.has_request_global_state()) return global_view_change_.on_request(from, *message);
  if (body.has_global_state()) return global_view_change_.on_state(from, *message);
  if (body.has_global_states()) return global_view_change_.on_states(from, message);
  local_view_change_.on_new_reps(message->servers);  // passed on
}

// What is for views in which this server may not act yet is kept, and so is a vote that
// overtakes the Accepts of the opening batch.
bool StewardCore::hold_early(const std::shared_ptr<const Message>& message) {
  const proto::ServerMessage& body = message->body;
  const ViewPair view =
      body.has_pre_prepare() ? view_of(body.pre_prepare()) : view_of(body.prepare());
  const Sequence n = body.has_prepare() ? body.prepare().sequence() : body.pre_prepare().sequence();
  const bool overtakes = context_.is_opening() && n > 1;
  const bool of_now = view == context_.views.now && context_.may_prepare() && !overtakes;
  if (of_now || view < context_.views.now) return false;
  Early& early = early_[message->from.server];
  std::size_t bytes = 0;
  for (const wire::BatchPtr& batch : message->round) bytes += batch->encoded.size();
  if (early.messages.size() == kEarlyMessages || early.bytes + bytes > kEarlyBytes) {
    context_.reject(counters::kExcessEarlyMessages);
    return true;
  }
  early.messages.push_back(message);
  early.bytes += bytes;
  return true;
}

void StewardCore::take_early() {
  if (!context_.may_prepare()) return;
  if (early_taken_ == context_.views.now && was_opening_ == context_.is_opening()) return;
  early_taken_ = context_.views.now;
  was_opening_ = context_.is_opening();
  for (auto& [server, early] : std::exchange(early_, {})) {
    for (const auto& message : early.messages) receive_from_site(message);
  }
}

void StewardCore::hear(ServerId from, const SiteWordPtr& word) {
  last_votes_.hear(*word);
  const proto::SiteMessage& body = word->body;
  if (body.has_proposal()) return assign_global_order_.on_proposal(from, word);
  if (body.has_accept()) return assign_global_order_.on_accept(from, word);
  if (body.has_global_view_change()) return global_leader_election_.on_view_change(from, word);
  if (body.has_aru_message()) return global_view_change_.on_aru_message(from, word);
  if (body.has_global_constraint()) return global_view_change_.on_constraint(from, word);
  if (body.has_site_checkpoint()) return reconciliation_.on_site_checkpoint(from, word);
  if (!body.has_local_view_proof()) return context_.reject(counters::kUnknownSiteMessage);
  const ServerId before = context_.representative_of(word->site);
  local_view_change_.on_proof(from, word);
  const ServerId after = context_.representative_of(word->site);
  const bool theirs = word->site != context_.options.self.site && before != after;
  if (theirs && context_.is_representative()) assign_global_order_.resend({after});
}

void StewardCore::on(const TimerFired& event) {
  switch (event.timer) {
    case TimeOuts::kTick:
      tick_armed_ = false;
      return tick();
    case TimeOuts::kLocal:
      return time_outs_.fired(TimeOuts::kLocal);
    case TimeOuts::kGlobal:
      return time_outs_.fired(TimeOuts::kGlobal);
    default:
      STEWARD_CHECK(false);  // a timer nobody set
  }
}

void StewardCore::tick() {
  // After an idle interval nothing is on its way any more.
  reconciliation_.tick(unfinished(), tick_fast_ ? kInFlightTicks * backoff_.delay().periods() : 0);
  const Duration fast = context_.options.status_interval;
  const Duration passed = tick_fast_ ? fast : context_.options.idle_status_interval;
  context_.given_outside.tick(context_.history.horizon(),
                              static_cast<std::uint32_t>(std::max(passed, fast) / fast));
  since_retransmit_ += passed;
  if (since_retransmit_ < context_.options.retransmit) return;
  since_retransmit_ = Duration(0);
  // What has been on its way for less than that is not late.
  const Sequence aru = context_.history.aru();
  if (std::exchange(looked_at_, aru) != aru) {
    backoff_.answered();
  } else if (!unfinished()) {
    backoff_.restart();
  } else if (backoff_.tick()) {
    assign_sequence_.retransmit();
    assign_global_order_.retransmit();
  }
  local_view_change_.retransmit();
  global_leader_election_.retransmit();
  global_view_change_.retransmit();
  local_constraint_.retransmit();
}

// --- after each step

void StewardCore::settle() {
  assign_global_order_.deliver();  // the batch of what was ordered may have come since
  global_view_change_.advance();
  local_constraint_.advance();
  take_early();
  assign_sequence_.advance();
  take_over();
  reconciliation_.advance();
  time_outs_.follow(installing());
  local_view_change_.follow(time_outs_.local_is_up());
  global_leader_election_.follow(time_outs_.global_is_up());
  const bool fast = unfinished();
  if (tick_armed_ && (tick_fast_ || !fast)) return;
  tick_armed_ = true;
  tick_fast_ = fast;
  context_.out->timers.push_back({TimeOuts::kTick, fast ? context_.options.status_interval
                                                        : context_.options.idle_status_interval});
}

// A new representative says to the other sites what its predecessor may not have.
void StewardCore::take_over() {
  const bool acts = context_.is_representative() && (!context_.leads() || context_.may_prepare());
  const std::pair term(context_.views.now, context_.constrained());
  if (!acts || represented_ == term) return;
  const bool first = context_.views.now == ViewPair{};
  represented_ = term;
  if (first) return;
  std::vector<ServerId> to;
  for (SiteId site = 0; site < context_.site_count(); ++site) {
    if (site != context_.options.self.site) to.push_back(context_.representative_of(site));
  }
  assign_global_order_.resend(to);
}

bool StewardCore::installing() const {
  // In global view 0, the opening batch and the constraint that follows it wait for work.
  const bool is_deferred = context_.is_opening() && context_.views.now.global == 0;
  const bool binds = context_.leads() && !context_.constrained() && !is_deferred;
  return binds || global_view_change_.unfinished();
}

bool StewardCore::unfinished() const {
  return context_.work_expected || !context_.installed() || installing() ||
         reconciliation_.behind();
}

Progress StewardCore::progress() const {
  Progress progress;
  progress.view = context_.views.now;
  progress.global_installed = context_.views.global_installed;
  progress.constrained = context_.constrained();
  progress.waits_for_local = context_.wanted.local > context_.views.now.local;
  progress.waits_for_global = context_.wanted.global > context_.views.now.global;
  progress.leader_site = context_.leader_site();
  progress.representative = context_.representative();
  progress.leader = context_.leads()
                        ? ServerId{context_.options.self.site, context_.representative()}
                        : context_.representative_of(context_.leader_site());
  progress.busy = assign_sequence_.busy();
  progress.aru = context_.history.aru();
  progress.stable = reconciliation_.stable();
  progress.slots = context_.history.slots().size();
  progress.is_opening = context_.is_opening();
  return progress;
}

void StewardCore::check_invariants() const {
  const Views& views = context_.views;
  STEWARD_CHECK(views.constrained <= views.now && views.now <= context_.wanted);
  STEWARD_CHECK(context_.history.horizon() <= context_.history.aru());
  STEWARD_CHECK(reconciliation_.stable() <= context_.history.aru());
  const Sequence next = context_.history.aru() + 1;
  const bool ready =
      context_.history.ordered(next) &&
      context_.history.batch(next, digest_of(*context_.history.find(next)->proposal));
  STEWARD_CHECK(!ready);  // else it would have been handed out
  for (const auto& [n, slot] : context_.history.slots()) {
    STEWARD_CHECK(n <= context_.window_end());
    if (slot.vote) STEWARD_CHECK(slot.vote->view <= views.now);
    // Invariant 8.1: once there is a Proposal, what is prepared in its local view or later ones of
    // its global view is the same batch. A certificate of earlier ones may be left over.
    if (!slot.prepared || !slot.proposal || slot.ordered) continue;
    const ViewPair proposed = view_of(slot.proposal->body.proposal());
    const bool later = slot.prepared->view.global == proposed.global &&
                       slot.prepared->view.local >= proposed.local;
    if (later) STEWARD_CHECK(digest_of(*slot.proposal) == slot.prepared->digest);
  }
}

}  // namespace

Result<std::unique_ptr<Core>> open_core(const Options& options,
                                        std::span<const agreement::Record> records,
                                        Sequence executed) {
  auto core = std::make_unique<StewardCore>(options);
  const Status status = core->load(records, executed);
  if (!status) return status.error();
  return std::unique_ptr<Core>(std::move(core));
}

}  // namespace steward::hierarchy
