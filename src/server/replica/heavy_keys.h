// Finds the client keys whose updates a leader holds back for a while, because they slow a light
// key down (docs/protocols/clients.md#admission-control). The host environment shows it each step
// of its server.
//
// Reads no clock: times are since any fixed instant. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "common/throttle.h"
#include "server/replica/server.h"

namespace steward::replica {

class HeavyKeys {
 public:
  explicit HeavyKeys(const ClusterConfig& config);

  void before_step(const Input& input, Duration now);
  void after_step(const step::Output& output, Duration now);

  // Returns the server's next input if either of its sets has changed. The caller asks after
  // each step, and again at `pause_ends()`.
  std::optional<Resting> take_change(Duration now);
  Duration pause_ends() const { return throttle_.until(); }
  std::uint64_t pauses() const { return pauses_; }

 private:
  // One update of each session is timed, so one that is never executed hides no other session.
  struct Session {
    std::uint64_t timestamp = 0;  // of the timed update, or else of the last executed one
    std::optional<Duration> asked = {};
  };
  // Keys are never forgotten, because only those of the key directory pass the verifier.
  struct Key {
    std::map<std::uint64_t, Session> sessions;
    Duration heavy_at = kLongAgo;
    Duration light_at = kLongAgo;  // One of its updates was last executed then while it was light.
    Throttle::Baseline baseline;
  };

  void asked(const verify::CheckedUpdate& update, Duration now);
  void find_liable(Duration now);
  void executed(const site::UpdateKey& update, Duration now);

  const Duration longest_pause_;
  Throttle throttle_;
  std::map<Bytes, Key> keys_;
  std::set<Bytes> throttled_;
  std::set<Bytes> liable_;
  Resting told_;
  std::uint64_t pauses_ = 0;
};

}  // namespace steward::replica
