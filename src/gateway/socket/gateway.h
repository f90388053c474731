// The gateway's listener: accepts Redis clients and carries bytes between their sockets, their
// Connections and the backend. Runs on the one thread of its io_context.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "client/connect/backend.h"
#include "common/result.h"
#include "common/samples.h"
#include "common/time.h"
#include "gateway/reads.h"
#include "gateway/socket/access.h"

namespace boost::asio {
class io_context;
}

namespace steward::gateway {

struct GatewayOptions {
  std::string host = "127.0.0.1";
  std::uint16_t port = 0;  // 0: any free one
  Reads reads = Reads::kLinearizable;
  bool accountability = false;               // unless the backend knows
  bool unnamed_apart = false;                // as in Users
  std::uint32_t max_connections = 10'000;    // fewer, if the system does not allow so many
  std::size_t max_handshakes = 1000;         // of TLS, under way; the oldest gives way
  AccessFiles access;                        // who may use it
  bool may_be_open = false;                  // whether anybody may, from other machines
  std::size_t servers = 0;                   // to which the backend connects
  std::size_t window_scale = 1;              // as wire::window_scale says of the cluster
  std::size_t max_queued_bytes = 256 << 20;  // of the messages for all subscribers
  bool any_database = false;                 // SELECT takes every number for database 0.
  // Subscribers are disconnected when the cluster has not confirmed them for so long, unless it is
  // 0.
  Duration subscriber_timeout{0};
  Duration request_deadline = connect::kRequestDeadline;  // It should equal the backend's.
  // A write is signed only for so long after it may have arrived, unless this is 0.
  Duration write_timeout{0};
  // Whether the backend is connected to enough servers to get an answer.
  std::function<bool()> reaches_cluster = [] { return true; };
  // While it holds, commands that need the cluster fail at once, and name the remedy.
  std::function<bool()> awaits_founding = [] { return false; };
};

class Gateway {
 public:
  // The backend needs room for so many more requests than usual, because pops outlast their
  // deadline.
  static constexpr std::size_t kExtraRequests = 1024;

  // Binds and begins to accept. Says in the log when anybody may come from other machines, or, if
  // it may not be open, is kBadInput. `context` and `backend` outlive the gateway; calls of the
  // backend that are under way when the gateway ends may still complete, to no effect.
  static Result<std::unique_ptr<Gateway>> listen(boost::asio::io_context& context,
                                                 const GatewayOptions& options,
                                                 connect::Backend& backend);
  // It closes every connection; on the context's thread, or when that has stopped.
  virtual ~Gateway() = default;

  virtual std::uint16_t port() const = 0;
  virtual std::string addresses() const = 0;  // on which it listens, for the log
  virtual Reads reads() const = 0;
  virtual void measure(metrics::Samples& samples) const = 0;

  // Refuses pops, and serves everything else until workers have had time to record their jobs. Then
  // it takes no more clients or commands, answers those that it has sent on, and refuses those that
  // it has only read unless they may record a job. It calls `done` when every connection is closed:
  // after `patience` at the latest. Once, on the context's thread.
  virtual void stop(Duration patience, std::function<void()> done) = 0;
};

}  // namespace steward::gateway
