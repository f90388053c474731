#include "server/ordering/lead/fitness.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <limits>

namespace steward::ordering {
namespace {

// A site is slow beside another if its beat is this much longer than four of the other's.
constexpr Duration kNoticeableBeat = 50ms;

bool is_much_slower(Duration own, Duration beat) { return own > 4 * beat + kNoticeableBeat; }

// Each server is asked twice within a budget, so no outdated answer can exhaust it.
Debt::Terms terms_of_fitness(const ClusterConfig& config) {
  std::int64_t servers = 0;
  for (const SiteConfig& site : config.sites) servers = std::max(servers, std::ssize(site.servers));
  const Duration budget =
      std::max(wide_view_change(config), (2 * servers + 8) * wide_question_period(config));
  return {budget, 16 * budget, 1, 1.0};
}

}  // namespace

Fitness::Fitness(const EpochConfig& epoch, const Beats& beats, const SiteEchoes& echoes,
                 const Conditions& conditions)
    : epoch_(epoch),
      beats_(beats),
      echoes_(echoes),
      conditions_(conditions),
      debt_(terms_of_fitness(epoch.cluster)) {}

void Fitness::on_round(Duration now) {
  const Duration round = wide_question_period(epoch_.cluster);
  const bool is_worse = is_slow() || is_badly_connected();
  if (is_worse || !is_undecided()) debt_.pass(round, is_worse ? round : Duration(0));
  worse_until_ = is_worse ? now + debt_.budget() : Duration(0);
}

bool Fitness::could_lead(SiteId site, int most_silent_sites) const {
  const auto is_able = [most_silent_sites](const wire::Condition& said) {
    return said.keeps_up() && std::popcount(said.silent_sites()) <= most_silent_sites;
  };
  return conditions_.count(site, is_able) >= epoch_.cluster.sites[site].quorums().quorum();
}

// Another leader helps only if a quorum can order without this site. The server's own disk and
// processor must be slow as well, because faulty peers can lengthen the beat.
bool Fitness::is_slow() const {
  const Duration own = std::min(beats_.length_with_signing(), beats_.own_work());
  if (own <= kNoticeableBeat) return false;
  std::uint32_t faster = 0;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    const auto beat = echoes_.beat_of(site);
    const bool is_faster = beat && is_much_slower(own, *beat);
    if (is_faster && could_lead(site, std::numeric_limits<int>::max())) ++faster;
  }
  return faster >= epoch_.cluster.quorums().quorum();
}

// A slow site orders rarely, and the others' conditions lapse in between. Such a round shows that
// the site has recovered only if their beats do.
bool Fitness::is_undecided() const {
  std::uint32_t able = 0;
  std::uint32_t faster = 0;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (site == epoch_.self.site) continue;
    if (could_lead(site, std::numeric_limits<int>::max())) ++able;
    if (is_much_slower(beats_.own_work(), echoes_.beat_of(site).value_or(Duration(0)))) ++faster;
  }
  const std::uint32_t quorum = epoch_.cluster.quorums().quorum();
  return able < quorum && faster >= quorum;
}

// A Byzantine site can feign a broken link. A better site must be far from slow, or it would give
// the lead back.
bool Fitness::is_badly_connected() const {
  const int silent = std::popcount(echoes_.silent_sites());
  if (silent == 0 || epoch_.cluster.quorums().one_correct() > 1) return false;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    const auto beat = echoes_.beat_of(site);
    const bool is_fast = beat && *beat <= 2 * beats_.length_with_signing() + kNoticeableBeat / 2;
    if (is_fast && could_lead(site, silent - 1)) return true;
  }
  return false;
}

}  // namespace steward::ordering
