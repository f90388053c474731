#include "server/ordering/recovery/start_wait.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "server/step/store_layout.h"

namespace steward::ordering {
namespace {

constexpr Duration kQuickRound = 250ms;
constexpr Duration kSlowRound = 1s;
constexpr std::uint32_t kQuickRounds = 40;
// A statement counts only for a site that has not answered for so many rounds.
constexpr std::uint32_t kRoundsToSilence = 8;

}  // namespace

StartWait::StartWait(const ClusterConfig& config, std::uint64_t nonce, Confirmation confirmation,
                     const std::optional<wire::StartRecord>& stored, step::Outbox& box)
    : config_(config),
      nonce_(nonce),
      integrated_(config.wide == WideProtocol::kSteward),
      box_(box),
      record_(stored.value_or(wire::StartRecord())),
      is_stored_(stored.has_value()),
      waits_(confirmation != Confirmation::kGiven && config.sites.size() > 1) {}

void StartWait::start(Position remembered) {
  if (!waits_) return;
  box_.set_timer(step::timer_id(step::TimerClass::kStartWait), Duration(0));
  if (!integrated_ || std::exchange(is_stored_, true)) return;
  record_.set_view(remembered.view);
  record_.set_sequence(remembered.sequence);
  step::layout::put_start(record_, box_.output().write);
  box_.output().sync = true;
}

// A start event names only f+1 runs, and none that began after it. The others learn it from them.
void StartWait::adopt_start() {
  if (integrated_ || own_start_ > 0 || here_.executed == 0) return;
  const SiteId own = box_.self().site;
  const auto reached = count(own, [this](const auto& one) { return is_reached(one); });
  if (reached >= config_.sites[own].quorums().one_correct()) note_own_start(here_.executed);
}

void StartWait::on_site_sure() {
  // A server that lags passes through the ends of earlier rounds of asking, which mean nothing now.
  if (own_start_ > 0 && here_.executed >= own_start_) waits_ = false;
}

void StartWait::erase_record_if_ended() {
  if (waits_ || !std::exchange(is_stored_, false)) return;
  step::layout::erase_start(box_.output().write);
}

// --- questions and answers

void StartWait::on_timer() {
  if (!waits_) return;
  ask();
  box_.set_timer(step::timer_id(step::TimerClass::kStartWait),
                 ++rounds_ <= kQuickRounds ? kQuickRound : kSlowRound);
}

void StartWait::ask() {
  const ServerId self = box_.self();
  std::vector<ServerId> to;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    const bool is_needed = integrated_ && !has_cleared(site);
    if (site != self.site && !is_needed) continue;
    for (ServerIndex server = 0; server < config_.sites[site].servers.size(); ++server) {
      if (ServerId{site, server} != self) to.push_back({site, server});
    }
  }
  wire::Introduction out;
  out.mutable_start_question()->set_nonce(nonce_);
  box_.send(std::move(to), wire::KIND_INTRODUCTION, out);
}

void StartWait::on_question(ServerId from, const wire::StartQuestion& question, const Here& here,
                            Position last_vote) {
  const bool is_near = from.site == box_.self().site;
  wire::Introduction out;
  wire::StartAnswer& answer = *out.mutable_start_answer();
  answer.set_nonce(question.nonce());
  answer.set_waits(waits_);
  answer.set_view(here.view);
  answer.set_executed(!integrated_ && is_near && waits_ ? own_start_ : here.executed);
  answer.set_vote_view(last_vote.view);
  answer.set_vote_sequence(last_vote.sequence);
  box_.send({from}, wire::KIND_INTRODUCTION, out);
}

