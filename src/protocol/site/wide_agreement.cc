#include "protocol/site/wide_agreement.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "common/check.h"
#include "common/probe.h"
#include "protocol/site/counters.h"
#include "protocol/site/late_names.h"
#include "protocol/site/leaf_header.h"
#include "protocol/site/proposal_limits.h"
#include "protocol/site/wide_ballot.h"
#include "protocol/site/wide_core.h"
#include "protocol/site/wide_proofs.h"
#include "protocol/site/wide_status.h"
#include "wire/bulk.h"
#include "wire/limits.h"
#include "wire/wide_limits.h"

namespace steward::site {
namespace {

// Any message that carries a wide-area batch must fit into one event of the sites that receive it.
static_assert(limits::kMaxUpdateBytes <= limits::kMaxWideBatchBytes);
constexpr std::size_t kMaxWideBodyBytes = limits::kMaxSiteDataBytes - (64 << 10);

// One batch of events gives another site at most so many answers, even to a flood of statuses. Only
// a timer's Status may follow them, and the proof of a view in the answer that reaches the limit.
constexpr std::uint32_t kMaxAnswers = 64;

constexpr std::size_t kWidePageBytes = 64 << 10;

// The timeout of wide-area views is divided by this to give the interval of the pending timer.
constexpr int kPendingPart = 4;

// A backlog waits so long for the executors to confirm the next checkpoint.
constexpr Duration kWaitForExecutors = 10s;

bool carries_batch(const wire::AgreementMessage& body) {
  return body.has_pre_prepare() || body.has_proposal() || body.has_committed() ||
         body.has_batch_shown();
}

// Adds the incarnations of sites that a ViewChange shows.
void add_shown_incarnations(agreement::Message& message) {
  for (const Bytes& statement : message.body.view_change().births()) {
    if (const auto shown = read_birth(statement)) message.births[shown->data.site()] = shown->birth;
  }
}

}  // namespace

WideAgreement::WideAgreement(const ClusterConfig& config, SiteId self, Application& application,
                             const SiteMemory& memory, MachineTimers& timers, SiteLinks& links,
                             WantedState& wanted, metrics::Counters& rejections)
    : config_(config),
      self_(self),
      application_(application),
      memory_(memory),
      timers_(timers),
      links_(links),
      wanted_(wanted),
      rejections_(rejections),
      core_(fresh_wide_core(config, self)),
      backlog_(config, self, application, timers, links, rejections),
      pending_(self) {}

// --- messages of other sites

WideAgreement::Readiness WideAgreement::readiness(const wire::SiteData& data) const {
  if (!links_.listens_to(data.site())) return Readiness::kNotListening;
  // A site that recovers has no use for votes, and a backlog takes them in any order.
  if (memory_.learns() || rests()) return Readiness::kReady;
  const agreement::Progress wide = progress();
  View view = wide.changing ? wide.view - 1 : wide.view;
  const Sequence high = wide.stable + 2 * Sequence{config_.ordering.wide_checkpoint_interval};
  for (const wire::Leaf& leaf : data.leaves()) {
    wire::AgreementMessage body;
    if (leaf.type() != wire::LEAF_MESSAGE || !body.ParseFromString(leaf.body())) continue;
    const auto ballot = ballot_in(body);
    if (ballot && ballot->view > view) return Readiness::kOtherView;
    // A site that is between views counts no votes, and what it needs may be behind them.
    if (ballot && !wide.changing && ballot->sequence > high) return Readiness::kBeyondWindow;
    if (!body.has_new_view() || body.new_view().view() <= view) continue;
    view = body.new_view().view();  // The leaves that follow belong to that view.
    if (!has_view_changes(body.new_view(), view_changes_seen_, self_)) return Readiness::kOtherView;
  }
  return Readiness::kReady;
}

bool WideAgreement::shows_next(const wire::SiteData& data) const {
  if (!links_.listens_to(data.site())) return false;
  const agreement::Progress wide = progress();
  std::map<SiteId, View> changes = view_changes_seen_;
  for (const wire::Leaf& leaf : data.leaves()) {
    agreement::Message message;
    message.from = data.site();
    const bool readable = leaf.type() == wire::LEAF_MESSAGE &&
                          message.body.ParseFromString(leaf.body()) && unwrap_evidence(message);
    if (!readable) continue;
    const wire::AgreementMessage& body = message.body;
    if (body.has_committed() && body.committed().sequence() == wide.committed + 1) return true;
    if (body.has_view_change()) changes[message.from] = body.view_change().view();
    if (!body.has_new_view() || body.new_view().view() <= wide.installed) continue;
    if (has_view_changes(body.new_view(), changes, self_)) return true;
  }
  return false;
}

void WideAgreement::on_message(const wire::SiteData& data, const wire::Leaf& leaf, LmOutputs& out) {
  auto message = std::make_shared<agreement::Message>();
  message->from = data.site();
  if (!decode_from_site(leaf.body(), message->body)) {
    return rejections_.increment(counters::kBadWideMessage);
  }
  if (carries_batch(message->body)) {
    auto batch = wire::decode_batch(leaf.attachment());
    if (!batch) return rejections_.increment(counters::kBadWideBatch);
    message->batch = std::move(*batch);
  }
  if (config_.wide == WideProtocol::kPbft) {
    message->header = leaf_header(data, leaf);
    if (!unwrap_evidence(*message)) return rejections_.increment(counters::kBadWideEvidence);
    if (!add_senders_proof(config_, application_.rules(), data.site(), *message)) {
      return rejections_.increment(counters::kLargeCertificate);
    }
    if (memory_.starts() > 0) add_shown_incarnations(*message);
  }
  if (message->body.has_view_change() && !(rests() && wanted_.target())) {
    View& seen = view_changes_seen_[message->from];
    seen = std::max<View>(seen, message->body.view_change().view());
  }
  if (message->body.status().asks_for_relays() && has_relays()) {
    return relays_.on_request(message->from, last_known());
  }
  relays_.on_batch_shown(message->body.committed().sequence(), last_known());
  if (rests()) return on_message_at_rest(std::move(message), out);
  // This only spares the core the making of what send() drops, so all cluster versions do it.
  const auto given = answers_.find(message->from);
  message->answerable = given == answers_.end() || given->second < kMaxAnswers;
  message->stops_at_gap = application_.rules().has(Feature::kBoundedSiteOutput);
  message->pursues_view = application_.rules().has(Feature::kBacklog);
  step(agreement::Received{{std::move(message), wire::Voucher{}}}, out);
}

// --- catching up

void WideAgreement::on_message_at_rest(std::shared_ptr<agreement::Message> message,
                                       LmOutputs& out) {
  if (backlog_.is_active()) {
    const bool proves_view = message->body.has_new_view() || message->body.has_view_change();
    if (wanted_.target() || !(proves_view || backlog_.concerns_replayed_checkpoint(*message))) {
      return backlog_.on_message(*message, !wanted_.target());
    }
    return step(agreement::Received{{std::move(message), wire::Voucher{}}}, out);
  }
  wanted_.on_message(*message, out);
  // The others will discard the epoch's initial state, and show their checkpoint only when asked.
  const auto ballot = ballot_in(message->body);
  const Sequence interval = config_.ordering.wide_checkpoint_interval;
  if (backlog_.is_possible() && ballot && ballot->sequence > interval &&
      ballot->sequence % interval == interval / 2) {
    step(agreement::LinkSkipped{message->from}, out);
  }
}

void WideAgreement::on_backlog_timer(LmOutputs& out) {
  const auto newer =
      backlog_.on_timer(wanted_.target() ? std::nullopt : std::optional(progress().installed));
  if (!newer) return;
  probe<"site turns to a newer state because its backlog has a gap">();
  rejections_.increment(counters::kBacklogGap);
  wanted_.forget(out);
  wanted_.want(*newer, out);
}

// Under Paxos, a committed batch shows that its view is installed, and any site may say so.
void WideAgreement::install_view(View view, LmOutputs& out) {
  if (view <= progress().installed) return;
  auto message = std::make_shared<agreement::Message>();
  message->from = static_cast<SiteId>(view % config_.sites.size());
  message->body.mutable_new_view()->set_view(view);
  step(agreement::Received{{std::move(message), wire::Voucher{}}}, out);
}

// Returns the end of the core's window while the executors may still move that.
std::optional<Sequence> WideAgreement::replay_limit() const {
  const Sequence high = progress().stable + 2 * Sequence{config_.ordering.wide_checkpoint_interval};
  return has_executors() && confirmed_ < high ? std::optional(high) : std::nullopt;
}

// The executors may have lost the state. Only a core that runs can ask for a newer one.
bool WideAgreement::on_executors_timer() {
  if (wanted_.target()) return false;
  rejections_.increment(counters::kBacklogUnconfirmed);
  backlog_.end();
  return true;
}

bool WideAgreement::catch_up(LmOutputs& out) {
  const bool was_active = backlog_.is_active();
  if (backlog_.is_full()) {
    rejections_.increment(counters::kBacklogFull);
    backlog_.end();
  }
  if (const auto& target = wanted_.target()) {
    backlog_.follow(target->certificate.sequence(), progress().installed);
    backlog_.note_heard(target->from);
  } else if (backlog_.is_active() && !memory_.asks()) {
    if (config_.wide == WideProtocol::kPaxos) install_view(backlog_.view(), out);
    const auto give = [&](std::shared_ptr<const agreement::Message> message) {
      step(agreement::Received{{std::move(message), wire::Voucher{}}}, out);
      return progress().committed;
    };
    backlog_.replay(give, progress().installed, replay_limit());
  }
  if (backlog_.is_active() && has_relays()) {
    const Sequence fetched = wanted_.target() ? backlog_.replayed() : 0;
    relays_.on_backlog(fetched, backlog_.followed(), progress().committed);
  }
  const bool replays = backlog_.is_active() && !wanted_.target() && !memory_.asks();
  const bool waits = replays && replay_limit() == backlog_.replayed();
  if (waits) probe<"backlog waits for the executors">();
  timers_.keep_armed(kExecutorsTimer, waits, kWaitForExecutors, out);
  backlog_.finish_batch(replays && !waits, out);
  return was_active && !backlog_.is_active();
}

// --- pending updates

void WideAgreement::on_client_update(const Bytes& signed_update, LmOutputs& out) {
  const auto key = update_key(signed_update);
  if (!key) return rejections_.increment(counters::kBadUpdate);
  const bool known = pending_.knows(*key) || application_.settled(*key);
  (known ? out.repeated : out.updates).push_back(*key);
  // If another site leads, this one orders an update only when the leader site is late with it.
  add_pending(*key, signed_update, self_, progress().leader != self_);
}

void WideAgreement::on_site_update(SiteId from, const Bytes& signed_update) {
  const auto key = update_key(signed_update);
  if (!key) return rejections_.increment(counters::kBadUpdate);
  const bool was_known = pending_.knows(*key);
  add_pending(*key, signed_update, from, true);
  // This site's servers time the update from now on, and a Byzantine sender may have kept it from
  // the leader site.
  const SiteId leader = progress().leader;
  const bool is_timed = judges_leader_site(config_, application_.rules()) && leader != self_ &&
                        !was_known && pending_.knows(*key) &&
                        signed_update.size() < wire::kBulkBytes;
  if (is_timed && leader != from) links_.send(leader, wire::LEAF_UPDATE, signed_update);
}

// A request can cost many updates, so the leader site gets one answer in each batch of events.
void WideAgreement::on_late_names(SiteId from, const Bytes& body) {
  wire::LateNames names;
  if (!names.ParseFromString(body)) return rejections_.increment(counters::kBadWideMessage);
  if (names.are_wanted()) {
    if (from != progress().leader || std::exchange(has_sent_wanted_, true)) return;
    return send_wanted_updates(from, names, pending_, links_);
  }
  if (++answers_[from] > kMaxAnswers) return rejections_.increment(counters::kExcessAnswers);
  request_unknown_updates(from, names, pending_, application_, links_);
}

// The generation changes with the view, and long before a suspicion lapses, so that old votes
// cannot be used again.
std::optional<std::uint64_t> WideAgreement::slowness_vote() const {
  constexpr Sequence kBatchesPerGeneration = 256;
  const agreement::Progress wide = progress();
  const bool is_open = application_.rules().has(Feature::kMovableLead) ||
                       (judges_leader_site(config_, application_.rules()) && wide.leader != self_);
  if (!is_open || is_held() || wide.changing || wide.suspects) return std::nullopt;
  return (wide.view << 32U) + wide.committed / kBatchesPerGeneration + 1;
}

void WideAgreement::add_pending(const UpdateKey& key, const Bytes& update, SiteId from, bool late) {
  if (application_.settled(key)) return rejections_.increment(counters::kUpdateExecuted);
  const auto added = pending_.add(key, update, from, late);
  if (added == PendingUpdates::Added::kFull) rejections_.increment(counters::kTooManyPending);
  if (added == PendingUpdates::Added::kKnown) rejections_.increment(counters::kUpdateKnown);
}

void WideAgreement::propose_pending(LmOutputs& out) {
  const auto [max_bytes, max_log_bytes] = proposal_limits(
      config_.ordering, application_.rules(), pending_.bytes() + core_->bytes_in_flight());
  const std::size_t max_items = updates_per_proposal(config_.ordering);
  while (!pending_.empty() && may_propose()) {
    if (max_bytes > config_.ordering.max_batch_bytes) probe<"proposal may be larger">();
    std::vector<Bytes> items = application_.rules().has(Feature::kBoundedOvertaking)
                                   ? pending_.take_in_turns(max_items, max_bytes)
                                   : pending_.take(max_items, max_bytes);
    step(agreement::Propose{wire::make_batch(std::move(items))}, out);
  }
  while (application_.rules().has(Feature::kWideLogLimit) && may_propose() &&
         core_->bytes_since_checkpoint() >= max_log_bytes) {
    step(agreement::Propose{wire::make_batch({})}, out);
  }
}

// The site proposes as far as the window allows, and its servers vote again for the rest.
void WideAgreement::propose_up_to_checkpoint(LmOutputs& out) {
  propose_pending(out);
  const Sequence interval = config_.ordering.wide_checkpoint_interval;
  Sequence left = interval - progress().committed % interval;
  for (; left > 0 && may_propose(); --left) step(agreement::Propose{wire::make_batch({})}, out);
}

// A waiting update is work for which the leader site is responsible. If it waits while another site
// leads, it is late, and all sites must learn of it.
void WideAgreement::finish_batch(LmOutputs& out) {
  const bool expected = !rests() && (!pending_.empty() || memory_.awaits(progress().committed));
  if (std::exchange(is_work_expected_, expected) != expected) {
    step(agreement::WorkExpected{expected}, out);
  }
  const agreement::Progress wide = progress();
  if (!wide.changing && wide.view != followed_view_) {
    followed_view_ = wide.view;
    pending_.new_leader();
  }
  // Updates are late even if this site is to lead next, since it may be alone in that view.
  const bool late = !rests() && !pending_.empty() && (wide.changing || wide.leader != self_);
  if (late) {
    for (const Bytes& update : pending_.to_tell()) {
      for (const auto& [site, link] : links_.all()) links_.send(site, wire::LEAF_UPDATE, update);
    }
  }
  timers_.keep_armed(kPendingTimer, late, wide_view_change(config_) / kPendingPart, out);
  answers_.clear();
  has_sent_wanted_ = false;
}

void WideAgreement::resend_late_updates(SiteId site) {
  if (!application_.rules().has(Feature::kBoundedSiteOutput)) return pending_.tell_again();
  for (Bytes& update : pending_.told()) links_.send(site, wire::LEAF_UPDATE, std::move(update));
}

void WideAgreement::on_pending_timer(LmOutputs& out) {
  const agreement::Progress wide = progress();
  if (wide.changing || wide.leader == self_) return;
  // The leader site does not order an update that has expired, so nobody may wait for one.
  if (application_.rules().has(Feature::kExpiredUpdatesDropped)) {
    pending_.forget_if([this](const UpdateKey& key) { return application_.settled(key); });
  }
  const Duration tick = wide_view_change(config_) / kPendingPart;
  const auto timeout_ticks = static_cast<std::uint32_t>(config_.timeouts.fair / tick) + 2;
  const bool is_link_busy =
      application_.rules().has(Feature::kPostponedRepeats) && links_.holds_update(wide.leader);
  const PendingUpdates::Tick passed = pending_.tick(wide.committed, timeout_ticks, 0, is_link_busy);
  const bool sends_names = application_.rules().has(Feature::kNamedRepeats);
  if (sends_names) send_late_names(wide.leader, passed.to_leader, links_);
  for (const Bytes& update : passed.to_leader) {
    if (sends_names || is_in_flight(wide.leader, update, update.size())) continue;
    links_.send(wide.leader, wire::LEAF_UPDATE, update);
  }
  if (!passed.starved) return;
  rejections_.increment(counters::kLeaderSiteCensors);
  step(agreement::SuspectLeader{wide.view}, out);
}

// --- the core's actions

// The core's messages to itself come back at once, because the local commit has already made every
// event that led here durable.
void WideAgreement::step(agreement::Event event, LmOutputs& out) {
  std::deque<agreement::Event> events;
  events.push_back(std::move(event));
  while (!events.empty()) {
    agreement::Actions actions;
    const bool is_timer = std::holds_alternative<agreement::TimerFired>(events.front());
    core_->set_rules(application_.rules());
    core_->step(std::move(events.front()), actions);
    events.pop_front();
    for (agreement::Send& each : actions.sends) send(std::move(each), is_timer, events);
    for (const agreement::TimerChange& change : actions.timers) {
      STEWARD_CHECK(change.timer <= kMaxWideTimer);
      if (change.after) {
        timers_.arm(kWideTimer | change.timer, *change.after, out);
      } else {
        timers_.disarm(kWideTimer | change.timer, out);
      }
    }
    for (const agreement::Commit& commit : actions.commits) execute(commit, events);
    take_back(actions.released);
    if (actions.fetch && !has_reached(actions.fetch->certificate.sequence())) {
      wanted_.want(*actions.fetch, out);
    }
  }
}

// Links lose nothing, so a copy of a large message would only queue behind it. Callers skip only
// messages that are requested or sent again if need be.
bool WideAgreement::is_in_flight(SiteId to, const Bytes& body, std::size_t bytes) const {
  return application_.rules().has(Feature::kNoRepeatedLargeMessages) && bytes >= wire::kBulkBytes &&
         links_.holds(to, body);
}

// A site that lags behind a full link asks for batches that are still on it, and each copy would
// add to the lag. Empty batches all look alike, and cost nothing.
bool WideAgreement::is_needless(const agreement::Send& send) const {
  if (send.body.has_status()) return backlog_.is_active();  // The backlog asks for itself.
  if (!send.body.has_committed() || !send.to || *send.to == self_) return false;
  // Under PBFT, the site may need the certificate although it gets the proposal.
  if (config_.wide != WideProtocol::kPaxos) return false;
  const wire::Batch& batch = *send.batch;
  const auto carries_it = [&batch](const blink::OutMessage& one) {
    return one.attachment && one.attachment->digest == batch.digest;
  };
  return application_.rules().has(Feature::kBacklog) && !batch.items.empty() &&
         std::ranges::any_of(links_.all().at(*send.to).unacknowledged(), carries_it);
}

void WideAgreement::send(agreement::Send send, bool is_from_timer,
                         std::deque<agreement::Event>& loopback) {
  if (!make_transferable(config_, application_.rules(), self_, send.body)) {
    return rejections_.increment(counters::kUnprovable);
  }
  // The core does not repeat the proof of its view for several ticks, or a reminder at all.
  const bool is_reminder = is_from_timer && send.body.has_status();
  const bool is_owed = (is_reminder || shows_view(send.body)) &&
                       application_.rules().has(Feature::kJointViewChanges);
  if (send.to && ++answers_[*send.to] > kMaxAnswers && !is_owed) {
    return rejections_.increment(counters::kExcessAnswers);
  }
  if (is_needless(send)) {  // It counts as an answer, because the search takes time.
    // The site may have dropped that batch before it asked. A Status makes it ask again.
    const bool is_last = send.to && send.body.has_committed() &&
                         send.body.committed().sequence() == progress().committed;
    if (is_last) loopback.emplace_back(agreement::LinkSkipped{*send.to});
    return;
  }
  transmit(std::move(send), loopback);
}

void WideAgreement::transmit(agreement::Send send, std::deque<agreement::Event>& loopback) {
  const Rules rules = application_.rules();
  const Bytes body = encode_for_sites(send.body, rules);
  // A message that is too large would block everything behind it on the link (config/rules.cc).
  const bool is_passed_on = send.body.has_view_change() && rules.has(Feature::kBoundedSiteOutput);
  const std::size_t most = is_passed_on ? limits::kMaxWideViewChangeBytes : kMaxWideBodyBytes;
  if (body.size() > most) return rejections_.increment(counters::kLargeWideMessage);
  const bool has_batch = send.body.has_proposal() || send.body.has_pre_prepare() ||
                         (send.body.has_committed() && rules.has(Feature::kBoundedSiteOutput));
  for (const auto& [site, link] : links_.all()) {
    if (send.to && *send.to != site) continue;
    if (send.to && has_batch && is_in_flight(site, body, send.batch->encoded.size())) continue;
    links_.send(site, wire::LEAF_MESSAGE, body, send.batch);
  }
  if (!send.to || *send.to == self_) {
    auto message = std::make_shared<agreement::Message>();
    message->from = self_;
    message->body = std::move(send.body);
    message->batch = std::move(send.batch);
    loopback.emplace_back(agreement::Received{{std::move(message), wire::Voucher{}}});
  }
}

void WideAgreement::execute(const agreement::Commit& commit,
                            std::deque<agreement::Event>& loopback) {
  application_.execute(commit.sequence, commit.batch);
  for (const Bytes& update : commit.batch->items) {
    if (const auto key = update_key(update)) pending_.forget(*key);
  }
  if (judges_leader_site(config_, application_.rules()) && !rests()) {
    loopback.emplace_back(agreement::RelayCommit{commit.sequence, relays_.askers(commit.sequence)});
  }
  if (commit.sequence % config_.ordering.wide_checkpoint_interval == 0 && !has_executors()) {
    probe<"wide checkpoint taken">();
    loopback.emplace_back(agreement::CheckpointTaken{commit.sequence, application_.checkpoint()});
  }
}

// The new view may bind some of these updates. They are then ordered twice, but executed once.
void WideAgreement::take_back(const agreement::Released& released) {
  for (const wire::BatchPtr& batch : released) {
    for (const Bytes& update : batch->items) {
      const auto key = update_key(update);
      if (key && !application_.settled(*key)) pending_.put_back(*key, update);
    }
  }
}

// --- checkpoints

// A site's executors may be stuck behind batches that its trusted nodes have ordered.
bool WideAgreement::has_reached(Sequence checkpoint) const {
  if (wanted_.lacks_state()) return false;
  const agreement::Progress wide = progress();
  return checkpoint <= (has_executors() ? std::max(confirmed_, wide.stable) : wide.committed);
}

// A site that asks the others whether it has lost state promises nothing.
bool WideAgreement::awaits_digest(Sequence checkpoint) const {
  const agreement::Progress wide = progress();
  return has_executors() && !memory_.asks() &&
         checkpoint % config_.ordering.wide_checkpoint_interval == 0 &&
         checkpoint > std::max(confirmed_, wide.stable) && checkpoint <= wide.committed;
}

// Trusted nodes only crash, so the first proof is as good as any.
void WideAgreement::on_digest_vote(const wire::LmTimeout& vote, LmOutputs& out) {
  wire::SignedHeader proof;
  wire::TimerExpired said;
  const bool is_readable = vote.proofs_size() > 0 && proof.ParseFromString(vote.proofs(0)) &&
                           said.ParseFromString(proof.body());
  const auto digest = crypto::Digest::from(said.digest());
  if (!is_readable || !digest) return rejections_.increment(counters::kBadEvent);
  probe<"executors confirm a checkpoint">();
  confirm(vote.generation(), *digest, out);
}

void WideAgreement::confirm(Sequence checkpoint, const crypto::Digest& digest, LmOutputs& out) {
  confirmed_ = checkpoint;
  timers_.disarm(kExecutorsTimer, out);
  step(agreement::CheckpointTaken{checkpoint, digest}, out);
}

bool WideAgreement::on_state_vote(SiteVote vote, LmOutputs& out) {
  STEWARD_CHECK(wanted_.target().has_value());
  const wire::StableCheckpoint certificate = wanted_.target()->certificate;
  const Sequence n = certificate.sequence();
  const bool lacked_state = wanted_.lacks_state();
  wanted_.forget(out);
  if (has_reached(n)) return false;
  const bool has_rested = rests();
  if (vote == SiteVote::kStateGone) {
    rejections_.increment(counters::kStateGone);
    backlog_.end();
    if (lacked_state) {
      wanted_.want_initial_state(out);
    } else {
      step(agreement::SnapshotGone{n}, out);
    }
  } else if (!lacked_state && n <= progress().committed) {  // Only the executors need the state.
    if (const auto digest = crypto::Digest::from(certificate.digest())) confirm(n, *digest, out);
  } else {
    probe<"site installs the state of other sites">();
    rejections_.increment(counters::kStateInstalled);
    application_.install(n);
    pending_.forget_if([this](const UpdateKey& key) { return application_.settled(key); });
    out.installed = true;
    wanted_.on_installed();
    if (n > 0) step(agreement::SnapshotInstalled{certificate}, out);
  }
  backlog_.ask_for_view(progress().installed);
  return has_rested;
}

// --- snapshots

void WideAgreement::collect(wire::MachinePage& page, PageChanges& changes, PageKey first,
                            PageKey end) {
  pending_.collect(page);
  backlog_.collect(page);
  relays_.collect(page);
  page.set_work_expected(is_work_expected_);
  page.set_followed_view(followed_view_);
  page.set_confirmed(confirmed_);
  const Bytes saved = core_->save();
  PageKey key = first;
  for (std::size_t offset = 0; offset < saved.size(); offset += kWidePageBytes) {
    changes[key++] = saved.substr(offset, kWidePageBytes);
  }
  STEWARD_CHECK(key < end);
  for (PageKey gone = key; gone < saved_end_; ++gone) changes[gone] = std::nullopt;
  saved_end_ = key;
}

bool WideAgreement::load(const wire::MachinePage& page, const std::map<PageKey, Bytes>& pages,
                         PageKey first, PageKey end) {
  if (!pending_.load(page) || !backlog_.load(page)) return false;
  relays_.load(page);
  is_work_expected_ = page.work_expected();
  followed_view_ = page.followed_view();
  confirmed_ = page.confirmed();
  Bytes saved;
  for (auto it = pages.find(first); it != pages.end() && it->first < end; ++it) {
    saved += it->second;
    saved_end_ = it->first + 1;
  }
  return core_->restore(saved);
}

}  // namespace steward::site
