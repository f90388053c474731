#include "server/ordering/composed/leader_site_pace.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "common/probe.h"
#include "server/ordering/composed/timeout_votes.h"
#include "wire/bulk.h"

namespace steward::ordering {
namespace {

constexpr Duration kLookAtLeaderSiteEvery = 20ms;
constexpr Duration kLookAtStalledLeaderSiteEvery = 250ms;
constexpr std::size_t kMostTimedLateUpdates = 1024;
constexpr std::uint32_t kBytesOfSmallUpdate = 256;
// The time for one full batch has no slack for a `wide_rate` that is too high.
constexpr std::uint64_t kHighestTrustedRate = 10'000'000;

// The log holds two checkpoint intervals.
bool log_always_fills_first(const OrderingConfig& ordering) {
  return 2 * ordering.wide_checkpoint_interval <= ordering.wide_window;
}

// An update may have to wait until a checkpoint makes room in the log.
SiteEchoes::Steps allowed_steps(const OrderingConfig& ordering) {
  return {log_always_fills_first(ordering) ? 4U : 3U, 48};
}

// This is a full batch, or what half of the window holds if the settings allow no more.
std::uint64_t saturating_updates(const OrderingConfig& ordering) {
  const std::uint64_t batches = log_always_fills_first(ordering) ? ordering.wide_checkpoint_interval
                                                                 : (ordering.wide_window + 1) / 2;
  const std::uint64_t in_batch = std::min(
      updates_per_proposal(ordering), std::max(1U, ordering.max_batch_bytes / kBytesOfSmallUpdate));
  return std::min<std::uint64_t>(ordering.max_batch_items, batches * in_batch);
}

// A saturated leader site needs only the time until it is excused again. With more, a faulty one
// could buy seconds by gathering small updates in a large batch. An assumed rate is too uncertain.
Duration time_for_batches(const OrderingConfig& ordering, const Transit& transit) {
  const wire::BulkTimes& times = transit.times();
  const Duration for_all = times.across(transit.expected_bytes());
  if (times.rate() == 0) return for_all;
  const std::size_t bytes = transit.expected_bytes_for(saturating_updates(ordering));
  const std::uint64_t rate = std::min(times.rate(), kHighestTrustedRate);
  return std::min(for_all, wire::BulkTimes::within(bytes) + Duration(bytes * 8'000'000 / rate));
}

}  // namespace

// A server does not judge its own site or a convicted one, so it might need several rotations to
// find every site slow. F+1 replaced sites include a correct one unless a faulty one has led twice,
// so the budget is probably too small.
Debt::Terms leader_site_terms(const ClusterConfig& config) {
  return {wide_view_change(config), config.timeouts.wide_view_change_cap,
          config.quorums().one_correct()};
}

LeaderSitePace::LeaderSitePace(const EpochConfig& epoch, const site::LogicalMachine& machine,
                               const step::OrderState& order, SharedParts& shared,
                               UpdateRouter& router, step::Outbox& box)
    : epoch_(epoch),
      machine_(machine),
      order_(order),
      shared_(shared),
      router_(router),
      box_(box),
      timer_(step::TimerClass::kLeaderSitePace, box),
      debt_(leader_site_terms(epoch.cluster)) {}

bool LeaderSitePace::is_judged() const {
  const agreement::Progress wide = machine_.wide();
  return site::judges_leader_site(epoch_.cluster, order_.rules()) && !wide.changing &&
         wide.leader != epoch_.self.site && !machine_.wide_agreement().is_held();
}

// The leader site cannot execute an update out of its turn, and may hold back a heavy client's.
bool LeaderSitePace::is_timed(const site::UpdateKey& key) const {
  return order_.due(key) && !shared_.window.may_rest(key.client);
}

// Servers reach the budget at different moments, so half of it shows that slowness was the reason.
void LeaderSitePace::finish_step() {
  const View old = std::exchange(view_, machine_.wide().installed);
  if (old != view_) {
    const bool was_slow = debt_.amount() > debt_.budget() / 2;
    if (was_slow) {
      probe<"slow leader site replaced">();
      const auto site = static_cast<SiteId>(old % epoch_.cluster.sites.size());
      shared_.slow_holders.count(wire::ROLE_LEADER_SITE, site);
    }
    debt_.on_replaced(was_slow);
    excused_at_ = charged_until_ = next_vote_at_ = box_.now();
  }
  vote_against_unwanted();
  if (timer_.is_running() || !is_judged()) return;
  if (!router_.has_forwarded() && machine_.pending_updates().empty()) return;
  const bool is_calm = debt_.is_impatient() || !usual_allowance();
  period_ = is_calm ? kLookAtStalledLeaderSiteEvery : kLookAtLeaderSiteEvery;
  timer_.start(period_);
  look_is_due_ = box_.now() + period_;
}

// An update takes two round trips and four local batches under a correct leader site.
std::optional<Duration> LeaderSitePace::usual_allowance() const {
  return shared_.site_echoes.with_quorum(allowed_steps(epoch_.cluster.ordering));
}

// A leader site that executes so much within each allowance is saturated, and not slow.
void LeaderSitePace::follow_load() {
  const OrderingConfig& ordering = epoch_.cluster.ordering;
  // A thin link is full long before a batch has its number of updates.
  const std::uint64_t large_bytes = order_.new_bytes().large;
  const bool is_full_of_bytes = large_bytes - executed_large_bytes_ >= ordering.max_batch_bytes / 2;
  if (!is_full_of_bytes && order_.updates() - executed_updates_ < saturating_updates(ordering)) {
    return;
  }
  if (is_full_of_bytes) probe<"large updates saturate the leader site">();
  executed_updates_ = order_.updates();
  executed_large_bytes_ = large_bytes;
  excused_at_ = box_.now();
}

void LeaderSitePace::on_timer(const Position& now) {
  timer_.on_fired();
  const Duration passed = box_.now() - std::exchange(looked_at_, box_.now());
  shared_.site_echoes.keep_fresh();
  follow_load();
  const auto usual = usual_allowance();
  if (!is_judged() || !now.is_current || !usual || box_.now() > look_is_due_ + kOwnStall) {
    excused_at_ = box_.now();
    return debt_.pass(passed, Duration(0));
  }
  const Duration allowance =
      *usual + now.extra_delay + time_for_batches(epoch_.cluster.ordering, shared_.transit);
  const Duration before = box_.now() - allowance;
  const auto is_timed = [this](const site::UpdateKey& key) { return this->is_timed(key); };
  bool is_overdue = has_overdue_late_update(before);
  if (excused_at_ < before) {
    is_overdue = router_.reroute_overdue(before, now.local_leader, is_timed) || is_overdue;
  }
  // An overdue update also costs its allowance, or a moderate delay would take many budgets to end.
  if (is_overdue && excused_at_ < before) charged_until_ = box_.now() + *usual;
  debt_.pass(passed, box_.now() < charged_until_ ? period_ : Duration(0));
  // The other sites may have no updates of their own, or may be served well.
  if (debt_.amount() > debt_.budget() / 2) router_.declare_newest_late(now.local_leader, is_timed);
  if (debt_.is_impatient()) vote();
}

bool LeaderSitePace::has_overdue_late_update(Duration overdue_if_before) {
  const std::map<site::UpdateKey, Duration> known = std::exchange(late_since_, {});
  bool is_overdue = false;
  (void)machine_.pending_updates().has_update([&](const site::UpdateKey& key) {
    // The machine does not relay a large update at once.
    const bool may_be_large = machine_.pending_updates().bytes_of(key.client) >= wire::kBulkBytes;
    if (may_be_large || !is_timed(key)) return false;
    const auto found = known.find(key);
    const Duration since = late_since_[key] = found == known.end() ? box_.now() : found->second;
    is_overdue = is_overdue || since < overdue_if_before;
    return late_since_.size() == kMostTimedLateUpdates;
  });
  return is_overdue;
}

// The vote is repeated until the site suspects the leader site, and names the view.
void LeaderSitePace::vote_against_unwanted() {
  const bool is_convict = shared_.convicts.is_site_convicted(machine_.leader_site());
  if ((!is_convict && !shared_.lead.wants_other_site()) || !shared_.gate.voting()) return;
  if (!machine_.wide_agreement().slowness_vote() || box_.now() < next_vote_at_) return;
  if (is_convict) probe<"vote against a convicted leader site">();
  next_vote_at_ = box_.now() + kLookAtStalledLeaderSiteEvery;
  vote();
}

void LeaderSitePace::vote() {
  const auto generation = machine_.wide_agreement().slowness_vote();
  if (!generation) return;
  wire::TimerExpired vote;
  vote.set_timer(site::timer_of(site::SiteVote::kSlowLeaderSite));
  vote.set_generation(*generation);
  vote_for_expiry(vote, box_);
}

void LeaderSitePace::add_status(wire::PaceStatus& status) const {
  if (is_judged()) add_debt(wire::ROLE_LEADER_SITE, machine_.leader_site(), debt_, status);
}

}  // namespace steward::ordering
