// The bytes to and from one client. No call blocks: after kWouldBlock, try again when wait_input or
// wait_output calls back. One thread uses it, with one wait of each kind at a time.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>

#include "common/bytes.h"
#include "common/result.h"

namespace steward::gateway {

enum class Io { kDone, kWouldBlock, kEnded };

// The steps that come before the first read of a stream with TLS.
class Handshake {
 public:
  virtual ~Handshake() = default;

  // Looks whether the first byte begins a handshake. `reason` stays empty if none has come.
  virtual Io greet(std::string& reason) = 0;
  // It costs about a millisecond when it does something. `reason` says why it has failed.
  virtual Io shake(std::string& reason) = 0;
  // After the handshake, it checks the client's certificate against the present authorities and
  // revocation lists, and fails with the reason. It costs as much as a handshake.
  virtual Status check_certificate() = 0;
};

class Stream {
 public:
  using Handler = std::function<void(bool has_failed)>;
  struct Transfer {
    Io outcome = Io::kDone;
    std::size_t bytes = 0;
  };

  virtual ~Stream() = default;

  virtual Handshake* tls() { return nullptr; }
  virtual std::string local_name() const = 0;

  virtual Transfer read_some(std::span<char> buffer) = 0;
  virtual Transfer write_some(BytesView bytes) = 0;
  virtual void wait_input(Handler handler) = 0;
  virtual void wait_output(Handler handler) = 0;

  // Whether the other side sends no more, even if some of its input is still unread.
  virtual bool has_hung_up() = 0;
  // Whether closing loses nothing that was written: with input unread it is a reset.
  virtual bool delivered() = 0;
  // Bytes written that the other side has yet to acknowledge.
  virtual std::size_t undelivered() = 0;
  // Bytes that have arrived and were not read yet. TLS makes them look somewhat more.
  virtual std::size_t unread() = 0;
  virtual void close() = 0;
};

}  // namespace steward::gateway
