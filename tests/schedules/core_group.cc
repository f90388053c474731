#include "core_group.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <bit>
#include <set>

namespace steward::schedules {
namespace {

// A move is a kind and a set. The set holds places, except that of kLoseSequence.
enum MoveKind : Move {
  kRound,
  kDeaf,
  kSplit,
  kLoseSequence,
  kDelay,
  kReverse,
  kSilence,
  kTimeout,
  kTick,
  kRestart,
  kPowerLoss,
  kCut,
  kHeal,
  kLoseDisk,
  kMoveKinds,
};
constexpr std::array<const char*, kMoveKinds> kMoveTexts{
    "The messages arrive.",
    "The messages arrive, except at peers {}.",
    "The messages arrive, except between peers {} and the others.",
    "The messages arrive, except the proposals and votes for sequence number {}.",
    "The messages arrive, but those of peer {} are delayed by a round.",
    "The messages arrive in reverse order.",
    "The messages are lost, and all progress timers expire.",
    "The progress timers of peers {} expire.",
    "All status timers expire.",
    "Peers {} restart.",
    "Peers {} lose power, and restart without their lazy records.",
    "Peer {} is cut off.",
    "The cut heals.",
    "Peer {} loses its disk.",
};
// These follow the numbers of the fields of wire::AgreementMessage.
constexpr std::array kMessageNames{"nothing",    "PrePrepare",       "Prepare",    "Commit",
                                   "Checkpoint", "Proposal",         "Accept",     "Status",
                                   "Committed",  "StableCheckpoint", "ViewChange", "NewView",
                                   "PassedOn",   "FetchBatch",       "BatchShown"};

// A recovery may take so many timeouts. A peer repeats the proof of a view after five ticks.
constexpr unsigned kRecoveryTimeouts = 4;
constexpr unsigned kTicksPerTimeout = 8;
constexpr unsigned kRoundsPerTick = 12;
// A peer that has lost its disk stays silent for so many checkpoint intervals, as in Readmission.
constexpr Sequence kSilentIntervals = 4;

Move move_of(MoveKind kind, unsigned set) { return set * kMoveKinds + kind; }
Move kind_of(Move move) { return move % kMoveKinds; }
unsigned set_of(Move move) { return move / kMoveKinds; }
bool has(unsigned set, std::uint64_t member) { return (set >> member & 1U) != 0; }

// Lists the faults that are possible in every state.
std::vector<Move> constant_faults(const CoreBounds& bounds) {
  std::vector<Move> moves;
  const auto add = [&](CoreFaults family, MoveKind kind, unsigned set) {
    if ((bounds.kinds & family) != 0) moves.push_back(move_of(kind, set));
  };
  const unsigned everybody = (1U << bounds.places()) - 1;
  for (unsigned some = 1; some < everybody; ++some) {
    add(kLossyRounds, kDeaf, some);
    if (has(some, 0)) add(kLossyRounds, kSplit, some);
    if (!std::has_single_bit(some)) continue;
    add(kSingleRestarts, kRestart, some);
    add(kSingleRestarts, kPowerLoss, some);
    add(kBadTiming, kDelay, some);
    add(kBadTiming, kTimeout, some);
  }
  for (Sequence n = 1; bounds.window > 1 && n <= bounds.sequences; ++n) {
    add(kLossyRounds, kLoseSequence, 1U << n);
  }
  add(kCommonRestarts, kRestart, everybody);
  add(kCommonRestarts, kPowerLoss, everybody);
  add(kBadTiming, kReverse, 0);
  add(kBadTiming, kTimeout, everybody);
  if (bounds.retransmits) add(kBadTiming, kTick, everybody);
  return moves;
}

}  // namespace

CoreGroup::CoreGroup(const CoreBounds& bounds)
    : bounds_(bounds),
      places_(bounds.places()),
      everybody_((1U << places_) - 1),
      constant_faults_(constant_faults(bounds)),
      steps_(bounds) {}

State CoreGroup::initial() {
  State state(places_ + 1, 0);
  for (unsigned place = 0; place < places_; ++place) state[place] = steps_.new_peer(place);
  return give(state, everybody_, {kRestartInput});
}

std::vector<Move> CoreGroup::free_moves(const State& state) {
  std::vector<Move> moves{kRound};
  if (state[places_] != 0) moves.push_back(kHeal);
  for (unsigned place = 0; place < places_; ++place) {
    // A timeout would take a peer beyond the last view. A site that already suspects its leader
    // would only double its timeout, twenty times over.
    const agreement::Progress& now = progress(state, place);
    if (now.installed + 1 == bounds_.views || now.suspects) return moves;
  }
  moves.push_back(kSilence);
  return moves;
}

std::vector<Move> CoreGroup::faults(const State& state) {
  std::vector<Move> moves = constant_faults_;
  const bool may_cut = (bounds_.kinds & kLongCuts) != 0 && state[places_] == 0;
  const bool may_lose_disk = (bounds_.kinds & kLostDisk) != 0 && !host(state, 0).loss;
  for (unsigned place = 0; place < places_; ++place) {
    if (may_cut) moves.push_back(move_of(kCut, 1U << place));
    if (may_lose_disk) moves.push_back(move_of(kLoseDisk, 1U << place));
  }
  return moves;
}

std::optional<State> CoreGroup::apply(const State& state, Move move) {
  reached_by_move_ = 0;
  State next = after(state, move);
  for (unsigned place = 0; place < places_; ++place) {
    if (progress(next, place).view >= bounds_.views) return std::nullopt;
  }
  reached_ |= reached_by_move_;
  return next;
}

State CoreGroup::after(const State& state, Move move) {
  const unsigned set = set_of(move);
  switch (kind_of(move)) {
    case kSilence:
      return give(without_letters(state), everybody_, {kTimeoutInput});
    case kTimeout:
      return give(state, set, {kTimeoutInput});
    case kTick:
      return give(state, set, {kTickInput});
    case kRestart:
    case kPowerLoss:
      return give(set == everybody_ ? without_letters(state) : state, set,
                  {kind_of(move) == kRestart ? kRestartInput : kPowerLossInput});
    case kCut:
    case kHeal:
      return State(state).replace(places_, 1, 1, set);
    case kLoseDisk:
      return lose_disk(state, static_cast<unsigned>(std::countr_zero(set)));
    default:
      return round(state, move);
  }
}

State CoreGroup::round(const State& state, Move move) {
  const auto letters = std::u32string_view(state).substr(places_ + 1);
  State next = without_letters(state);
  for (const Id id : letters) {
    if (kind_of(move) == kDelay && has(set_of(move), steps_.letter(id).place)) next += id;
  }
  for (unsigned place = 0; place < places_; ++place) {
    call_.assign(1, state[place]);
    for (const Id id : letters) {
      if (arrives(steps_.letter(id), place, state[places_], move)) call_ += id;
    }
    if (kind_of(move) == kReverse) std::reverse(call_.begin() + 1, call_.end());
    if (call_.size() > 1) run_call(next, place);
  }
  return next;
}

bool CoreGroup::arrives(const CoreLetter& letter, unsigned place, unsigned cut, Move move) const {
  const agreement::PeerId self = bounds_.identity(place);
  if (bounds_.identity(letter.place) == self || letter.to.value_or(self) != self) return false;
  if (has(cut, place) || has(cut, letter.place)) return false;
  const unsigned set = set_of(move);
  switch (kind_of(move)) {
    case kDeaf:
      return !has(set, place);
    case kSplit:
      return has(set, place) == has(set, letter.place);
    case kLoseSequence:
      return !has(set, letter.sequence);
    case kDelay:
      return !has(set, letter.place);
    default:
      return true;
  }
}

State CoreGroup::give(State state, unsigned peers, const State& input) {
  for (unsigned place = 0; place < places_; ++place) {
    call_.assign(1, state[place]).append(input);
    if (has(peers, place)) run_call(state, place);
  }
  return state;
}

// Equal letters in one round count as one, which bounds what can be in flight.
void CoreGroup::run_call(State& state, unsigned place) {
  const CoreSteps::Step& step = steps_.step(call_);
  state[place] = step.peer;
  reached_by_move_ |= step.reached;
  for (const Id id : step.letters) {
    if (state.find(id, places_ + 1) == State::npos) state += id;
  }
}

// This stands for the handshake of docs/protocols/state-loss.md, if all others answer at once.
State CoreGroup::lose_disk(const State& state, unsigned loser) {
  View view = 0;
  Sequence stable = 0;
  for (unsigned place = 0; place < places_; ++place) {
    if (place == loser) continue;
    const agreement::Progress& witness = progress(state, place);
    view = std::max(view, bounds_.is_pbft() ? witness.installed : witness.view);
    stable = std::max(stable, witness.stable);
  }
  stable += kSilentIntervals * bounds_.checkpoint_interval;
  return give(state, everybody_,
              {kDiskLossInput, loser, static_cast<Id>(view), static_cast<Id>(stable)});
}

void CoreGroup::check(const State& state) {
  check_agreement(state);
  check_quorum_reads(state);
  const bool seeks_conflict = bounds_.two_faced && (reached_ & kConflictingVotes) == 0;
  if (seeks_conflict && has_conflicting_votes(state)) reached_ |= kConflictingVotes;
  if (!bounds_.retransmits || !is_quiet(state) || state[places_] != 0) return;
  try {
    check_recovery(state);
  } catch (const Violation& violation) {
    throw Violation(fmt::format("The recovery after this schedule fails. {}", violation.what()));
  }
}

void CoreGroup::check_agreement(const State& state) const {
  for (unsigned second = 1; second < places_; ++second) {
    for (unsigned first = 0; first < second; ++first) {
      if (!bounds_.is_correct(first) || !bounds_.is_correct(second)) continue;
      const BatchNames& ours = host(state, first).decided;
      const BatchNames& theirs = host(state, second).decided;
      const auto [one, other] = std::ranges::mismatch(ours, theirs);
      if (one == ours.end() || other == theirs.end()) continue;
      throw Violation(fmt::format("Peer {} has executed {} where peer {} has executed {}.", first,
                                  *one, second, *other));
    }
  }
}

// Whatever a correct peer has executed may have been acknowledged. No quorum may then be willing to
// answer a linearizable read without it.
void CoreGroup::check_quorum_reads(const State& state) const {
  Sequence executed = 0;
  for (unsigned place = 0; place < places_; ++place) {
    if (!bounds_.is_correct(place)) continue;
    executed = std::max<Sequence>(executed, host(state, place).decided.size());
  }
  std::vector<unsigned> stale;
  for (unsigned place = 0; place < bounds_.identities(); ++place) {
    const bool lags = steps_.peer(state[place]).highest_prepared < executed;
    if (!bounds_.is_correct(place) || (lags && host(state, place).is_voting))
      stale.push_back(place);
  }
  if (stale.size() <= bounds_.identities() / 2) return;
  throw Violation(fmt::format("Peers {} would answer a linearizable read without batch {}.",
                              fmt::join(stale, ", "), executed));
}

bool CoreGroup::has_conflicting_votes(const State& state) const {
  std::map<std::pair<View, Sequence>, const Bytes*> digests;
  for (unsigned place = 0; place < places_; ++place) {
    const HostState& voter = host(state, place);
    for (const auto& [name, digest] : voter.votes) {
      if (name.first == 0 || !bounds_.is_correct(place)) continue;
      const auto first = digests.try_emplace({voter.promised_view, name.first}, digest).first;
      if (first->second != digest) return true;
    }
  }
  return false;
}

// Once the faults end, the correct peers must catch up and order a further batch by themselves.
void CoreGroup::check_recovery(State state) {
  const unsigned last_place = (1U << places_) / 2;
  const unsigned faulty = bounds_.two_faced ? 1U << *bounds_.two_faced | last_place : 0;
  const auto& loss = host(state, 0).loss;
  const Sequence target = std::max(bounds_.sequences + 1, loss ? loss->stable : 0);
  if (bounds_.among_sites) state = give(state, everybody_, {kSkippedLinksInput});
  if (bounds_.leaves_jointly) check_nobody_is_alone(state, faulty);
  state = order_up_to(state, target, faulty);
  // A peer that has lost its disk must then be able to complete a quorum.
  if (loss) order_up_to(state, target + 1, 1U << (loss->peer + 1) % places_);
  reached_ |= kRecovery | (reached_by_move_ & kVoteAfterLostDisk);
}

// The correct peers must reach one view without a further timeout.
void CoreGroup::check_nobody_is_alone(State state, unsigned cut) {
  state[places_] = cut;
  for (unsigned tick = 0; tick <= 2 * kTicksPerTimeout; ++tick) {
    for (unsigned rounds = 0; rounds < kRoundsPerTick && !is_quiet(state); ++rounds) {
      state = round(state, kRound);
    }
    std::set<View> views;
    for (unsigned place = 0; place < places_; ++place) {
      if (!has(cut, place)) views.insert(progress(state, place).view);
    }
    if (views.size() == 1) return;
    state = give(state, everybody_ & ~cut, {kTickInput});
  }
  throw Violation("The peers stay in different views:\n     " + describe_state(state));
}

State CoreGroup::order_up_to(State state, Sequence target, unsigned cut) {
  state[places_] = cut;
  state = give(state, everybody_, {kTargetInput, static_cast<Id>(target)});
  for (unsigned tick = 1; tick <= (kRecoveryTimeouts + 1) * kTicksPerTimeout; ++tick) {
    for (unsigned rounds = 0; rounds < kRoundsPerTick && !is_quiet(state); ++rounds) {
      state = round(state, kRound);
    }
    check_agreement(state);
    if (least_executed(state) >= target) return state;
    state =
        give(state, everybody_ & ~cut, {tick % kTicksPerTimeout == 0 ? kTimeoutInput : kTickInput});
  }
  throw Violation(
      fmt::format("After {} timeouts, some peers lack sequence number {} or do not vote:\n     {}",
                  kRecoveryTimeouts, target, describe_state(state)));
}

// This ignores the peers that are cut off, and counts nothing for one that does not vote.
Sequence CoreGroup::least_executed(const State& state) const {
  Sequence least = std::numeric_limits<Sequence>::max();
  for (unsigned place = 0; place < places_; ++place) {
    if (has(state[places_], place)) continue;
    const HostState& peer = host(state, place);
    least = std::min<Sequence>(least, peer.is_voting ? peer.executed.size() : 0);
  }
  return least;
}

std::string CoreGroup::describe_move(const State& /*before*/, Move move) const {
  std::vector<int> members;
  for (unsigned set = set_of(move); set != 0; set &= set - 1)
    members.push_back(std::countr_zero(set));
  return fmt::format(fmt::runtime(kMoveTexts.at(kind_of(move))), fmt::join(members, ", "));
}

std::string CoreGroup::describe_state(const State& state) const {
  std::vector<std::string> lines;
  for (unsigned place = 0; place < places_; ++place) {
    const agreement::Progress& now = progress(state, place);
    std::string line = fmt::format("Peer {} {} view {}, stable {}, executed [{}]", place,
                                   now.changing ? "awaits" : "is in", now.view, now.stable,
                                   fmt::join(host(state, place).executed, " "));
    if (!bounds_.is_correct(place)) line += fmt::format(", a face of {}", *bounds_.two_faced);
    if (!host(state, place).is_voting) line += ", not voting";
    if (has(state[places_], place)) line += ", cut off";
    lines.push_back(std::move(line));
  }
  for (const Id id : state.substr(places_ + 1)) {
    const CoreLetter& letter = steps_.letter(id);
    const auto kind = static_cast<std::size_t>((*letter.received.message)->body.message_case());
    std::string& line = lines[letter.place];
    line += fmt::format("; sends {}", letter.is_snapshot ? "a snapshot" : kMessageNames.at(kind));
    if (letter.sequence > 0) line += fmt::format(" {}", letter.sequence);
    if (letter.to) line += fmt::format(" to {}", *letter.to);
  }
  return fmt::format("{}", fmt::join(lines, "\n     "));
}

}  // namespace steward::schedules
