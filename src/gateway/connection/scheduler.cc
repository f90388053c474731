#include "gateway/connection/scheduler.h"

#include <algorithm>

#include "wire/limits.h"

namespace steward::gateway {
namespace {

constexpr std::size_t kLightBytes = 8 << 10;
constexpr std::size_t kLightCommands = 8;
constexpr std::size_t kBulkyCommands = 64;
constexpr std::size_t kOwnRequests = 32;  // of a room, whatever the others have
constexpr std::size_t kMaxQueries = 256;  // of a room: they do not cross the wide area
constexpr std::size_t kBytesAtOnce = 1 << 20;
constexpr std::size_t kFirstValues = 4;
constexpr Duration kNewcomersAlikeFor = 1s;
constexpr Duration kDownAfter = 10s;

// In bytes that take the servers about as long.
constexpr std::size_t cost_of(std::size_t bytes, std::size_t commands) {
  return 4096 + bytes + 256 * commands;
}

}  // namespace

// The reservation alone would not do, because a query whose result may be short has none. Only the
// connection's earlier answers show whether such a query is light.
std::size_t Scheduler::expected_bytes(const User& user, std::size_t if_unknown) const {
  const std::size_t answer = user.load.values * user.value_bytes.value_or(if_unknown);
  return user.load.bytes + std::clamp(answer, user.load.reserved, limits::kMaxResultBytes);
}

bool Scheduler::is_heavy(const User& user) const {
  return user.load.commands > kLightCommands || expected_bytes(user, newcomers_.seen) > kLightBytes;
}

void Scheduler::add(Id id, bool update, const kv::Load& load, Duration now, bool outlasts_outage) {
  if (now - newcomers_.noted > kNewcomersAlikeFor) newcomers_ = {};
  User& user = users_[id];
  user.load = load;
  user.outlasts_outage = outlasts_outage;
  enqueue(id, user, update);
}

void Scheduler::enqueue(Id id, User& user, bool update) {
  Room& room = rooms_[(is_heavy(user) ? 2U : 0U) + (update ? 1U : 0U)];
  const std::size_t cost = cost_of(expected_bytes(user, newcomers_.seen), user.load.commands);
  user.waits_in = &room;
  user.place = room.queue.emplace(room.clock + std::max(cost, user.used / 2), id);
}

bool Scheduler::fits(const Room& room, std::size_t bytes, const kv::Load& load) const {
  if (room.requests == 0) return true;
  const bool crowded = flights_.size() >= kMaxRequests - (rooms_.size() - 1) * kOwnRequests;
  if (crowded && room.requests >= kOwnRequests) return false;
  if (!room.update && room.requests >= kMaxQueries) return false;
  return room.bytes + bytes <= max_bytes_ && room.reserved + load.reserved <= kMaxBytes &&
         room.commands + load.commands <= kMaxCommands;
}

std::optional<Scheduler::Id> Scheduler::next(Duration now) {
  for (Room& room : rooms_) {
    if (room.heavy && throttle_.until() > now) break;
    if (const auto id = next_of(room, now)) return id;
  }
  return std::nullopt;
}

std::optional<Scheduler::Id> Scheduler::next_of(Room& room, Duration now) {
  while (!room.queue.empty()) {
    const auto [due, id] = *room.queue.begin();
    User& user = users_.at(id);
    if (!room.heavy && is_heavy(user)) {  // by what those that came with it have read
      room.queue.erase(user.place);
      enqueue(id, user, room.update);
      continue;
    }
    const std::size_t bytes = expected_bytes(user, std::max(newcomers_.seen, newcomers_.feared));
    if (!fits(room, bytes, user.load)) break;
    room.queue.erase(user.place);
    user.waits_in = nullptr;
    // As if all that wait were served together. Set to `due`, it would put the next small request
    // behind a whole crowd of large ones.
    const std::size_t share = cost_of(bytes, user.load.commands) / (room.queue.size() + 1) + 1;
    room.clock = std::min(due, room.clock + share);
    ++room.requests;
    room.bytes += bytes;
    room.commands += user.load.commands;
    room.reserved += user.load.reserved;
    flights_.emplace(id, Flight{&room, user.load, bytes, now});
    return id;
  }
  return std::nullopt;
}

std::optional<Duration> Scheduler::wake_at(Duration now) const {
  const Duration until = throttle_.until();
  return until > now && waiting() > 0 ? std::optional(until) : std::nullopt;
}

Scheduler::Weight Scheduler::weight(Id id) const {
  const User& user = users_.at(id);
  if (!is_heavy(user)) return Weight::kLight;
  const bool bulky =
      user.load.commands > kBulkyCommands || expected_bytes(user, newcomers_.seen) > kLightBytes;
  return bulky ? Weight::kBulky : Weight::kHeavy;
}

Scheduler::Flight Scheduler::land(Id id, Duration now) {
  const Flight flight = flights_.at(id);
  flights_.erase(id);
  --flight.room->requests;
  flight.room->bytes -= flight.bytes;
  flight.room->commands -= flight.load.commands;
  flight.room->reserved -= flight.load.reserved;
  if (flight.room->heavy) {
    heavy_ended_ = now;
    throttle_.heavy_ended(now);
  }
  return flight;
}

void Scheduler::answered(Id id, std::size_t bytes, Duration now) {
  const Flight flight = land(id, now);
  progress_[flight.room->update ? 1 : 0] = now;
  const auto found = users_.find(id);
  if (found == users_.end()) return;
  User& user = found->second;
  // Connections that mix light and heavy requests would only pause each other.
  if (flight.room->heavy) user.heavy_at = now;
  const bool is_light = now - user.heavy_at > kLongestPause;
  if (is_light && baselines_[flight.room->update ? 1 : 0].is_slow(flight.left, now)) {
    const auto is_busy = [](const Room& room) { return room.heavy && room.requests > 0; };
    const bool met_heavy = heavy_ended_ > flight.left || std::ranges::any_of(rooms_, is_busy);
    if (met_heavy) throttle_.slowed(flight.left, now);
  }
  user.used = std::max(cost_of(flight.load.bytes + bytes, flight.load.commands), user.used / 4 * 3);
  if (flight.load.values == 0) return;
  std::size_t each = bytes / flight.load.values;
  // A result that is full holds only the first values.
  if (bytes > limits::kMaxResultBytes / 8 * 7) each = std::max(each, limits::kMaxValueBytes);
  if (!user.value_bytes) {
    newcomers_ = {std::max(each, newcomers_.seen / 2), newcomers_.feared / 4, now};
  }
  user.value_bytes = std::max(each, user.value_bytes.value_or(0) / 2);
}

void Scheduler::refused(Id id, Duration now) {
  progress_[land(id, now).room->update ? 1 : 0] = now;
}

std::vector<Scheduler::Id> Scheduler::failed(Id id, Duration now) {
  const Flight flight = land(id, now);
  const bool update = flight.room->update;
  std::vector<Id> in_vain;
  if (now - std::max(flight.left, progress_[update ? 1 : 0]) < kDownAfter) return in_vain;
  for (Room& room : rooms_) {
    if (room.update != update) continue;
    for (auto next = room.queue.begin(); next != room.queue.end();) {
      const auto place = next++;
      User& user = users_.at(place->second);
      if (user.outlasts_outage) continue;
      user.waits_in = nullptr;
      in_vain.push_back(place->second);
      room.queue.erase(place);
    }
  }
  return in_vain;
}

bool Scheduler::are_queries_stalled(Duration now) const {
  return now - progress_[0] >= kDownAfter &&
         std::ranges::any_of(flights_, [now](const auto& entry) {
           return !entry.second.room->update && now - entry.second.left >= kDownAfter;
         });
}

void Scheduler::forget(Id id) {
  const auto found = users_.find(id);
  if (found == users_.end()) return;
  if (Room* room = found->second.waits_in) room->queue.erase(found->second.place);
  users_.erase(found);
}

// kv::Exchange lowers this limit once its reservation expects long values, and neither limit covers
// the other. The reservation does not tell a new connection from one with short values, and sets no
// limit for either. This limit keeps the first pipeline of a connection from taking a whole room,
// and a result of many short values near a megabyte.
std::size_t Scheduler::values_at_once(Id id) const {
  const auto found = users_.find(id);
  if (found == users_.end() || !found->second.value_bytes) return kFirstValues;
  return std::max<std::size_t>(kBytesAtOnce / (*found->second.value_bytes + 1), 1);
}

std::size_t Scheduler::waiting() const {
  std::size_t count = 0;
  for (const Room& room : rooms_) count += room.queue.size();
  return count;
}

}  // namespace steward::gateway
