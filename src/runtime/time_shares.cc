#include "runtime/time_shares.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace steward::runtime {
namespace {

// What a request costs beside the service's work: signatures, copies, disk and network.
constexpr Duration kUpdateCost = 100us;
constexpr std::size_t kUpdateBytesPerUs = 32;
constexpr std::size_t kReadBytesPerUs = 512;

constexpr Duration kHalfLife = 1s;  // of what was used
constexpr double kGreedyTimes = 3;  // as much as the one that is slowed
constexpr Duration kLeastGreed = 10ms;
constexpr Duration kJitter = 1ms;
constexpr Duration kPeriod = 10s;
// Running begins anew after so long without a rest, and lasts for so long at least.
constexpr Duration kLongestRun = 250ms;
constexpr Duration kShortestRun = 20ms;

// Reads of a greedy client take one part in so many of the time while a modest one is there.
constexpr int kReadPart = 4;
constexpr Duration kReadBurst = 5ms;
constexpr Duration kStillThere = 250ms;

}  // namespace

double TimeShares::usage(const Client& client, Time now) {
  return client.used * std::exp2(-std::chrono::duration<double>(now - client.served) / kHalfLife);
}

bool TimeShares::yields(const Client& greedy, const Client& modest, Time now) {
  return usage(greedy, now) > kGreedyTimes * usage(modest, now) + kLeastGreed.count();
}

TimeShares::Client& TimeShares::charge(const Bytes& client, Duration cost, Time now) {
  Client& one = clients_[client];
  one.used = usage(one, now) + static_cast<double>(cost.count());
  one.served = now;
  return one;
}

void TimeShares::executed(const Bytes& client, std::size_t bytes, Duration work, Time now) {
  charge(client, kUpdateCost + Duration(bytes / kUpdateBytesPerUs) + work, now);
  if (resting_.contains(client)) ran_until_ = now;
}

TimeShares::Time TimeShares::read(const Bytes& client, std::size_t bytes, Duration work, Time now) {
  const Duration cost = Duration(bytes / kReadBytesPerUs) + work;
  Client& one = charge(client, cost, now);
  one.next_read = std::max(one.next_read, now - work - kReadBurst) + kReadPart * cost;
  if (one.next_read <= now) return now;
  const bool in_the_way = std::ranges::any_of(clients_, [&](const auto& entry) {
    return now - work - entry.second.served < kStillThere && yields(one, entry.second, now);
  });
  one.next_read = in_the_way ? std::min(one.next_read, now + longest_rest_) : now;
  if (in_the_way) resting_readers_.insert(client);
  return one.next_read;
}

void TimeShares::asked(const site::UpdateKey& key, Time now) {
  Client& one = clients_[key.client];
  if (one.timed && now - one.asked < kPeriod) return;
  one.timed = key;
  one.asked = now;
}

// The first of each period counts as slow: the rest that follows shows how fast it can be.
bool TimeShares::was_slow(Client& client, Time now) {
  const Clock::duration waited = now - client.asked;
  if (now - client.period >= kPeriod) {
    client.period = now;
    client.best_before = std::exchange(client.best, waited);
    return true;
  }
  client.best = std::min(client.best, waited);
  return waited > 2 * std::min(client.best, client.best_before) + kJitter;
}

void TimeShares::answered(const site::UpdateKey& key, Time now) {
  Client& one = clients_[key.client];
  if (!one.timed || one.timed->session != key.session) return;
  // Of a later one: what was timed had been answered before it came here.
  if (std::exchange(one.timed, std::nullopt) != key) return;
  if (!was_slow(one, now) || !resting(now).empty() || now - running_since_ < kShortestRun) return;
  for (const auto& [name, other] : clients_) {
    if (yields(other, one, now)) resting_.insert(name);
  }
  if (resting_.empty()) return;
  ++rests_;
  // Who asks seldom is not waited for long.
  if (one.asked - running_since_ > kLongestRun) running_since_ = one.asked;
  resting_since_ = ran_until_ = now;
}

TimeShares::Time TimeShares::rest_ends() const {
  const Clock::duration earned = (ran_until_ - running_since_) * 3 / 2;
  // On a slow link what was under way may itself take as long as a rest.
  return std::min(
      {ran_until_ + earned, ran_until_ + longest_rest_, resting_since_ + 2 * longest_rest_});
}

const std::set<Bytes>& TimeShares::resting_readers(Time now) {
  std::erase_if(resting_readers_,
                [&](const Bytes& client) { return clients_.at(client).next_read <= now; });
  return resting_readers_;
}

std::optional<TimeShares::Time> TimeShares::next_change() const {
  std::optional<Time> next = resting_.empty() ? std::nullopt : std::optional(rest_ends());
  for (const Bytes& client : resting_readers_) {
    next = std::min(next.value_or(Time::max()), clients_.at(client).next_read);
  }
  return next;
}

const std::set<Bytes>& TimeShares::resting(Time now) {
  if (!resting_.empty() && now >= rest_ends()) {
    resting_.clear();
    running_since_ = now;
  }
  return resting_;
}

}  // namespace steward::runtime
