// The client's end of a connection to one server: for gateways and the operator's command.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/bytes.h"
#include "common/result.h"
#include "common/time.h"
#include "net/reply_tag.h"

namespace boost::asio {
class io_context;
}

namespace steward::net {

struct ClientChannelOptions {
  std::string host;
  std::uint16_t port = 0;
  Bytes server_key;  // the only public key that is accepted there
  Bytes seed;        // of the client's own Ed25519 key, 32 bytes
  std::size_t max_queue_bytes = 16 << 20;
  Duration handshake_limit{5'000'000};
  // The key is a server's and the connection is not that server's link, or it is a client's that
  // the other side has refused.
  bool is_guest = false;
  ReplyTag replies = kEveryReply;  // It does not apply to a guest.
};

// On the thread that runs the io_context. They must not destroy the channel.
struct ClientChannelCallbacks {
  std::function<void()> on_up;
  std::function<void(Bytes frame)> on_frame;
  // The connection was lost, or another attempt to make one failed. What was sent may be lost.
  std::function<void(const std::string& reason)> on_down;
};

// Whether this reason of `on_down` says that the server has not accepted the own key.
bool is_refusal(const std::string& reason);
// Whether it says that the server has another cluster version. That server has proven no key.
bool is_other_version(const std::string& reason);

// Connects, and again after every loss, with a pause that grows from 50 ms to 2 s, or is up to
// 10 s if the server has no room (no_room.h). Everything, construction and destruction too, on the
// thread that runs the io_context, or while none does.
class ClientChannel {
 public:
  static Result<std::unique_ptr<ClientChannel>> open(boost::asio::io_context& context,
                                                     ClientChannelOptions options,
                                                     ClientChannelCallbacks callbacks);
  ~ClientChannel();  // no callback afterwards
  ClientChannel(const ClientChannel&) = delete;
  ClientChannel& operator=(const ClientChannel&) = delete;

  // False, and nothing is sent, while not connected, while `max_queue_bytes` wait to leave, and for
  // a frame beyond limits::kMaxFrameBytes.
  bool send(std::shared_ptr<const Bytes> frame);

  bool connected() const;

 private:
  class Impl;
  explicit ClientChannel(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace steward::net