// The first answer counts, because under load later ones would run away.
void StartWait::on_answer(ServerId from, const wire::StartAnswer& answer) {
  if (!waits_ || answer.nonce() != nonce_) return;
  const bool is_near = from.site == box_.self().site;
  heard_in_round_[from] = rounds_;
  if (is_near && answer.waits() && (integrated_ || answer.executed() == 0)) return;
  wire::StartAnswer& kept = answers_.try_emplace(from, answer).first->second;
  // A crash can take back what the sender had reached, and nobody may be able to supply it.
  // An answer that shows a loss keeps its position, before which this server's data is outdated.
  if (integrated_ && !contradicts(kept) &&
      (answer.executed() < kept.executed() || answer.view() < kept.view())) {
    probe<"later answer lowers the position of a start">();
    kept.set_executed(std::min(kept.executed(), answer.executed()));
    kept.set_view(std::min(kept.view(), answer.view()));
  }
  if (is_near) {
    if (kept.waits() && !answer.waits()) kept = answer;
    kept.clear_vote_view();
    kept.clear_vote_sequence();
  }
}

template <class Predicate>
std::uint32_t StartWait::count(SiteId site, const Predicate& predicate) const {
  const auto matches = [&](const auto& entry) { return predicate(entry.second); };
  return static_cast<std::uint32_t>(
      std::count_if(answers_.lower_bound({site, 0}), answers_.lower_bound({site + 1, 0}), matches));
}

// No statement overrides a correct server that has shown the loss.
bool StartWait::is_silent(SiteId site) const {
  const auto contradictions = count(site, [this](const auto& one) { return contradicts(one); });
  if (contradictions >= config_.sites[site].quorums().one_correct()) return false;
  const auto is_heard = [&](const auto& entry) {
    return entry.first.site == site && rounds_ - entry.second < kRoundsToSilence;
  };
  return !has_cleared(site) &&
         std::ranges::count_if(heard_in_round_, is_heard) < config_.sites[site].quorums().quorum();
}

bool StartWait::has_voting_site() const {
  const SiteId own = box_.self().site;
  return count(own, [](const auto& one) { return !one.waits(); }) >=
         config_.sites[own].quorums().one_correct();
}

// --- what the answers demand

bool StartWait::contradicts(const wire::StartAnswer& answer) const {
  return Position{answer.vote_view(), answer.vote_sequence()} > remembered();
}

bool StartWait::is_contradicted_by(SiteId site) const {
  const std::uint32_t quorum = config_.sites[site].quorums().quorum();
  return count(site, [](const auto& /*one*/) { return true; }) >= quorum &&
         count(site, [this](const auto& one) { return !contradicts(one); }) < quorum;
}

bool StartWait::is_contradicted() const {
  for (SiteId site = 0; waits_ && site < config_.sites.size(); ++site) {
    if (is_contradicted_by(site)) return true;
  }
  return false;
}

// An answer counts once this server has reached it, so that a liar cannot hold the others up.
bool StartWait::is_reached(const wire::StartAnswer& answer) const {
  return !contradicts(answer) && answer.view() <= here_.view && answer.executed() <= here_.executed;
}

bool StartWait::has_cleared(SiteId site) const {
  return count(site, [this](const auto& one) { return is_reached(one); }) >=
         config_.sites[site].quorums().quorum();
}

bool StartWait::follow(const Here& here) {
  here_ = here;
  if (!waits_) return false;
  const bool is_cleared = integrated_ && is_cleared_by_other_sites();
  waits_ = !is_cleared && !is_cleared_by_own_site();
  adopt_start();
  return !waits_;
}

bool StartWait::is_cleared_by_own_site() const {
  const SiteId own = box_.self().site;
  return count(own, [this](const auto& one) { return !one.waits() && is_reached(one); }) >=
         config_.sites[own].quorums().one_correct();
}

bool StartWait::is_cleared_by_other_sites() const {
  std::uint32_t sites = 1;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    if (site == box_.self().site || (gone_.contains(site) && is_silent(site))) continue;
    if (!has_cleared(site)) return false;
    ++sites;
  }
  return sites >= config_.quorums().quorum();
}

bool StartWait::is_outdated(Sequence executed) const {
  const auto is_executed = [executed](const auto& one) { return one.executed() <= executed; };
  for (SiteId site = 0; waits_ && site < config_.sites.size(); ++site) {
    const std::uint32_t quorum = config_.sites[site].quorums().quorum();
    if (is_contradicted_by(site) && count(site, is_executed) < quorum) return true;
  }
  return false;
}

}  // namespace steward::ordering
