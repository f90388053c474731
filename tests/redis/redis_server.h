// A private redis-server for tests that compare with it: on a Unix socket in a directory of its
// own, without persistence, gone with this object.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "common/bytes.h"

namespace steward::test {

// Ends the calling test as skipped if redis-server is not 7.0, the version that the gateway
// follows. `difference` names what Redis 8 answers differently in that test.
void skip_unless_redis_7_0(std::string_view difference);

// Returns Redis' replies with the version and the modules of 7.0 in each reply to HELLO. It changes
// nothing if redis-server is 7.0.
Bytes with_hello_of_7_0(const Bytes& replies);

// A stream socket, blocking, with a limit on every wait.
class RawClient {
 public:
  explicit RawClient(const std::string& unix_path);
  explicit RawClient(std::uint16_t port);  // on 127.0.0.1
  ~RawClient();
  RawClient(const RawClient&) = delete;
  RawClient& operator=(const RawClient&) = delete;

  bool connected() const { return socket_ >= 0; }
  // False when the other side is gone.
  bool send(BytesView bytes);
  void stop_sending() const;
  // Reads at least `size` bytes and until they end with `mark`, or to the end of the stream.
  Bytes receive(std::size_t size, BytesView mark);
  Bytes receive_all();  // to the end of the stream
  // All that arrives until these lines are answered. They must not leave a transaction open.
  Bytes say(const std::string& lines);

 private:
  int socket_ = -1;
};

class RedisServer {
 public:
  // `password`: what clients have to say; empty for none.
  explicit RedisServer(const std::string& password = "");
  ~RedisServer();
  RedisServer(const RedisServer&) = delete;
  RedisServer& operator=(const RedisServer&) = delete;

  bool running() const { return process_ > 0; }
  std::string socket_path() const { return directory_ + "/redis.sock"; }

 private:
  std::string directory_;
  pid_t process_ = -1;
};

}  // namespace steward::test
