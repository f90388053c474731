// Holds received frames until a server has dealt with them
// (docs/protocols/clients.md#admission-control). It bounds the bytes of each source and the
// unanswered updates of each client key, and it chooses the next frame to work on. A source is a
// client key or a server.
//
// Reads no clock: times are since any fixed instant. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "common/throttle.h"
#include "protocol/site/application.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"

namespace steward::replica {

class Admission {
 public:
  struct Limits {
    std::size_t source_bytes = 12 << 20;  // A source may always have one frame.
    std::size_t total_bytes = 96 << 20;
    // Unanswered updates of one key. Some are never answered, so each counts for `lease` at most.
    std::size_t open_updates = 2048;
    std::size_t open_bytes = 8 << 20;
    int repeats = 2048;  // of one key in each lease
    Duration lease = 2s;
    // Only one task of a lane runs at a time, so that its frames cannot overtake each other.
    bool keeps_order = false;
  };
  static Limits client_limits(const ClusterConfig& config, SiteId site);
  // Further frames of a server are dropped, and come again by retransmission. Its reports carry no
  // numbers, so an older one must not overtake a newer one.
  static Limits server_limits() {
    return {.source_bytes = 32 << 20, .total_bytes = SIZE_MAX, .keeps_order = true};
  }
  static constexpr std::size_t kFrameOverhead = 1 << 10;  // counted in addition to its bytes
  // A peer's vote skips the verifying pool only while at most this many of its bytes wait.
  static constexpr std::size_t kBytesOfFewVotes = 4 << 10;

  // A frame is first verified and then given to the server, and it waits before each stage.
  enum class Stage { kVerify, kStep };
  // The frames of one lane begin to be served in order.
  struct Lane {
    Bytes source;
    bool reads = false;  // all that a client sends except updates and inquiries about them
    auto operator<=>(const Lane&) const = default;
  };
  static Lane lane_of(const Bytes& client, BytesView frame);
  // Returns what to tell a client whose frame was not admitted, if that was an update.
  static std::optional<wire::ClientMessage> notice_for(BytesView frame);
  using Task = std::function<void()>;
  struct Turn {
    Lane lane;
    Task task;
  };

  explicit Admission(const Limits& limits) : limits_(limits) {}

  // Counts a frame until it is released. Refuses it if its source would exceed its own limit, or
  // would hold more bytes than remain free of the total.
  [[nodiscard]] bool admit(const Bytes& source, std::size_t frame_bytes);
  void release(const Bytes& source, std::size_t frame_bytes);
  std::size_t bytes() const { return total_; }
  std::size_t bytes_of(const Bytes& source) { return sources_[source].bytes; }

  void add(Stage stage, const Lane& lane, Task task);
  // Returns a task of the lane that has used the least time, of those that are not paused.
  std::optional<Turn> take(Stage stage, Duration now);
  void finished(Stage stage, const Lane& lane, Duration begun, Duration now);
  struct Backlog {
    std::size_t ready = 0;           // tasks that can be taken now
    std::optional<Duration> resume;  // when the first paused lane with tasks goes on
  };
  Backlog backlog(Stage stage, Duration now) const;

  // An update has been verified. While its key has too many open, the next ones stay unverified.
  void opened(const site::UpdateKey& key, std::size_t bytes, Duration now);
  // The answer ends all copies of the update. `executed` says that one of them was no repeat.
  void answered(const site::UpdateKey& key, bool executed, Duration now);

 private:
  struct OpenUpdate {
    Duration until;
    std::size_t bytes = 0;
  };
  struct Source {
    std::size_t bytes = 0;
    std::multimap<std::pair<std::uint64_t, std::uint64_t>, OpenUpdate> open;  // session, timestamp
    std::size_t open_bytes = 0;
    Duration repeats_paid = kLongAgo;
    Duration executed = kLongAgo;
  };
  struct Queue {
    std::deque<Task> tasks;
    Duration used{0};
    Duration paused_until = kLongAgo;
    bool is_blocked = false;  // by its running task, under Limits::keeps_order
  };
  struct Queues {
    std::map<Lane, Queue> lanes;
    std::deque<std::map<Lane, Queue>::iterator> waiting;  // those with tasks
    Duration level{0};  // what the lane that was served last had used
  };

  Queues& queues(Stage stage) { return stages_.at(static_cast<std::size_t>(stage)); }
  bool is_full(const Source& source) const;
  void pace_updates(const Bytes& client, const Source& source, Duration now);

  const Limits limits_;
  std::size_t total_ = 0;
  // Sources and lanes are never forgotten, because the key directory lists them all.
  std::map<Bytes, Source> sources_;
  std::array<Queues, 2> stages_;  // Destroyed first, so that a task may release its frame.
};

}  // namespace steward::replica
