// Which connection's request leaves for the cluster, and when. What is under way is bounded in
// requests, commands and bytes, those of expected answers too; the rest waits, for as long as the
// cluster answers anybody. Light and heavy requests each have room of their own, and so have reads,
// which go on where nothing can be ordered. Within one room connections get equal shares of cost
// (fair queueing). A connection has one request at a time. Heavy requests pause after they have
// slowed light ones down (common/throttle.h).
//
// Reads no clock: times are since any fixed instant. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "common/throttle.h"
#include "service/exchange/load.h"

namespace steward::gateway {

class Scheduler {
 public:
  using Id = std::uint64_t;  // of a connection

  static constexpr std::size_t kMaxRequests = 1000;  // in all: fewer than client::Client takes
  // In each room. A request that is larger travels alone.
  static constexpr std::size_t kMaxBytes = 3 << 20;  // less than a server holds for one key
  static constexpr std::size_t kMaxCommands = 32'768;
  static constexpr Duration kLongestPause = 4s;

  // Servers hold so many times kMaxBytes (wire/windows.h), but no more results for that.
  void set_window_scale(std::size_t scale) { max_bytes_ = scale * kMaxBytes; }

  // A request that `outlasts_outage` stays in the queue when failed() gives up on the others.
  void add(Id id, bool update, const kv::Load& load, Duration now, bool outlasts_outage = false);
  // Whose request leaves now. After any other call it is asked until there is none, with one time.
  std::optional<Id> next(Duration now);
  // When next() is to be asked although nothing has happened.
  std::optional<Duration> wake_at(Duration now) const;

  // Of one that has just left. Bulky: heavy, and too much to share a pack.
  enum class Weight { kLight, kHeavy, kBulky };
  Weight weight(Id id) const;

  // One of them ends each request that has left.
  void answered(Id id, std::size_t bytes, Duration now);
  void refused(Id id, Duration now);  // The cluster answers, and the request may be added again.
  // If the cluster is down: who has waited in vain, and waits no more.
  std::vector<Id> failed(Id id, Duration now);

  // The connection is gone, or its request is not to leave any more.
  void forget(Id id);

  // How many values one request of the connection had better ask for.
  std::size_t values_at_once(Id id) const;
  // Whether the servers count as down, because a query has long been under way and they have
  // answered none meanwhile.
  bool are_queries_stalled(Duration now) const;
  std::size_t waiting() const;
  std::size_t under_way() const { return flights_.size(); }

 private:
  using Queue = std::multimap<std::uint64_t, Id>;  // by the virtual time at which each is due
  struct Room {
    bool heavy = false;
    bool update = false;
    Queue queue = {};
    std::uint64_t clock = 0;
    std::size_t requests = 0;  // under way
    std::size_t bytes = 0;
    std::size_t commands = 0;
    std::size_t reserved = 0;
  };
  struct User {
    std::optional<std::size_t> value_bytes;  // of what it has read lately
    std::size_t used = 0;                    // the cost of its last requests
    Duration heavy_at = kLongAgo;            // when its last heavy request was answered
    kv::Load load;
    bool outlasts_outage = false;
    Room* waits_in = nullptr;
    Queue::iterator place;
  };
  struct Flight {
    Room* room;
    kv::Load load;
    std::size_t bytes;  // with its answer
    Duration left;
  };
  // What is expected of the values of connections that have read none yet.
  struct Newcomers {
    std::size_t seen = 0;
    std::size_t feared = 256 << 10;  // shrinks with each answer
    Duration noted = kLongAgo;
  };

  std::size_t expected_bytes(const User& user, std::size_t if_unknown) const;
  bool is_heavy(const User& user) const;
  void enqueue(Id id, User& user, bool update);
  bool fits(const Room& room, std::size_t bytes, const kv::Load& load) const;
  std::optional<Id> next_of(Room& room, Duration now);
  Flight land(Id id, Duration now);

  std::array<Room, 4> rooms_{{{false, false}, {false, true}, {true, false}, {true, true}}};
  std::map<Id, User> users_;
  std::map<Id, Flight> flights_;
  std::array<Duration, 2> progress_{};  // the last answer to a query, to an update
  Newcomers newcomers_;
  std::array<Throttle::Baseline, 2> baselines_;  // of light queries, of light updates
  Duration heavy_ended_ = kLongAgo;
  Throttle throttle_{kLongestPause};
  std::size_t max_bytes_ = kMaxBytes;
};

}  // namespace steward::gateway
