#include "server/ordering/pace/site_echoes.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>
#include <vector>

#include "wire/bulk.h"
#include "wire/limits.h"

namespace steward::ordering {
namespace {

// The turns of a small site come faster than the answers of a distant one.
constexpr Duration kEchoIsAwaitedFor = 1s;
constexpr Duration kEchoIsLateAfter = 200ms;
constexpr Duration kFindingsLast = 5s;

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

void SiteEchoes::keep_fresh() {
  if (timer_.is_running()) return;
  timer_.start(wide_question_period(epoch_.cluster));
  asked_at_ = box_.now();
  ++rounds_;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    const auto turn = (epoch_.self.server + rounds_) % epoch_.servers_of(site);
    if (site != epoch_.self.site) ask({site, static_cast<ServerIndex>(turn)});
  }
}

// A server counts as down if its turn comes when its answer is no longer awaited.
void SiteEchoes::ask(ServerId to) {
  Peer& peer = peers_[to];
  if (peer.asked != 0 && box_.now() - peer.asked_at < kEchoIsAwaitedFor) return;
  if (peer.asked != 0) peer.round_trip.reset();
  peer.asked = rounds_;
  peer.asked_at = box_.now();
  if (peer.reach == Reach::kAnswers) {
    peer.reach = Reach::kAsked;
    peer.unanswered_since = box_.now();
  }
  box_.send({to}, wire::KIND_PACE, beats_.make_echo(rounds_));
}

void SiteEchoes::watch(bool is_busy) {
  is_watching_ = true;
  if (is_busy) keep_fresh();
  if (std::exchange(awaits_answers_, false)) timer_.start(wide_question_period(epoch_.cluster));
}

void SiteEchoes::on_timer() {
  timer_.on_fired();
  if (!is_watching_) return;
  std::set<SiteId> doubted;
  for (auto& [server, peer] : peers_) {
    if (peer.reach == Reach::kAnswers || peer.reach == Reach::kSilent) continue;
    awaits_answers_ = true;
    const Duration overdue = box_.now() - peer.unanswered_since - 2 * peer.last_round_trip;
    if (overdue < kEchoIsLateAfter) continue;
    if (std::exchange(peer.reach, Reach::kLate) == Reach::kAsked) doubted.insert(server.site);
    if (overdue < kEchoIsAwaitedFor) continue;
    peer.reach = Reach::kSilent;
    count_silent_servers(server.site);
  }
  for (const SiteId site : doubted) sweep(site);
}

// The turns of a large site would take long to show that all of it is silent. Sweeps at most double
// the number of echoes.
void SiteEchoes::sweep(SiteId site) {
  std::uint64_t& next = sites_[site].next_sweep;
  if (rounds_ < next) return;
  next = rounds_ + epoch_.servers_of(site);
  for (ServerIndex server = 0; server < epoch_.servers_of(site); ++server) {
    if (peers_[{site, server}].asked == 0) ask({site, server});
  }
}

void SiteEchoes::count_silent_servers(SiteId site) {
  static_assert(limits::kMaxSites <= 32);
  std::uint32_t answering = 0;
  for (ServerIndex server = 0; server < epoch_.servers_of(site); ++server) {
    if (!is_silent({site, server})) ++answering;
  }
  silent_sites_ &= ~(1U << site);
  if (answering < epoch_.cluster.sites[site].quorums().one_correct()) silent_sites_ |= 1U << site;
}

bool SiteEchoes::is_silent(ServerId server) const {
  const auto found = peers_.find(server);
  return found != peers_.end() && found->second.reach == Reach::kSilent;
}

bool SiteEchoes::is_fresh() const {
  return box_.now() - asked_at_ < wide_question_period(epoch_.cluster) + kFindingsLast;
}

Duration SiteEchoes::heard_at(SiteId site) const {
  const auto found = sites_.find(site);
  return found == sites_.end() ? Duration(0) : found->second.heard_at;
}

void SiteEchoes::on_answer(ServerId from, const wire::EchoAnswer& answer) {
  const auto found = peers_.find(from);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  if (std::exchange(peer.reach, Reach::kAnswers) == Reach::kSilent) count_silent_servers(from.site);
  if (answer.id() == 0 || answer.id() != peer.asked) return;
  peer.asked = 0;
  peer.round_trip = box_.now() - peer.asked_at;
  peer.last_round_trip = std::min(box_.now() - peer.asked_at, kEchoIsAwaitedFor);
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

std::optional<Duration> SiteEchoes::beat_of(SiteId site) const {
  std::vector<Duration> beats;
  for (const auto& [id, peer] : peers_) {
    const bool answers = peer.round_trip && peer.reach != Reach::kSilent;
    if (id.site == site && answers) beats.push_back(peer.beat);
  }
  return nth_shortest(std::move(beats), epoch_.cluster.sites[site].quorums().quorum());
}

Duration SiteEchoes::longest_round_trip() const {
  Duration longest = 2 * longest_latency(epoch_.cluster);
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    longest = std::max(longest, with_site(site, {1, 0}).value_or(longest));
  }
  return longest;
}

std::optional<Duration> SiteEchoes::with_quorum(Steps steps) const {
  std::vector<Duration> times;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (const auto time = with_site(site, steps)) times.push_back(*time);
  }
  return nth_shortest(std::move(times), epoch_.cluster.quorums().quorum());
}

}  // namespace steward::ordering
