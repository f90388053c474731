// The account of what a gateway holds for its clients: who may be read from, and who has to go.
// Each connection has a little room of its own. The rest is shared, and the less of it is left, the
// fewer may take more, those first that began first: so commands are finished, where equal shares
// would fill the memory with halves.
//
// Reads no clock: times are since any fixed instant. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "common/time.h"

namespace steward::gateway {

class Buffers {
 public:
  using Id = std::uint64_t;  // of a connection

  static constexpr std::size_t kOwnBytes = 16 << 10;
  static constexpr std::size_t kSharedBytes = 256 << 20;
  static constexpr Duration kLongestDeadlock = 10s;

  struct Holding {
    std::size_t input = 0;    // commands, until they are answered
    std::size_t replies = 0;  // until they are written, with the input that waits behind them
    bool half_sent = false;   // the rest of a command is waited for
    // If it is the client's move: since when it has sent or read next to nothing.
    std::optional<Duration> stalled = std::nullopt;
    bool stranger = false;       // it has yet to say its password
    bool busy = false;           // it sends faster than its turns come
    std::size_t read_ahead = 0;  // that part of `replies`
    bool is_cramped = false;     // It reads no replies, and its input finds no more room.
  };

  void note(Id id, const Holding& holding);
  // It is gone; or was answered, and takes the last place with what is noted next.
  void forget(Id id);

  // How many bytes may be read now. `has_commands`: whole ones, with which it can go on.
  std::size_t may_read(Id id, bool has_commands) const;
  // It has no whole command and may read nothing: next_to_read() will name it.
  void wait(Id id);
  std::optional<Id> next_to_read();

  // Who has to go at once, since more is held than may be.
  std::optional<Id> one_too_many() const;
  // Who has to go for keeping shared room without using it: soon if others wait for it.
  std::vector<Id> overdue(Duration now);

  // Who has to go because a pipeline can be neither read nor answered. Of the authenticated clients
  // it names those with the longest stalled pipelines, and half as many as lack room. Their room
  // may be enough for the rest, and the halving ends any deadlock in a few rounds.
  std::vector<Id> deadlocked(Duration now) const;

  std::size_t shared_bytes() const { return total_; }
  // A connection reads no further ahead than this, so it leaves as much to the others as it takes.
  std::size_t free_bytes() const { return total_ < kSharedBytes ? kSharedBytes - total_ : 0; }

 private:
  struct Holder {
    Holding holding;  // beyond its own room
    std::uint64_t place = 0;
    std::optional<Duration> in_the_way;  // since when it is among the first, and others wait
  };

  bool among_first(std::size_t count, std::uint64_t place) const;
  void add_largest_waiting(std::vector<Id>& going) const;

  std::map<Id, Holder> holders_;
  std::map<std::uint64_t, Id> line_;       // the holders, by place
  std::map<std::uint64_t, Id> waiting_;    // some of them
  std::map<std::uint64_t, Id> strangers_;  // likewise
  Duration first_overdue_{};               // of a run of them, while others waited
  Duration last_overdue_ = -3600s;
  std::uint64_t next_place_ = 0;
  std::size_t input_ = 0;
  std::size_t total_ = 0;
};

}  // namespace steward::gateway
