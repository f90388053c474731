#include "server/ordering/pace/site_echoes.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "wire/bulk.h"

namespace steward::ordering {
namespace {

// The turns of a small site come faster than the answers of a distant one.
constexpr Duration kEchoIsAwaitedFor = 1s;

std::optional<Duration> nth_shortest(std::vector<Duration> times, std::size_t n) {
  if (times.size() < n) return std::nullopt;
  std::ranges::sort(times);
  return times[n - 1];
}

}  // namespace

Duration wide_question_period(const ClusterConfig& config) {
  constexpr Duration kShortest = 250ms;
  constexpr std::uint64_t kBitsOfQuestion = 2000;  // with its answer and their frames
  const std::uint64_t rate = wire::BulkTimes(config).rate();
  if (rate == 0) return kShortest;
  std::uint64_t servers = 0;
  for (const SiteConfig& site : config.sites) {
    servers = std::max<std::uint64_t>(servers, site.servers.size());
  }
  const std::uint64_t bits = servers * (config.sites.size() - 1) * kBitsOfQuestion;
  return std::max(kShortest, Duration(100 * bits * 1'000'000 / rate));
}

// A server counts as down if its turn comes when its answer is no longer awaited.
void SiteEchoes::keep_fresh() {
  if (timer_.is_running()) return;
  timer_.start(wide_question_period(epoch_.cluster));
  wire::PaceMessage message;
  message.mutable_echo()->set_id(++rounds_);
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (site == epoch_.self.site) continue;
    const auto turn = (epoch_.self.server + rounds_) % epoch_.servers_of(site);
    const ServerId to{site, static_cast<ServerIndex>(turn)};
    Peer& peer = peers_[to];
    if (peer.asked != 0 && box_.now() - peer.asked_at < kEchoIsAwaitedFor) continue;
    if (peer.asked != 0) peer.round_trip.reset();
    peer.asked = rounds_;
    peer.asked_at = box_.now();
    box_.send({to}, wire::KIND_PACE, message);
  }
}

void SiteEchoes::on_answer(ServerId from, const wire::EchoAnswer& answer) {
  const auto found = peers_.find(from);
  if (found == peers_.end() || answer.id() == 0 || answer.id() != found->second.asked) return;
  Peer& peer = found->second;
  peer.asked = 0;
  peer.round_trip = box_.now() - peer.asked_at;
  peer.beat = std::min(Duration(answer.beat_us()), kLongestBeat);
}

// The time of a quorum lies between those of two correct servers.
std::optional<Duration> SiteEchoes::with_site(SiteId site, Steps steps) const {
  if (site == epoch_.self.site) return steps.beats * beats_.length_with_signing();
  std::vector<Duration> times;
  for (const auto& [id, peer] : peers_) {
    if (id.site != site || !peer.round_trip) continue;
    const Duration beat = std::max(peer.beat, beats_.length_with_signing());
    times.push_back(steps.round_trips * *peer.round_trip + steps.beats * beat);
  }
  return nth_shortest(std::move(times), epoch_.cluster.sites[site].quorums().quorum());
}

std::optional<Duration> SiteEchoes::with_quorum(Steps steps) const {
  std::vector<Duration> times;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (const auto time = with_site(site, steps)) times.push_back(*time);
  }
  return nth_shortest(std::move(times), epoch_.cluster.quorums().quorum());
}

}  // namespace steward::ordering
