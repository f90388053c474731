// A client's socket, with or without TLS, which never blocks: what cannot be done now fails with
// would_block, and is tried again when wait_input or wait_output calls back. One thread, and one
// wait of each kind at a time.
#pragma once

#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <optional>
#include <string>

#include "gateway/tls.h"

namespace steward::gateway {

// As people write it: "[::1]:6379".
std::string name_of(const boost::asio::ip::tcp::endpoint& endpoint);

class Stream {
 public:
  using Error = boost::system::error_code;
  using Handler = std::function<void(const Error&)>;

  static bool would_block(const Error& error);

  // `tls`: null for none.
  Stream(boost::asio::ip::tcp::socket socket, const TlsServer* tls);

  bool has_tls() const { return has_tls_; }
  std::string local_name() const;
  // The next byte of the socket, which stays there: before a handshake it tells who it is.
  std::optional<char> peek(Error& error);
  // Costs about a millisecond when it does something. `reason`: why it failed.
  void handshake(Error& error, std::string& reason);

  std::size_t read_some(boost::asio::mutable_buffer buffer, Error& error);
  std::size_t write_some(boost::asio::const_buffer buffer, Error& error);

  // There may be input. After write_some would have blocked, there may be room.
  void wait_input(Handler handler);
  void wait_output(Handler handler);

  // Bytes past TLS, for who does not speak it; they leave at once or not at all.
  void write_plainly(std::string_view text);
  // Whether the other side sends no more, even if some of its input is still unread.
  bool has_hung_up();
  // Whether closing loses nothing that was written: with input unread it is a reset.
  bool delivered();
  // Bytes written that the other side has yet to acknowledge.
  std::size_t undelivered();
  void close();

 private:
  using Wait = boost::asio::ip::tcp::socket::wait_type;
  void fail(int result, Error& error);

  boost::asio::ip::tcp::socket socket_;
  bool has_tls_;
  TlsSession session_;             // null: no TLS, or no memory for it
  Wait wanted_ = Wait::wait_read;  // by the last operation of TLS, which may read in order to write
  bool drained_ = true;            // the last read found nothing more; else TLS may hold something
  bool sound_ = false;             // the session can still be ended in due form
};

}  // namespace steward::gateway
