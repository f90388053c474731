// ClientWait follows one connection's wait for the cluster, and says whether its client has given
// up (docs/protocols/windows.md#clients-that-give-up). Times count from any fixed instant. It is
// not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>

#include "common/time.h"
#include "gateway/connection/stream.h"

namespace steward::gateway {

class ClientWait {
 public:
  // A client that shuts down its sending side sooner, as netcat does, still wants its replies.
  static constexpr Duration kLongWait = 1s;

  // `stream` outlives it.
  explicit ClientWait(Stream& stream) : stream_(stream) {}

  // The wait goes on if the request is refused and asked again.
  void begin(Duration now) { since_ = since_.value_or(now); }
  void end(Duration now) {
    if (lasted(now) >= kLongWait) {
      has_given_up_ = has_given_up(now);
      if (queued_bytes_ == 0) unread_since_ = since_;
      if (!queued_since_) queued_since_ = unread_since_ = since_;
      queued_bytes_ = stream_.unread();
    }
    since_.reset();
    has_looked_ = is_watched_ = false;
  }
  Duration lasted(Duration now) const { return now - since_.value_or(now); }

  // Commands that have queued up behind a long wait may be as old as that.
  Duration age_of_commands(Duration now) const {
    return queued_since_ ? now - *queued_since_ : lasted(now);
  }
  void on_read(std::size_t bytes) { queued_bytes_ -= std::min(queued_bytes_, bytes); }
  // All commands that were read are answered.
  void on_idle(Duration now) {
    end(now);
    if (!queued_since_) return;
    const bool are_some_unread = queued_bytes_ > 0 && stream_.unread() > 0;
    queued_since_ = are_some_unread ? unread_since_ : std::nullopt;
  }

  // Call it every second. It returns true once in a wait, if the client may still hang up in it, or
  // may have done so while the gateway was frozen.
  bool begin_to_watch(bool after_freeze) {
    if (!since_ || has_looked_) return false;
    has_looked_ = true;
    return is_watched_ = after_freeze || !stream_.has_hung_up();
  }
  bool is_watched() const { return is_watched_; }

  // Once that is so, it stays so for the client's later commands.
  bool has_given_up(Duration now) const {
    return has_given_up_ || (lasted(now) >= kLongWait && stream_.has_hung_up());
  }

 private:
  Stream& stream_;
  std::optional<Duration> since_;
  std::optional<Duration> queued_since_;
  std::size_t queued_bytes_ = 0;          // So many of those commands are still in the socket.
  std::optional<Duration> unread_since_;  // None of these bytes is older.
  bool has_looked_ = false;
  bool is_watched_ = false;
  bool has_given_up_ = false;
};

}  // namespace steward::gateway
