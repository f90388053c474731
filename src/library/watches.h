// The watches of one Client, each with its own follower of the message log.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "gateway/log_follower.h"
#include "service/audit/provenance.h"
#include "steward/client.h"

namespace steward {

// What a Watch shares with the client's thread. Either may outlive the other. Thread-safe.
class WatchState {
 public:
  // The first cancel() calls `on_cancel`, on its own thread.
  WatchState(Watch::Callback callback, std::function<void()> on_cancel);

  // These do nothing after cancel().
  void deliver(Result<KeyChange> change);
  void advance_to(std::uint64_t position);

  void cancel();
  std::uint64_t position() const { return position_; }

 private:
  std::recursive_mutex mutex_;  // It is held during a callback, which may call cancel().
  std::shared_ptr<const Watch::Callback> callback_;  // It is null after cancel().
  const std::function<void()> on_cancel_;
  std::atomic<std::uint64_t> position_ = 0;
};

// Only the client's thread uses it.
class Watches {
 public:
  using Registered = Client::Done<std::shared_ptr<WatchState>>;

  // All four outlive it.
  Watches(boost::asio::io_context& context, connect::Backend& backend, Sequence& seen,
          audit::Provenance& provenance)
      : context_(context), backend_(backend), seen_(seen), provenance_(provenance) {}

  void add(Bytes prefix, Watch::Callback callback, std::optional<std::uint64_t> from,
           Registered registered);
  // Afterwards no handle uses this object or the context.
  void cancel_all();

 private:
  using Notice = gateway::LogFollower::Notice;
  struct Entry {
    std::shared_ptr<WatchState> state;
    std::shared_ptr<gateway::LogFollower> follower;
    Registered registered;  // It is empty once it has been called.
  };

  void take(Entry& entry, const std::vector<Notice>& notices);
  void take_change(WatchState& state, const Notice& notice);

  boost::asio::io_context& context_;
  connect::Backend& backend_;
  Sequence& seen_;
  audit::Provenance& provenance_;
  std::map<std::uint64_t, Entry> entries_;
  std::uint64_t last_id_ = 0;
};

}  // namespace steward
