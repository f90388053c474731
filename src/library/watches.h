// The watches of one Client, which share a follower of the message log where they can
// (docs/protocols/messages.md#watches).
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "gateway/socket/asio_host.h"
#include "gateway/subscriptions/log_follower.h"
#include "service/exchange/provenance.h"
#include "steward/client.h"

namespace steward {

// What a Watch shares with the client's thread. Either may outlive the other. Thread-safe.
class WatchState {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // The first cancel() calls `on_cancel`, on its own thread.
  WatchState(Watch::Callback callback, std::function<void()> on_cancel);

  // These do nothing after cancel().
  void deliver(Result<KeyChange> change);
  void advance_to(std::uint64_t position, TimePoint confirmed_at);  // Neither goes back.

  void cancel();
  std::uint64_t position() const { return position_; }
  TimePoint confirmed_at() const { return confirmed_at_; }

 private:
  std::recursive_mutex mutex_;  // It is held during a callback, which may call cancel().
  std::shared_ptr<const Watch::Callback> callback_;  // It is null after cancel().
  const std::function<void()> on_cancel_;
  std::atomic<std::uint64_t> position_ = 0;
  std::atomic<TimePoint> confirmed_at_ = TimePoint();
};

// Only the client's thread uses it.
class Watches {
 public:
  using Registered = Client::Done<std::shared_ptr<WatchState>>;

  // All four outlive it.
  Watches(gateway::AsioHost& host, connect::Backend& backend, Sequence& seen,
          audit::Provenance& provenance)
      : host_(host), backend_(backend), seen_(seen), provenance_(provenance) {}

  void add(Bytes prefix, Watch::Callback callback, std::optional<std::uint64_t> from,
           Registered registered);
  // Afterwards no handle uses this object or the host.
  void cancel_all();

 private:
  using Notice = gateway::LogFollower::Notice;
  using Handle = gateway::LogFollower::Handle;
  using Id = std::uint64_t;

  // While a watch has a follower of its own, it ignores the messages of the shared one.
  struct Entry {
    std::shared_ptr<WatchState> state;
    kv::Topic topic;
    Registered registered;  // It is empty once it has been called.
    std::shared_ptr<gateway::LogFollower> own;
    Handle shared_handle = 0;
    std::optional<std::uint64_t> shared_from;  // its first position at the shared follower
    WatchState::TimePoint last_attempt;        // to join the shared follower
  };

  void remove(Id id);
  void join_shared(Entry& entry);
  void move_if_caught_up(Entry& entry);
  void on_own_notices(Id id, const std::vector<Notice>& notices);
  void on_shared_notices(const std::vector<Notice>& notices);
  void take_shared(Entry& entry, const Notice& notice);
  void take(Entry& entry, const Notice& notice, const gateway::LogFollower& follower);
  void take_change(WatchState& state, const Notice& notice);

  gateway::AsioHost& host_;
  connect::Backend& backend_;
  Sequence& seen_;
  audit::Provenance& provenance_;
  std::map<Id, Entry> entries_;
  Id last_id_ = 0;
  std::shared_ptr<gateway::LogFollower> shared_;
  std::map<Handle, Entry*> members_;  // of the shared follower
};

}  // namespace steward
