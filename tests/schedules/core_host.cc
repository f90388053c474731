#include "core_host.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/testing/verifier.h"
#include "search.h"

namespace steward::schedules {
namespace {

// A peer loses its disk at most once, so one number serves for its new incarnation.
constexpr std::uint64_t kSinceLoss = 1;

template <class Map>
void append_entries(Bytes& out, const Map& entries) {
  append_u64(out, entries.size());
  for (const auto& [name, data] : entries) {
    append_u64(out, name.first);
    append_u8(out, static_cast<std::uint8_t>(name.second));
    append_u64(out, reinterpret_cast<std::uintptr_t>(data));
  }
}

bool is_vote(const HostState::Disk::value_type& entry) {
  return entry.first.second == agreement::kProposedRecord;
}

// Returns the message as a verifier passes it on. The signatures are empty, as nobody forges any.
agreement::Message as_verified(agreement::PeerId from, const agreement::Send& send, bool signs) {
  wire::SignedHeader header;
  if (send.body.has_evidence()) {
    header.ParseFromString(send.body.evidence().header());
    agreement::Message inner{header.server(), {}, nullptr, send.body.evidence().header()};
    inner.body.ParseFromString(header.body());
    return inner;
  }
  if (!signs) return {from, send.body, send.batch, {}};
  header.set_server(from);
  header.set_body(send.body.SerializeAsString());
  return {from, send.body, send.batch, header.SerializeAsString()};
}

}  // namespace

Bytes HostState::key() const {
  Bytes out =
      fmt::format("{} {} {} {} {} {} {} {} [{}] [{}] [{}]", place, target, is_voting, timers,
                  proposed.first, proposed.second, promised_view, promised_stable,
                  fmt::join(checkpoint, " "), fmt::join(executed, " "), fmt::join(decided, " "));
  out += loss ? fmt::format("{} {} {};", loss->peer, loss->view, loss->stable) : ";";
  append_entries(out, disk);
  append_entries(out, lazy);
  append_entries(out, votes);
  return out;
}

CoreHost::CoreHost(const CoreBounds& bounds, HostPool& pool, HostState state, BytesView saved)
    : bounds_(bounds),
      pool_(pool),
      state_(std::move(state)),
      self_(bounds.identity(state_.place)),
      core_(open({})) {
  if (!saved.empty() && !core_->restore(saved)) fail("cannot restore its saved core");
}

agreement::Options CoreHost::options() const {
  agreement::Options options;
  options.self = self_;
  options.quorums = {bounds_.identities(), 1, bounds_.is_pbft()};
  options.window = bounds_.window;
  options.checkpoint_interval = bounds_.checkpoint_interval;
  options.view_change_timeout = options.view_change_cap = 1s;
  options.status_interval = options.idle_status_interval = bounds_.retransmits ? 100ms : 0ms;
  options.reliable = options.asks_first = bounds_.among_sites;
  options.may_reserve = bounds_.reserves;
  options.voting = state_.is_voting;
  if (const auto& loss = state_.loss) {
    if (loss->peer == self_) options.since = kSinceLoss;
    if (state_.is_voting) options.born[loss->peer] = {kSinceLoss, loss->view};
  }
  return options;
}

std::unique_ptr<agreement::Core> CoreHost::open(const HostState::Disk& disk) const {
  std::vector<agreement::Record> records;
  records.reserve(disk.size());
  for (const auto& [name, data] : disk) records.push_back({name.first, name.second, *data});
  auto core = agreement::open_core(bounds_.protocol, options(), records);
  if (!core) fail("could not restart from its disk: " + core.error().message);
  if (bounds_.leaves_jointly) (*core)->set_rules(Rules::newest());
  return std::move(*core);
}

void CoreHost::restart(bool loses_power) {
  if (bounds_.reserves && !loses_power) step(agreement::ReserveNumbers{false});
  if (std::ranges::any_of(state_.lazy, is_vote)) reached_ |= kVoteForgotten;
  if (loses_power) state_.lazy.clear();
  HostState::Disk found = state_.lazy;
  found.insert(state_.disk.begin(), state_.disk.end());
  core_ = open(found);
  state_.executed = state_.checkpoint;
  state_.timers = 0;
  state_.proposed = {};
  if (!state_.votes.empty()) reached_ |= kRestartAfterVote;
  if (!state_.checkpoint.empty()) {
    reached_ |= kRestartFromCheckpoint;
    take_checkpoint();
  }
  agreement::Actions actions;
  core_->start(actions);
  perform(actions);
  if (bounds_.reserves) step(agreement::ReserveNumbers{true});
  // A further request always waits, so peers that have decided take part in view changes too.
  step(agreement::WorkExpected{true});
}

void CoreHost::receive(const CoreLetter& letter) {
  const wire::AgreementMessage& body = (*letter.received.message)->body;
  const std::size_t before = state_.executed.size();
  if (!letter.is_snapshot) {
    step(letter.received);
    if (body.has_committed() && state_.executed.size() > before) reached_ |= kBatchRetransmitted;
    return;
  }
  const wire::StableCheckpoint& certificate = body.stable_checkpoint();
  if (certificate.sequence() <= before) return;
  const auto snapshot = pool_.snapshots.find(certificate.digest());
  if (snapshot == pool_.snapshots.end()) fail("asks for a snapshot that nobody has taken");
  state_.executed = state_.checkpoint = snapshot->second;
  check_executed();
  reached_ |= kSnapshotInstalled;
  step(agreement::SnapshotInstalled{certificate});
}

void CoreHost::fire(agreement::TimerId timer) {
  if ((state_.timers >> timer & 1U) == 0) return;
  state_.timers &= ~(1U << timer);
  step(agreement::TimerFired{timer});
}

void CoreHost::order_up_to(Sequence target) {
  state_.target = target;
  step(agreement::WorkExpected{true});
}

void CoreHost::report_skipped_links() {
  for (agreement::PeerId peer = 0; peer < bounds_.identities(); ++peer) {
    step(agreement::LinkSkipped{peer});
  }
}

void CoreHost::on_disk_loss(const HostState::DiskLoss& loss) {
  state_.loss = loss;
  if (loss.peer != self_) return step(agreement::PeerReborn{loss.peer, {kSinceLoss, loss.view}});
  state_.disk.clear();
  state_.checkpoint.clear();
  state_.is_voting = false;
  // The others now ignore what this peer has promised for later views.
  if (state_.promised_view > loss.view) {
    state_.promised_view = loss.view;
    state_.votes.clear();
  }
  restart(true);
}

void CoreHost::step(agreement::Event event) {
  events_.push_back(std::move(event));
  while (!events_.empty()) {
    agreement::Actions actions;
    core_->step(std::move(events_.front()), actions);
    events_.pop_front();
    perform(actions);
    if (events_.empty()) add_own_events();
  }
}

void CoreHost::add_own_events() {
  const agreement::Progress now = core_->progress();
  if (!state_.is_voting && now.installed >= state_.loss->view &&
      now.stable >= state_.loss->stable) {
    state_.is_voting = true;
    events_.emplace_back(agreement::PeerReborn{self_, {kSinceLoss, state_.loss->view}});
    events_.emplace_back(agreement::StartVoting{});
  }
  if (state_.proposed <= std::pair(now.view, now.committed)) state_.proposed = {};
  const Sequence next = std::max({now.committed, now.bound, state_.proposed.second}) + 1;
  if (!core_->can_propose() || next > state_.target) return;
  // A leader that has forgotten its proposal must not repeat it by luck.
  const bool is_second =
      state_.votes.lower_bound({next, 0}) != state_.votes.end() && state_.promised_view == now.view;
  const std::string name =
      fmt::format("v{}p{}n{}{}", now.view, state_.place, next, is_second ? "'" : "");
  events_.emplace_back(agreement::Propose{wire::make_batch({name})});
}

void CoreHost::perform(const agreement::Actions& actions) {
  core_->check_invariants();
  for (const agreement::Send& one : actions.sends) send(one);
  write(actions);
  for (const agreement::Commit& commit : actions.commits) execute(commit);
  for (const auto& [timer, after] : actions.timers) {
    state_.timers = after ? state_.timers | 1U << timer : state_.timers & ~(1U << timer);
  }
  if (!actions.fetch) return;
  agreement::Message snapshot;
  *snapshot.body.mutable_stable_checkpoint() = actions.fetch->certificate;
  sent_.push_back({actions.fetch->from, self_, true, 0, TestVerifier::vouch(std::move(snapshot))});
}

void CoreHost::write(const agreement::Actions& actions) {
  for (const auto& [record, is_lazy] : actions.appends) {
    if (!is_lazy) sync_votes();
    state_.lazy.erase({record.sequence, record.kind});
    (is_lazy ? state_.lazy : state_.disk)[{record.sequence, record.kind}] =
        pool_.intern(record.data);
    if (record.kind != agreement::kStableRecord) continue;
    wire::StableCheckpoint stable;
    stable.ParseFromString(record.data);
    if (stable.sequence() > state_.checkpoint.size())
      fail("lacks the state of its stable checkpoint");
    if (bounds_.is_pbft() && std::cmp_less(stable.proofs_size(), options().quorums.quorum())) {
      fail("makes a checkpoint stable without a quorum");
    }
    state_.promised_stable = std::max(state_.promised_stable, stable.sequence());
    state_.votes.erase(state_.votes.lower_bound({1, 0}),
                       state_.votes.lower_bound({stable.sequence() + 1, 0}));
  }
  if (!actions.truncate) return;
  const auto is_discarded = [&](const auto& entry) {
    return entry.first.first > 0 && entry.first.first <= *actions.truncate;
  };
  std::erase_if(state_.lazy, is_discarded);
  if (std::erase_if(state_.disk, is_discarded) > 0) reached_ |= kSlotsDiscarded;
}

// A real sync covers the other lazy records too. Nothing may rely on that, so they stay at risk.
void CoreHost::sync_votes() {
  for (const auto& entry : state_.lazy) {
    if (is_vote(entry)) state_.disk[entry.first] = entry.second;
  }
  std::erase_if(state_.lazy, is_vote);
}

void CoreHost::execute(const agreement::Commit& commit) {
  const Sequence n = commit.sequence;
  const std::string name = commit.batch->items.empty() ? "empty" : commit.batch->items.front();
  if (n <= state_.checkpoint.size() && state_.checkpoint[n - 1] == name) return;
  if (n != state_.executed.size() + 1) fail(fmt::format("commits number {} out of order", n));
  state_.executed.push_back(name);
  check_executed();
  if (n % bounds_.checkpoint_interval == 0) take_checkpoint();
  const agreement::Progress now = core_->progress();
  if (now.installed + 1 == bounds_.views && n == bounds_.sequences) reached_ |= kDecisionInLastView;
  if (n <= now.bound) reached_ |= commit.batch->items.empty() ? kGapFilled : kBatchCarriedOver;
}

void CoreHost::check_executed() {
  const auto [before, now] = std::ranges::mismatch(state_.decided, state_.executed);
  if (before == state_.decided.end()) {
    state_.decided = state_.executed;
  } else if (now != state_.executed.end()) {
    fail(fmt::format("executes {} where it had executed {}", *now, *before));
  }
}

void CoreHost::take_checkpoint() {
  state_.checkpoint = state_.executed;
  const crypto::Digest digest = crypto::sha256(fmt::format("{}", fmt::join(state_.executed, " ")));
  pool_.snapshots.try_emplace(digest.str(), state_.executed);
  events_.emplace_back(agreement::CheckpointTaken{state_.executed.size(), digest});
}

void CoreHost::send(const agreement::Send& send) {
  if (send.body.has_status() && !bounds_.retransmits) return;
  const Sequence n = check_promise(send);
  if (send.body.has_pre_prepare() || send.body.has_proposal()) {
    state_.proposed = std::max(state_.proposed, {state_.promised_view, n});
  }
  agreement::Message message = as_verified(self_, send, bounds_.is_pbft());
  message.pursues_view = message.stops_at_gap = bounds_.among_sites;
  sent_.push_back({state_.place, send.to, false, n, TestVerifier::vouch(std::move(message))});
  if (send.to.value_or(self_) == self_) events_.emplace_back(sent_.back().received);
}

// Returns the sequence number of a proposal or of a vote for one, and otherwise zero.
Sequence CoreHost::check_promise(const agreement::Send& send) {
  const wire::AgreementMessage& body = send.body;
  const auto vote = [&](const auto& ballot) {
    if (ballot.sequence() <= state_.promised_stable) fail("votes below its stable checkpoint");
    if (state_.loss && state_.loss->peer == self_) reached_ |= kVoteAfterLostDisk;
    record_vote(send, ballot.view(), ballot.sequence(), ballot.digest());
    return ballot.sequence();
  };
  if (body.has_pre_prepare()) return vote(body.pre_prepare());
  if (body.has_prepare()) return vote(body.prepare());
  if (body.has_commit()) return vote(body.commit());
  if (body.has_proposal()) return vote(body.proposal());
  if (body.has_accept()) return vote(body.accept());
  if (body.has_view_change()) {
    if (body.view_change().checkpoint().sequence() > 0) reached_ |= kViewChangeWithCheckpoint;
    record_vote(send, body.view_change().view(), 0, body.SerializeAsString());
  }
  return 0;
}

void CoreHost::record_vote(const agreement::Send& send, View view, Sequence n,
                           const Bytes& digest) {
  if (!send.promise) fail("sends a vote without waiting for its disk");
  if (!state_.is_voting) fail("votes although it has lost its disk");
  if (view < state_.promised_view) fail(fmt::format("votes in view {}, which it had left", view));
  if (std::exchange(state_.promised_view, view) < view) state_.votes.clear();
  const auto vote =
      state_.votes.try_emplace({n, send.body.message_case()}, pool_.intern(digest)).first;
  if (*vote->second != digest) fail(fmt::format("contradicts its own vote in view {}", view));
}

void CoreHost::fail(const std::string& what) const {
  throw Violation(fmt::format("Peer {} {}.", state_.place, what));
}

}  // namespace steward::schedules
