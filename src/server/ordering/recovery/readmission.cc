#include "server/ordering/recovery/readmission.h"

#include <algorithm>
#include <functional>

#include "common/probe.h"

namespace steward::ordering {
namespace {

// While the server waits for it to vote, and later, so that all have it on record.
constexpr Duration kAskAgain = 100ms;
constexpr Duration kTellAgain = 1s;
// Higher incarnations are not believed of so few that all may lie: ours could not exceed them.
constexpr std::uint64_t kHighest = std::uint64_t{1} << 48;

agreement::Birth birth_in(const wire::Life& life) { return {life.since(), life.view_bound()}; }

// What is on record of runs up to now is held against what the disk knows now, however often it is
// started.
void begin_line(std::uint64_t nonce, wire::OwnLife& own) {
  wire::Life& life = *own.mutable_life();
  wire::Life& before = *own.mutable_before();
  before.Clear();
  before.set_incarnation(life.incarnation());
  before.set_count(life.count());
  before.set_line(line_of(life));
  life.set_line(nonce);
  own.set_settled(false);
}

// So many tell of a run that this server has forgotten. Once it is recognised that one matters only
// if it was heard to vote: before that, those that recognised it would have had it on record.
std::size_t knowing_better(const std::map<ServerIndex, wire::Life>& refused,
                           const wire::OwnLife& own) {
  return static_cast<std::size_t>(
      std::count_if(refused.begin(), refused.end(), [&own](const auto& entry) {
        return !own.settled() || entry.second.count() > own.before().count();
      }));
}

}  // namespace

const char* to_string(Readmission::State state) {
  switch (state) {
    case Readmission::State::kAsking:
      return "asks the others of its site whether they know better";
    case Readmission::State::kLearning:
      return "has forgotten what it promised, and learns";
    case Readmission::State::kVoting:
      return "";
  }
  return "";
}

Readmission::Readmission(const Options& options, Stored stored)
    : options_(options),
      peers_(options.quorums.byzantine, std::move(stored.peers), std::move(stored.said)) {
  if (stored.own) own_ = std::move(*stored.own);
  wire::Life& life = *own_.mutable_life();
  if (own_.settled() || life.line() == 0) begin_line(options_.nonce, own_);
  life.set_incarnation(life.incarnation() + 1);
  life.set_nonce(options_.nonce);
  asked_since_ = life.since();
  // A declared copy may be from an earlier recovery, whose bounds are too low.
  if (own_.amnesiac() && !must_recover()) state_ = State::kLearning;
  if (options_.quorums.peers == 1) state_ = State::kVoting;  // nobody could tell it
}

std::map<ServerIndex, agreement::Birth> Readmission::births() const {
  PeerRecords::Births births = peers_.births();
  if (!own_.amnesiac() && own_.life().since() > 0) births[options_.self] = birth_in(own_.life());
  return births;
}

// --- asking

void Readmission::start(Actions& actions) {
  actions.durable = true;
  if (options_.quorums.peers == 1) return;
  ask_all(actions);
  actions.timer = kAskAgain;
}

void Readmission::on_timer(Actions& actions) {
  // Only the rounds count in which a quorum has voted, so all peers are asked in each.
  if (state_ == State::kAsking && !must_recover()) {
    if (voters_.size() >= options_.quorums.quorum()) waited_ += kAskAgain;
    voters_.clear();
  }
  const std::size_t before = actions.sends.size();
  heeded_.clear();
  ask_all(actions);
  const bool waits = !voting() || !granted(asked());
  if (actions.sends.size() > before) actions.timer = waits ? kAskAgain : kTellAgain;
  const auto sequence = awaited();
  if (!sequence) return;
  tell_bounds(*sequence, actions);
  if (!actions.timer) actions.timer = kTellAgain;
}

// Also to those that have answered: some may need the bound of its views to enter theirs.
void Readmission::tell_bounds(Sequence awaited, Actions& actions) const {
  wire::Introduction out;
  out.mutable_awaited()->set_sequence(awaited);
  for (ServerIndex peer = 0; peer < options_.quorums.peers; ++peer) {
    if (peer == options_.self) continue;
    actions.sends.emplace_back(peer, out);
    if (answered(peer)) ask(peer, actions);
  }
}

bool Readmission::answered(ServerIndex peer) const {
  if (state_ == State::kLearning) return answers_.contains(peer);
  if (must_recover()) return voters_.contains(peer);
  const std::set<ServerIndex>& enough = voting() ? confirmed_ : voters_;
  return enough.contains(peer) && (!options_.by_reach || granters_.contains(peer));
}

void Readmission::ask_all(Actions& actions) const {
  for (ServerIndex peer = 0; peer < options_.quorums.peers; ++peer) {
    if (peer != options_.self && !answered(peer)) ask(peer, actions);
  }
}

void Readmission::ask(ServerIndex peer, Actions& actions) const {
  wire::Introduction out;
  *out.mutable_hello()->mutable_life() = own_.life();
  out.mutable_hello()->set_recovering(own_.amnesiac());
  *out.mutable_hello()->mutable_before() = own_.before();
  actions.sends.emplace_back(peer, std::move(out));
}

void Readmission::receive(ServerIndex from, const verify::Introduced& in, const Standing& standing,
                          Actions& actions) {
  if (from >= options_.quorums.peers || from == options_.self) return;
  if (in.body.has_hello()) return on_hello(from, in, standing, actions);
  if (in.body.has_answer()) on_answer(from, in.body.answer(), standing, actions);
}

void Readmission::on_answer(ServerIndex from, const wire::HelloAnswer& answer,
                            const Standing& standing, Actions& actions) {
  if (answer.nonce() != own_.life().nonce()) return;  // to an earlier run
  // Who does not vote may have forgotten: what it says of itself replaces nothing on record.
  if (answer.votes()) heard(from, answer.own(), actions);
  if (must_recover()) return prepare_recovery(from, answer, actions);
  if (answer.refused()) return on_refusal(from, answer, standing, actions);
  if (state_ == State::kLearning) return learn_from(from, answer, standing, actions);
  confirmed_.insert(from);
  if (!answer.learns()) admitted_.insert(from);
  // That peer confirms when it has recovered, and the site should not lack two votes.
  if (answer.learns()) waited_ = Duration(0);
  voters_.erase(from);
  if (answer.votes() && !answer.learns()) voters_.insert(from);
  if (reach_in(answer.known()).covers(asked())) granters_.insert(from);
  if (granters_.size() + 1 >= options_.quorums.quorum()) granted_ = asked();
  if (admitted_.size() >= options_.quorums.knowers() && !own_.settled()) {
    own_.set_settled(true);
    actions.durable = true;
  }
  admit_if_recognised(actions);
  // Only peers that confirm count, or Byzantine ones could make an intact server recover.
  if (state_ == State::kAsking && is_tired_of_waiting() &&
      voters_.size() >= options_.quorums.quorum()) {
    probe<"server recovers because it lacks a confirmation">();
    lose_memory(actions);
  }
}

void Readmission::learn_from(ServerIndex from, const wire::HelloAnswer& answer,
                             const Standing& standing, Actions& actions) {
  // Who does not vote may have forgotten what it shared a quorum for.
  if (!answer.votes()) return;
  // Given before the new memory was on record there, it promises nothing about the old one.
  if (answer.known().since() < asked_since_) return;
  const Reach reach = reach_in(answer.known());
  if (options_.by_reach && reach.covers(kUnknownReach)) return;  // it has forgotten that, too
  answers_.emplace(from, options_.by_reach ? Answer{reach.view, reach.sequence}
                                           : Answer{answer.view(), answer.stable()});
  observe(standing, actions);
}

// Would one of those that have answered know it if this server had forgotten anything?
bool Readmission::recognised() const {
  if (admitted_.size() >= options_.quorums.knowers()) return true;
  return admitted_.size() + 1 >= options_.quorums.quorum() && awaited_peers().empty();
}

std::vector<ServerIndex> Readmission::awaited_peers() const {
  const Quorums& quorums = options_.quorums;
  std::vector<ServerIndex> awaited;
  if (state_ != State::kAsking || options_.confirmation != Confirmation::kNeeded ||
      quorums.knowers() < quorums.quorum()) {
    return awaited;
  }
  for (ServerIndex peer = 0; peer < quorums.peers; ++peer) {
    const bool is_settled = admitted_.contains(peer) || gone_.contains(peer);
    if (peer != options_.self && !is_settled) awaited.push_back(peer);
  }
  return awaited;
}

bool Readmission::is_outvoted() const {
  return peers_.outdated_voters().size() + options_.quorums.quorum() > options_.quorums.peers;
}

void Readmission::declare_gone(ServerIndex peer, Actions& actions) {
  if (!std::ranges::binary_search(awaited_peers(), peer)) return;
  gone_.insert(peer);
  admit_if_recognised(actions);
}

void Readmission::admit_if_recognised(Actions& actions) {
  if (state_ != State::kAsking || !recognised()) return;
  state_ = State::kVoting;
  actions.admitted = true;
}

void Readmission::on_refusal(ServerIndex from, const wire::HelloAnswer& answer,
                             const Standing& standing, Actions& actions) {
  const std::uint64_t known = answer.known().incarnation();
  // Said before that peer heard that we know.
  if (state_ == State::kLearning && known < own_.life().since()) return;
  // It was asked under an earlier number of this run, and that came late.
  if (answer.known().nonce() == own_.life().nonce()) return;
  refused_[from] = answer.known();
  if (knowing_better(refused_, own_) >= options_.quorums.one_correct()) {
    probe<"server notices that it has lost state">();
    return lose_memory(actions);
  }
  // One alone knows of a later life, or lies: it costs a number, once each time that we ask.
  if (heeded_.contains(from)) return;
  if (outgrow(known, standing, actions) || exceed(known, actions)) heeded_.insert(from);
}

// The disk lacks a run that never voted. Who has that on record hears the votes of later ones only.
bool Readmission::exceed(std::uint64_t known, Actions& actions) {
  if (!voting() || known < own_.life().incarnation() || known >= kHighest) return false;
  own_.mutable_life()->set_incarnation(known + 1);
  actions.durable = true;
  return true;
}

// Of a memory that this server has lost again since: view changes would not count as its own.
void Readmission::shown(const agreement::Birth& birth, const Standing& standing, Actions& actions) {
  if (birth.since > own_.life().since()) outgrow(birth.since, standing, actions);
}

// A life later than one that a peer knows of, which never voted. Answers and bounds stay: all that
// was promised before them is from before the old number, too.
bool Readmission::outgrow(std::uint64_t known, const Standing& standing, Actions& actions) {
  wire::Life& life = *own_.mutable_life();
  // Not before this run is known to be of no old copy: that one has to lose its bounds, too.
  const bool unbounded = state_ == State::kLearning && !own_.bounded();
  if (!unbounded && !voting() && answers_.size() < options_.quorums.quorum()) return false;
  if (life.since() == 0 || known < life.since() || known >= kHighest) return false;
  life.set_incarnation(std::max(known, life.incarnation()) + 1);
  life.set_since(life.incarnation());
  actions.durable = true;
  if (state_ == State::kLearning) {
    actions.memory_lost = true;
    return true;
  }
  // What it promised since its memory began it still knows, up to the view that it is in.
  life.set_view_bound(std::max<View>(life.view_bound(), standing.view));
  actions.reborn[options_.self] = birth_in(life);
  return true;
}

// --- answering

void Readmission::on_hello(ServerIndex from, const verify::Introduced& in, const Standing& standing,
                           Actions& actions) {
  const wire::Hello& hello = in.body.hello();
  const bool refused = !peers_.fits(from, hello);
  const bool anew = hello.life().since() > peers_.of(from).since();
  // The view change that this server has sent does not show it. It will be asked again.
  if (!refused && anew && options_.quorums.byzantine && standing.changing) return;
  if (!refused) peers_.judge_voter(from, hello);
  if (!refused) peers_.on_hello(from, hello.life(), in.header, own_.life().since() > 0, actions);
  wire::Introduction out;
  wire::HelloAnswer& answer = *out.mutable_answer();
  answer.set_nonce(hello.life().nonce());
  answer.set_refused(refused);
  *answer.mutable_known() = peers_.of(from);
  *answer.mutable_own() = own_.life();
  // Under lies only an installed view can be shown to be one.
  answer.set_view(options_.quorums.byzantine ? standing.installed : standing.view);
  answer.set_stable(standing.stable);
  answer.set_votes(voting());
  answer.set_learns(has_lost_state());
  actions.sends.emplace_back(from, std::move(out));
  // The peer may have forgotten this run, or may have been away since it began.
  const bool may_lack_run = hello.recovering() || (voting() && !confirmed_.contains(from));
  if (!refused && may_lack_run && state_ != State::kLearning) ask(from, actions);
}

bool Readmission::heard(ServerIndex from, const wire::Life& life, Actions& actions) {
  if (from == options_.self || from >= options_.quorums.peers) return true;
  const bool is_current = peers_.on_vote(from, life, own_.life().since() > 0, actions);
  // The peer answers with its own Hello, which shows a loss before this server fetches its state.
  if (std::exchange(actions.needs_hello, false)) ask(from, actions);
  return is_current;
}

// --- having forgotten

// A quorum includes a correct peer with a record of the last incarnation that has voted.
void Readmission::prepare_recovery(ServerIndex from, const wire::HelloAnswer& answer,
                                   Actions& actions) {
  if (answer.refused()) refused_[from] = answer.known();
  if (answer.votes()) voters_.insert(from);
  if (voters_.size() >= options_.quorums.quorum()) lose_memory(actions);
}

void Readmission::lose_memory(Actions& actions) {
  std::uint64_t highest = own_.life().incarnation();
  std::vector<std::uint64_t> words;
  for (const auto& [peer, life] : refused_) {
    if (life.incarnation() < kHighest) highest = std::max(highest, life.incarnation());
    words.push_back(life.incarnation());
  }
  // Of so many one is by a correct peer: the lowest of the highest such is true, however high.
  const std::size_t enough = options_.quorums.one_correct();
  std::sort(words.begin(), words.end(), std::greater<>());
  if (words.size() >= enough) highest = std::max(highest, words[enough - 1]);
  state_ = State::kLearning;
  wire::Life& life = *own_.mutable_life();
  life.set_incarnation(highest + 1);
  life.set_since(highest + 1);
  life.set_view_bound(0);
  set_reach({}, life);
  life.set_line(life.nonce());
  own_.clear_before();
  own_.set_settled(false);
  peers_.forget_reaches();
  granters_.clear();
  granted_ = {};
  asked_since_ = life.since();
  own_.set_amnesiac(true);
  own_.set_bounded(false);
  confirmed_.clear();
  admitted_.clear();
  voters_.clear();
  refused_.clear();
  answers_.clear();
  actions.durable = true;
  actions.memory_lost = true;
  actions.admitted = false;
  ask_all(actions);
  actions.timer = kAskAgain;
}

void Readmission::set_bounds(const Standing& standing, Actions& actions) {
  std::uint32_t complete = 0;
  View view = standing.installed;
  Sequence stable = 0;
  for (const auto& [peer, answer] : answers_) {
    if (answer.view > standing.installed || answer.stable > standing.stable) continue;
    ++complete;
    view = std::max(view, answer.view);
    stable = std::max(stable, answer.stable);
  }
  if (complete < options_.quorums.quorum()) return;
  own_.set_bounded(true);
  own_.mutable_life()->set_view_bound(view);
  own_.set_stable_bound(stable + kIntervals * options_.checkpoint_interval);
  actions.durable = true;
  tell_bounds(own_.stable_bound(), actions);
  actions.timer = kAskAgain;
}

// The sequence that the site has to come to before this server may vote, as far as it is known.
std::optional<Sequence> Readmission::awaited() const {
  if (state_ != State::kLearning) return std::nullopt;
  if (!options_.by_reach) return own_.bounded() ? std::optional(own_.stable_bound()) : std::nullopt;
  if (answers_.size() < options_.quorums.quorum()) return std::nullopt;
  std::vector<Sequence> told;
  for (const auto& [peer, answer] : answers_) told.push_back(answer.stable);
  std::sort(told.begin(), told.end());
  return told[options_.quorums.quorum() - 1];
}

bool Readmission::stands_beyond(const Standing& standing, Actions& actions) {
  if (options_.by_reach) {
    const Reach now{standing.installed, standing.stable};
    const auto complete = std::count_if(answers_.begin(), answers_.end(), [&](const auto& entry) {
      return now.covers({entry.second.view, entry.second.stable});
    });
    return static_cast<std::uint32_t>(complete) >= options_.quorums.quorum();
  }
  if (!own_.bounded()) set_bounds(standing, actions);
  return own_.bounded() && answers_.size() >= options_.quorums.quorum() && !standing.changing &&
         standing.stable >= own_.stable_bound() && standing.installed >= own_.life().view_bound();
}

void Readmission::observe(const Standing& standing, Actions& actions) {
  if (state_ != State::kLearning || !stands_beyond(standing, actions)) return;
  own_.set_amnesiac(false);
  own_.set_bounded(false);
  own_.set_settled(true);
  state_ = State::kVoting;
  refused_.clear();
  for (const auto& [peer, answer] : answers_) confirmed_.insert(peer);
  actions.durable = true;
  actions.reborn[options_.self] = birth_in(own_.life());
  actions.admitted = true;
}

// --- reach

Readmission::Reach Readmission::asked() const { return reach_in(own_.life()); }

void Readmission::extend(const Reach& reach, Actions& actions) {
  if (asked().covers(reach)) return;
  set_reach(farthest(asked(), reach), *own_.mutable_life());
  granters_.clear();
  actions.durable = true;
  if (options_.quorums.quorum() == 1) granted_ = asked();
  if (options_.quorums.peers == 1) return;
  ask_all(actions);
  actions.timer = kAskAgain;
}

}  // namespace steward::ordering
