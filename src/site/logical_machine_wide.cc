// The wide protocol inside a site: what it proposes, what it says and hears, and which work it
// knows of (docs/protocols/sites.md).

#include <algorithm>

#include "common/check.h"
#include "common/probe.h"
#include "site/logical_machine.h"
#include "site/machine_timers.h"
#include "wire/bulk.h"
#include "wire/limits.h"
#include "wire/wide_limits.h"

namespace steward::site {
namespace {

// Whatever a wide batch becomes part of has to fit into one event of the sites that receive it.
static_assert(limits::kMaxUpdateBytes <= limits::kMaxWideBatchBytes);
constexpr std::size_t kMaxWideBodyBytes = limits::kMaxSiteDataBytes - (64 << 10);

// Answers to one other site in one batch of events: what a flood of its statuses can ask for.
constexpr std::uint32_t kMaxAnswers = 64;

// Batches are kept until the next checkpoint, in memory and in each snapshot of the site.
constexpr std::size_t kMaxWideLogBytes = 16 << 20;

constexpr int kPendingPart = 4;  // of the time-out of wide views

google::protobuf::RepeatedPtrField<Bytes>* proofs_in(wire::AgreementMessage& body) {
  if (body.has_committed()) return body.mutable_committed()->mutable_proofs();
  if (body.has_stable_checkpoint()) return body.mutable_stable_checkpoint()->mutable_proofs();
  return nullptr;
}

struct Ballot {
  View view = 0;
  Sequence sequence = 0;
};
template <class Vote>
Ballot ballot_of(const Vote& vote) {
  return {vote.view(), vote.sequence()};
}
// Of a vote; nullopt for other messages.
std::optional<Ballot> ballot_in(const wire::AgreementMessage& body) {
  if (body.has_pre_prepare()) return ballot_of(body.pre_prepare());
  if (body.has_prepare()) return ballot_of(body.prepare());
  if (body.has_commit()) return ballot_of(body.commit());
  if (body.has_proposal()) return ballot_of(body.proposal());
  if (body.has_accept()) return ballot_of(body.accept());
  if (body.has_checkpoint()) return Ballot{0, body.checkpoint().sequence()};
  return std::nullopt;
}

}  // namespace

LogicalMachine::Readiness LogicalMachine::readiness(const wire::SiteData& data) const {
  if (!listens_to(data.site())) return Readiness::kNotListening;
  if (memory_.learns() || lacks_state_) return Readiness::kReady;  // it has no use for votes
  const agreement::Progress wide = wide_->progress();
  View view = wide.changing ? wide.view - 1 : wide.view;
  const Sequence high = wide.stable + 2 * Sequence{config_.ordering.wide_checkpoint_interval};
  for (const wire::Leaf& leaf : data.leaves()) {
    wire::AgreementMessage body;
    if (leaf.type() != wire::LEAF_MESSAGE || !body.ParseFromString(leaf.body())) continue;
    const auto ballot = ballot_in(body);
    if (ballot && ballot->view > view) return Readiness::kOtherView;
    // Who is between views counts no votes, and what it needs may be behind them.
    if (ballot && !wide.changing && ballot->sequence > high) return Readiness::kBeyondWindow;
    if (!body.has_new_view() || body.new_view().view() <= view) continue;
    // What is said behind it is for that view.
    view = body.new_view().view();
    for (const wire::ViewChangeRef& ref : body.new_view().view_changes()) {
      const auto seen = view_changes_seen_.find(ref.peer());
      const bool known = seen != view_changes_seen_.end() && seen->second >= view;
      if (ref.peer() != self_ && !known) return Readiness::kOtherView;
    }
  }
  return Readiness::kReady;
}

bool LogicalMachine::shows_next(const wire::SiteData& data) const {
  if (!listens_to(data.site())) return false;
  const agreement::Progress wide = wide_->progress();
  std::map<SiteId, View> changes = view_changes_seen_;
  for (const wire::Leaf& leaf : data.leaves()) {
    agreement::Message message;
    message.from = data.site();
    const bool readable = leaf.type() == wire::LEAF_MESSAGE &&
                          message.body.ParseFromString(leaf.body()) && follow_evidence(message);
    if (!readable) continue;
    const wire::AgreementMessage& body = message.body;
    if (body.has_committed() && body.committed().sequence() == wide.committed + 1) return true;
    if (body.has_view_change()) changes[message.from] = body.view_change().view();
    if (!body.has_new_view() || body.new_view().view() <= wide.installed) continue;
    const auto& rests_on = body.new_view().view_changes();
    const auto known = [&](const wire::ViewChangeRef& ref) {
      const auto change = changes.find(ref.peer());
      return ref.peer() == self_ ||
             (change != changes.end() && change->second >= body.new_view().view());
    };
    if (std::all_of(rests_on.begin(), rests_on.end(), known)) return true;
  }
  return false;
}

void LogicalMachine::propose_pending(LmOutputs& out) {
  const std::size_t max_bytes =
      std::min<std::size_t>(config_.ordering.max_batch_bytes, limits::kMaxWideBatchBytes);
  const std::size_t max_items = updates_per_proposal(config_.ordering);
  while (!pending_.empty() && may_propose()) {
    std::vector<Bytes> items = application_.rules().has(Feature::kBoundedOvertaking)
                                   ? pending_.take_in_turns(max_items, max_bytes)
                                   : pending_.take(max_items, max_bytes);
    step_wide(agreement::Propose{wire::make_batch(std::move(items))}, out);
  }
  while (application_.rules().has(Feature::kWideLogLimit) && may_propose() &&
         wide_->bytes_since_checkpoint() >= kMaxWideLogBytes) {
    step_wide(agreement::Propose{wire::make_batch({})}, out);
  }
}

// As far as the window allows. The servers ask again for the rest.
void LogicalMachine::propose_up_to_checkpoint(LmOutputs& out) {
  propose_pending(out);
  const Sequence interval = config_.ordering.wide_checkpoint_interval;
  Sequence left = interval - wide_->progress().committed % interval;
  for (; left > 0 && may_propose(); --left) {
    step_wide(agreement::Propose{wire::make_batch({})}, out);
  }
}

// Links lose nothing: a copy would only stand behind it. For what is asked for again if need be.
bool LogicalMachine::under_way(SiteId to, const Bytes& body, std::size_t bytes) const {
  if (!application_.rules().has(Feature::kNoRepeatedLargeMessages) || bytes < wire::kBulkBytes)
    return false;
  return std::ranges::any_of(links_.at(to).unacknowledged(),
                             [&body](const blink::OutMessage& one) { return one.body == body; });
}

// After each batch of events: what waits is work for which the leader site is responsible, and what
// waits while another site leads is late, so that all sites are to know of it.
void LogicalMachine::settle_work(LmOutputs& out) {
  const bool expected =
      !lacks_state_ && (!pending_.empty() || memory_.awaits(wide_->progress().committed));
  if (std::exchange(work_expected_, expected) != expected) {
    step_wide(agreement::WorkExpected{work_expected_}, out);
  }
  const agreement::Progress wide = wide_->progress();
  if (!wide.changing && wide.view != followed_view_) {
    followed_view_ = wide.view;
    pending_.new_leader();
  }
  // Also where this site is to lead next: it may be alone in the view that it goes to.
  const bool late = !lacks_state_ && !pending_.empty() && (wide.changing || wide.leader != self_);
  if (late) {
    for (const Bytes& update : pending_.to_tell()) {
      for (const auto& [site, link] : links_) {
        outputs_.push_back({site, wire::LEAF_UPDATE, 0, update, nullptr});
      }
    }
  }
  keep_armed(kPendingTimer, late, wide_view_change(config_) / kPendingPart, out);
}

void LogicalMachine::on_pending_timer(LmOutputs& out) {
  const agreement::Progress wide = wide_->progress();
  if (wide.changing || wide.leader == self_) return;
  // The leader site does not order what has expired; nobody is to wait for it.
  if (application_.rules().has(Feature::kExpiredUpdatesDropped)) {
    pending_.forget_if([this](const UpdateKey& key) { return application_.settled(key); });
  }
  const Duration tick = wide_view_change(config_) / kPendingPart;
  const auto patience = static_cast<std::uint32_t>(config_.timeouts.fair / tick) + 2;
  const PendingUpdates::Tick passed = pending_.tick(wide.committed, patience);
  for (const Bytes& update : passed.to_leader) {
    if (under_way(wide.leader, update, update.size())) continue;
    outputs_.push_back({wide.leader, wire::LEAF_UPDATE, 0, update, nullptr});
  }
  if (!passed.starved) return;
  reject(counters::kLeaderSiteCensors);
  step_wide(agreement::SuspectLeader{wide.view}, out);
}

// Another site's word, passed on: from here on it is as if that one had sent it.
bool LogicalMachine::follow_evidence(agreement::Message& message) {
  if (!message.body.has_evidence()) return true;
  message.header = message.body.evidence().header();
  wire::SiteData shown;
  if (!shown.ParseFromString(message.header) || shown.leaves_size() != 1) return false;
  message.from = shown.site();
  return message.body.ParseFromString(Bytes(shown.leaves(0).body()));
}

// The sender of a certificate is one of those who stand behind it, and the message itself is the
// proof of that: kept where the proofs in it are fewer than a quorum, so that this site can show
// the certificate to others. False means that it has grown beyond what they accept.
bool LogicalMachine::keep_word(SiteId from, agreement::Message& message) const {
  google::protobuf::RepeatedPtrField<Bytes>* proofs = proofs_in(message.body);
  if (proofs == nullptr) return true;
  std::set<SiteId> voters;
  for (const Bytes& proof : *proofs) {
    wire::SiteData vote;
    if (vote.ParseFromString(proof)) voters.insert(vote.site());
  }
  if (voters.size() < config_.quorums().quorum() && !voters.contains(from)) {
    *proofs->Add() = message.header;
  }
  return !application_.rules().has(Feature::kBoundedSiteOutput) ||
         message.body.ByteSizeLong() <= limits::max_wide_certificate_bytes(config_);
}

// Runs the wide core to rest: what it sends to itself comes back at once, because local commitment
// has already made every event that led here durable.
void LogicalMachine::step_wide(agreement::Event event, LmOutputs& out) {
  std::deque<agreement::Event> events;
  events.push_back(std::move(event));
  while (!events.empty()) {
    agreement::Actions actions;
    wide_->step(std::move(events.front()), actions);
    events.pop_front();
    for (agreement::Send& send : actions.sends) send_wide(std::move(send), events);
    for (const agreement::TimerChange& change : actions.timers) {
      STEWARD_CHECK(change.timer <= kMaxWideTimer);
      if (change.after) {
        arm(kWideTimer | change.timer, *change.after, out);
      } else {
        disarm(kWideTimer | change.timer, out);
      }
    }
    for (const agreement::Commit& commit : actions.commits) commit_wide(commit, events);
    take_back(actions.released);
    if (actions.fetch) want_state(*actions.fetch, out);
  }
}

// Leaves in a certificate what others can check: proofs of distinct sites. The sender's own vote is
// proven by its sending, but a proof of it stays in, so that an adopted certificate need not grow
// again at the next site. False when that is no quorum.
bool LogicalMachine::make_transferable(wire::AgreementMessage& body) const {
  if (config_.wide != WideProtocol::kPbft) return true;
  google::protobuf::RepeatedPtrField<Bytes>* proofs = proofs_in(body);
  if (proofs == nullptr) return true;
  std::set<SiteId> voters;
  if (!application_.rules().has(Feature::kBoundedSiteOutput)) voters.insert(self_);
  google::protobuf::RepeatedPtrField<Bytes> others;
  for (Bytes& proof : *proofs) {
    wire::SiteData vote;
    const bool known = !proof.empty() && vote.ParseFromString(proof);
    if (known && voters.insert(vote.site()).second) *others.Add() = std::move(proof);
  }
  proofs->Swap(&others);
  voters.insert(self_);
  return voters.size() >= config_.quorums().quorum();
}

// Spares only the making of what send_wide() drops, and so holds under all rules.
bool LogicalMachine::answerable(SiteId site) const {
  const auto given = answers_.find(site);
  return given == answers_.end() || given->second < kMaxAnswers;
}

void LogicalMachine::send_wide(agreement::Send send, std::deque<agreement::Event>& loopback) {
  if (!make_transferable(send.body)) return reject(counters::kUnprovable);
  if (send.to && ++answers_[*send.to] > kMaxAnswers) return reject(counters::kExcessAnswers);
  const Bytes body = send.body.SerializeAsString();
  // It would stand in the way of everything behind it (config/rules.cc).
  const bool is_passed_on =
      send.body.has_view_change() && application_.rules().has(Feature::kBoundedSiteOutput);
  const std::size_t most = is_passed_on ? limits::kMaxWideViewChangeBytes : kMaxWideBodyBytes;
  if (body.size() > most) return reject(counters::kLargeWideMessage);
  const bool has_batch =
      send.body.has_proposal() || send.body.has_pre_prepare() ||
      (send.body.has_committed() && application_.rules().has(Feature::kBoundedSiteOutput));
  for (const auto& [site, link] : links_) {
    if (send.to && *send.to != site) continue;
    if (send.to && has_batch && under_way(site, body, send.batch->encoded.size())) continue;
    outputs_.push_back({site, wire::LEAF_MESSAGE, 0, body, send.batch});
  }
  if (!send.to || *send.to == self_) {
    auto message = std::make_shared<agreement::Message>();
    message->from = self_;
    message->body = std::move(send.body);
    message->batch = std::move(send.batch);
    loopback.emplace_back(agreement::Received{{std::move(message), wire::Voucher{}}});
  }
}

void LogicalMachine::commit_wide(const agreement::Commit& commit,
                                 std::deque<agreement::Event>& loopback) {
  application_.execute(commit.sequence, commit.batch);
  for (const Bytes& update : commit.batch->items) {
    if (const auto key = update_key(update)) pending_.forget(*key);
  }
  if (commit.sequence % config_.ordering.wide_checkpoint_interval == 0 && !has_executors()) {
    probe<"wide checkpoint taken">();
    loopback.emplace_back(agreement::CheckpointTaken{commit.sequence, application_.checkpoint()});
  }
}

// A site that asks the others whether it has lost state promises nothing.
bool LogicalMachine::awaits_digest(Sequence checkpoint) const {
  const agreement::Progress wide = wide_->progress();
  return has_executors() && !memory_.asks() &&
         checkpoint % config_.ordering.wide_checkpoint_interval == 0 &&
         checkpoint > std::max(confirmed_, wide.stable) && checkpoint <= wide.committed;
}

// Trusted nodes only crash, so the first proof is as good as any.
void LogicalMachine::on_digest(const wire::LmTimeout& vote, LmOutputs& out) {
  wire::SignedHeader proof;
  wire::TimerExpired said;
  const bool is_readable = vote.proofs_size() > 0 && proof.ParseFromString(vote.proofs(0)) &&
                           said.ParseFromString(proof.body());
  const auto digest = crypto::Digest::from(said.digest());
  if (!is_readable || !digest) return reject(counters::kBadEvent);
  probe<"executors confirm a checkpoint">();
  confirm(vote.generation(), *digest, out);
}

void LogicalMachine::confirm(Sequence checkpoint, const crypto::Digest& digest, LmOutputs& out) {
  confirmed_ = checkpoint;
  step_wide(agreement::CheckpointTaken{checkpoint, digest}, out);
}

// Some of it may be bound by the new view, and come twice: it is executed once.
void LogicalMachine::take_back(const agreement::Released& released) {
  for (const wire::BatchPtr& batch : released) {
    for (const Bytes& update : batch->items) {
      const auto key = update_key(update);
      if (!key || application_.settled(*key)) continue;
      pending_.put_back(*key, update);
    }
  }
}

}  // namespace steward::site
