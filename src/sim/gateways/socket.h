// A simulated TCP connection between a user and a gateway. Bytes arrive in order, late and in
// pieces. As with a real socket, the gateway cannot tell a closed connection from a half-closed one
// until a write brings a reset back. Make it with make_shared.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "gateway/connection/stream.h"
#include "gateway/host.h"
#include "sim/event_queue.h"

namespace steward::sim {

class Socket : public std::enable_shared_from_this<Socket> {
 public:
  struct Path {
    Duration delay{0};
    std::size_t buffer_bytes = 0;
  };
  struct Listener {
    std::function<void(BytesView)> on_bytes;
    std::function<void()> on_end;
    // This one is for checks. It gets what the gateway writes, even if that will never arrive.
    std::function<void(BytesView)> on_written;
  };

  Socket(EventQueue& events, gateway::Host& host, Path path, Listener listener)
      : events_(events), host_(host), path_(path), listener_(std::move(listener)) {}

  std::unique_ptr<gateway::Stream> gateway_end();

  // The user calls these, and hears nothing more after close() or reset().
  void send(BytesView bytes);
  void stop_sending();
  void stop_reading_for(Duration pause);
  void close();
  void reset();

  bool has_user() const { return has_user_; }
  // Whether the gateway's end is open, and all bytes of both sides have been read.
  bool is_drained() const;
  bool is_closed_by_gateway() const { return is_closed_; }
  // A gateway keeps a reply while it waits for room, or finds out whether the user still reads.
  bool may_delay_reply() const { return !is_closed_ && (on_room_ || has_hung_up_ || is_reset_); }

 private:
  class GatewayEnd;

  void to_gateway(std::function<void()> arrival);
  void to_user(std::function<void()> arrival);
  void deliver(const Bytes& bytes);
  void wake_gateway();

  EventQueue& events_;
  gateway::Host& host_;
  const Path path_;
  const Listener listener_;
  bool has_user_ = true;
  Duration reads_again_at_{0};
  Duration last_arrival_{0};

  // The gateway's machine knows the rest.
  Bytes input_;
  std::size_t unacknowledged_ = 0;
  bool has_hung_up_ = false;
  bool is_reset_ = false;
  bool is_closed_ = false;
  gateway::Stream::Handler on_input_;
  gateway::Stream::Handler on_room_;
};

}  // namespace steward::sim
