#include "server/state/agreed_clock.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>

#include "common/probe.h"
#include "wire/state.pb.h"

namespace steward::state {
namespace {

// One wrong clock must not matter, even where no server is expected to lie.
constexpr std::size_t kLeastClocks = 2;
// The readings of the servers that tick are up to a second, and their skew, ahead of agreed time.
// This is part of Feature::kKeyHistory.
constexpr UnixMs kLeadOfReadingMs = 2000;
// A tick settles the one before it.
constexpr UnixMs kUsualUnsettledMs = 2500;

// The latest time that so many of these have reached, or all of them if they are fewer.
UnixMs reached_by(std::size_t count, std::vector<UnixMs> times) {
  std::ranges::sort(times, std::greater());
  return times.empty() ? 0 : times[std::min(count, times.size()) - 1];
}

// Returns as few of `servers` as suffice to advance the time, which all of them together can.
std::set<Bytes> fewest_of(const std::set<Bytes>& servers, const ClockQuorums& quorums) {
  std::set<Bytes> kept;
  std::uint32_t sites = 0;
  for (const ClockQuorums::Site& site : quorums.sites) {
    std::vector<Bytes> own = site.servers;
    std::erase_if(own, [&servers](const Bytes& key) { return !servers.contains(key); });
    if (own.size() < site.needed) continue;
    kept.insert_range(own | std::views::take(site.needed));
    if (++sites == quorums.sites_needed) break;
  }
  for (const Bytes& key : servers) {
    if (kept.size() < kLeastClocks) kept.insert(key);
  }
  return kept;
}

}  // namespace

ClockQuorums ClockQuorums::of(const ClusterConfig& config, const crypto::KeyDirectory& keys) {
  ClockQuorums quorums;
  quorums.sites_needed = config.quorums().one_correct();
  for (SiteId id = 0; id < config.sites.size(); ++id) {
    const SiteConfig& site = config.sites[id];
    Site& clocks = quorums.sites.emplace_back();
    clocks.needed = site.holders().one_correct();
    for (ServerIndex server = site.first_holder(); server < site.members(); ++server) {
      clocks.servers.push_back(keys.sites[id].member(server));
    }
  }
  return quorums;
}

UnixMs AgreedClock::reached_by_quorum(UnixMs Reading::*time) const {
  std::vector<UnixMs> of_all;
  std::vector<UnixMs> of_sites;
  for (const ClockQuorums::Site& site : quorums_.sites) {
    std::vector<UnixMs> times;
    for (const Bytes& key : site.servers) {
      const auto found = readings_.find(key);
      times.push_back(found == readings_.end() ? 0 : found->second.*time);
    }
    of_all.append_range(times);
    of_sites.push_back(reached_by(site.needed, std::move(times)));
  }
  return std::min(reached_by(quorums_.sites_needed, std::move(of_sites)),
                  reached_by(kLeastClocks, std::move(of_all)));
}

void AgreedClock::report(const Bytes& server, UnixMs clock, UnixMs stamp) {
  Reading& own = readings_[server];
  own.clock = clock;
  // Each reading of a fast clock would otherwise be replaced before it counts.
  if (stamp > 0 && (own.waiting_clock == 0 || clock < own.waiting_clock)) {
    own.waiting_clock = clock;
    own.waiting_stamp = std::min(stamp, now_);
  }
  ++reports_;
  has_changed_ = true;
  // Servers of earlier epochs are forgotten.
  std::erase_if(readings_, [this](const auto& one) {
    const auto lists = [&one](const auto& site) {
      return std::ranges::contains(site.servers, one.first);
    };
    return one.second.clock == 0 || std::ranges::none_of(quorums_.sites, lists);
  });
  advance();
  settle();
}

// Only one server of the quorum may be correct, and the others can hold agreed time back.
void AgreedClock::settle() {
  for (auto& [server, reading] : readings_) {
    if (reading.waiting_clock > now_ + kLeadOfReadingMs) {
      probe<"reading is too far ahead to settle the time">();
      continue;
    }
    reading.stamp = std::max(reading.stamp, std::exchange(reading.waiting_stamp, 0));
    reading.waiting_clock = 0;
  }
  settled_ = std::max(settled_, reached_by_quorum(&Reading::stamp));
}

void AgreedClock::advance() {
  const UnixMs reached = reached_by_quorum(&Reading::clock);
  if (reached <= now_) return;
  probe<"agreed time advances">();
  now_ = reached;
  setters_.clear();
  for (const auto& [key, reading] : readings_) {
    if (reading.clock >= now_) setters_.insert(key);
  }
  if (!ticks_) return;
  if (first_tick_ == 0) first_tick_ = now_;
  // Each of them costs an update in every second, and a spare one would remain for ever.
  std::set<Bytes> fewest = fewest_of(setters_, quorums_);
  if (fewest.size() < setters_.size()) probe<"spare server is relieved of the tick">();
  setters_ = std::move(fewest);
}

// The readings may be hours old, and none of them must become the first tick.
void AgreedClock::start_ticking() {
  if (std::exchange(ticks_, true)) return;
  for (auto& [server, reading] : readings_) reading.clock = std::min(reading.clock, now_);
  has_changed_ = true;
}

bool AgreedClock::needs_stamp_of(const Bytes& server) const {
  const auto found = readings_.find(server);
  return now_ > settled_ + kUsualUnsettledMs &&
         (found == readings_.end() ||
          (found->second.stamp <= settled_ && found->second.waiting_clock == 0));
}

UnixMs AgreedClock::reading_of(const Bytes& server) const {
  const auto found = readings_.find(server);
  return found == readings_.end() ? 0 : found->second.clock;
}

PageChanges AgreedClock::collect() {
  if (!std::exchange(has_changed_, false)) return {};
  wire::ClockPage page;
  page.set_now_ms(now_);
  page.set_reports(reports_);
  page.set_ticks(ticks_);
  page.set_first_tick_ms(first_tick_);
  page.set_settled_ms(settled_);
  for (const auto& [server, last] : readings_) {
    wire::ClockReading& reading = *page.add_readings();
    reading.set_server(server);
    reading.set_clock_ms(last.clock);
    reading.set_stamp_ms(last.stamp);
    reading.set_waiting_clock_ms(last.waiting_clock);
    reading.set_waiting_stamp_ms(last.waiting_stamp);
    reading.set_is_relied_on(setters_.contains(server));
  }
  return {{0, page.SerializeAsString()}};
}

bool AgreedClock::load(const std::map<PageKey, Bytes>& pages) {
  wire::ClockPage page;
  if (!pages.empty() && !page.ParseFromString(pages.begin()->second)) return false;
  has_changed_ = false;
  now_ = page.now_ms();
  settled_ = page.settled_ms();
  readings_.clear();
  setters_.clear();
  reports_ = page.reports();
  ticks_ = page.ticks();
  first_tick_ = page.first_tick_ms();
  for (const wire::ClockReading& one : page.readings()) {
    readings_[one.server()] = {one.clock_ms(), one.stamp_ms(), one.waiting_clock_ms(),
                               one.waiting_stamp_ms()};
    if (one.is_relied_on()) setters_.insert(one.server());
  }
  return true;
}

}  // namespace steward::state
