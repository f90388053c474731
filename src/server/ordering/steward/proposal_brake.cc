#include "server/ordering/steward/proposal_brake.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/probe.h"

namespace steward::ordering {
namespace {

constexpr Duration kToleratedLag = 250ms;  // beyond a round trip
constexpr Duration kBrakingTime = 4s;      // It drains the queue of half a second.
constexpr Duration kBurstOfProposals = 50ms;
constexpr std::size_t kProposalOverhead = 384;  // for its signature, Merkle path and envelope

// No steady load exceeds the rate at which enough sites for a majority get the Proposals. The
// result is 0 if the cluster file leaves that rate open.
std::uint64_t majority_bytes_per_s(const ClusterConfig& config, SiteId from) {
  std::vector<std::uint64_t> rates;
  for (SiteId to = 0; to < config.sites.size(); ++to) {
    const std::uint64_t rate = config.topology.between(from, to).rate_bits_per_s / 8;
    if (to != from && rate > 0) rates.push_back(rate);
  }
  const std::size_t unlimited = config.sites.size() - 1 - rates.size();
  const std::size_t needed = config.quorums().quorum() - 1;
  if (needed <= unlimited) return 0;
  std::ranges::sort(rates, std::greater());
  return rates[needed - unlimited - 1];
}

}  // namespace

ProposalBrake::ProposalBrake(const ClusterConfig& config, SiteId self, step::Outbox& box)
    : config_(config),
      self_(self),
      box_(box),
      bytes_per_s_(majority_bytes_per_s(config, self) * 7 / 8),
      followers_(config.sites.size()) {}

// Braking does not help a site that is silent, or whose link is slower than the braked rate.
void ProposalBrake::on_heard(SiteId site) {
  const Follower& follower = followers_.at(site);
  if (follower.accepted >= follower.owed || box_.now() < follower.owed_at) return;
  if (config_.topology.between(self_, site).rate_bits_per_s / 8 <= bytes_per_s_) return;
  brakes_until_ = box_.now() + kBrakingTime;
}

void ProposalBrake::on_accept(SiteId site, Sequence n) {
  followers_.at(site).accepted = std::max(followers_.at(site).accepted, n);
}

void ProposalBrake::expect_accepts(Sequence executed) {
  for (SiteId site = 0; site < followers_.size(); ++site) {
    Follower& follower = followers_[site];
    if (site == self_ || follower.accepted < follower.owed) continue;
    follower.owed = executed;
    follower.owed_at =
        box_.now() + 2 * config_.topology.between(self_, site).latency + kToleratedLag;
  }
}

bool ProposalBrake::allows_proposal(Sequence executed) {
  if (bytes_per_s_ == 0) return true;
  expect_accepts(executed);
  if (box_.now() >= next_proposal_) return true;
  probe<"representative slows its proposals for a site that lags">();
  if (!std::exchange(is_timer_set_, true)) {
    box_.set_timer(step::timer_id(step::TimerClass::kProposalBrake), next_proposal_ - box_.now());
  }
  return false;
}

// Each server of the site announces about the same late updates to the other sites.
void ProposalBrake::on_sent(const std::vector<step::Outgoing>& sends) {
  if (box_.now() >= brakes_until_) return;
  for (const step::Outgoing& message : sends) {
    const bool is_far = !message.to.empty() && message.to.front().site != self_;
    if (message.kind != wire::KIND_FORWARD || !is_far) continue;
    announced_bytes_ += message.body.size() * config_.sites[self_].servers.size();
  }
  announced_bytes_ = std::min<std::size_t>(announced_bytes_, bytes_per_s_);
}

// A long pause would look like a slow representative. The announcements are therefore paid for in
// portions that leave the Proposals half of the link, and a very large batch is charged less.
void ProposalBrake::on_proposed(std::size_t batch_bytes) {
  const Duration now = box_.now();
  if (now >= brakes_until_) return;
  const auto time_of = [this](std::size_t size) {
    return 1us * static_cast<std::int64_t>(size * 1'000'000 / bytes_per_s_);
  };
  const std::size_t bytes = batch_bytes + kProposalOverhead;
  const std::size_t portion = std::min(announced_bytes_, bytes * 2 / 3);
  announced_bytes_ -= portion;
  const Duration longest = time_of(bytes) * 7 / 8 + config_.timeouts.view_change / 8;
  next_proposal_ = std::max(next_proposal_, now - kBurstOfProposals) +
                   std::min(time_of(bytes + portion), longest);
}

}  // namespace steward::ordering
