// Sends single questions to servers. It connects when there is one, and closes the connection when
// there has been none for a while. A question may be lost, so the caller repeats it. Everything,
// construction and destruction too, happens on the thread that runs the io_context, or while none
// does.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "common/bytes.h"
#include "common/result.h"
#include "steward/cluster_config.h"
#include "wire/limits.h"

namespace boost::asio {
class io_context;
}

namespace steward::net {

class Asker {
 public:
  struct Options {
    Bytes seed;  // of the own Ed25519 key
    // The key is a server's. It then gets at most one frame for each question.
    bool is_guest = false;
    std::function<void(const Bytes& server, Bytes frame)> on_frame;
    // These two are optional, and `on_up` reports only connections that are kept.
    std::function<void(const Bytes& server, const std::string& reason)> on_failure = {};
    std::function<void(const Bytes& server)> on_up = {};
    std::size_t max_queue_bytes = limits::kMaxFrameBytes;  // It applies to each connection.
  };

  Asker(boost::asio::io_context& context, Options options);
  ~Asker();  // no callback afterwards
  Asker(const Asker&) = delete;
  Asker& operator=(const Asker&) = delete;

  // `server` is the only public key that is accepted at that address.
  void ask(const Bytes& server, const ServerConfig& address, Bytes frame);
  // The connection to this server is opened now, stays open while idle, and is restored after each
  // failure with a growing pause. Questions are dropped while it is down.
  Status keep(const Bytes& server, const ServerConfig& address);

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace steward::net
