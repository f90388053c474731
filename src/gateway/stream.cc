#include "gateway/stream.h"

#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <boost/asio/post.hpp>

namespace steward::gateway {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

std::string reason_of_failure(const SSL* session) {
  const long verified = SSL_get_verify_result(session);
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  if (verified != X509_V_OK) return X509_verify_cert_error_string(verified);
  return reason == nullptr ? "the other side went away" : reason;
}

// By itself the system waits two hours for a client that has vanished.
void notice_vanishing(int socket) {
  const auto set = [socket](int option, int value) {
    ::setsockopt(socket, IPPROTO_TCP, option, &value, sizeof value);
  };
  set(TCP_KEEPIDLE, 60);           // seconds
  set(TCP_KEEPINTVL, 20);          // seconds
  set(TCP_USER_TIMEOUT, 180'000);  // milliseconds; also with replies under way
}

}  // namespace

std::string name_of(const tcp::endpoint& endpoint) {
  const bool v6 = endpoint.address().is_v6();
  const std::string address = endpoint.address().to_string();
  return (v6 ? "[" + address + "]" : address) + ":" + std::to_string(endpoint.port());
}

bool Stream::would_block(const Error& error) {
  return error == asio::error::would_block || error == asio::error::try_again;
}

Stream::Stream(tcp::socket socket, const TlsServer* tls)
    : socket_(std::move(socket)), has_tls_(tls != nullptr) {
  Error ignored;
  socket_.non_blocking(true, ignored);
  socket_.set_option(tcp::no_delay(true), ignored);
  socket_.set_option(asio::socket_base::keep_alive(true), ignored);
  notice_vanishing(socket_.native_handle());
  if (has_tls_) session_ = tls->new_session(socket_.native_handle());
}

std::string Stream::local_name() const {
  Error error;
  const tcp::endpoint endpoint = socket_.local_endpoint(error);
  return error ? "?" : name_of(endpoint);
}

std::optional<char> Stream::peek(Error& error) {
  char first = 0;
  const std::size_t size =
      socket_.receive(asio::buffer(&first, 1), tcp::socket::message_peek, error);
  return size == 1 ? std::optional(first) : std::nullopt;
}

// Turns what OpenSSL says into an error of sockets.
void Stream::fail(int result, Error& error) {
  switch (SSL_get_error(session_.get(), result)) {
    case SSL_ERROR_WANT_READ:
      wanted_ = Wait::wait_read;
      error = asio::error::would_block;
      return;
    case SSL_ERROR_WANT_WRITE:
      wanted_ = Wait::wait_write;
      error = asio::error::would_block;
      return;
    case SSL_ERROR_ZERO_RETURN:
      error = asio::error::eof;
      return;
    default:
      sound_ = false;
      error = asio::error::connection_reset;
  }
}

void Stream::handshake(Error& error, std::string& reason) {
  if (!session_) {
    error = asio::error::no_memory;
    reason = "there is no memory for it";
    return;
  }
  ERR_clear_error();
  const int result = SSL_do_handshake(session_.get());
  if (result != 1) {
    fail(result, error);
    if (!would_block(error)) reason = reason_of_failure(session_.get());
    return;
  }
  sound_ = true;
  drained_ = false;
}

std::size_t Stream::read_some(asio::mutable_buffer buffer, Error& error) {
  if (!session_) return socket_.read_some(buffer, error);
  ERR_clear_error();
  std::size_t size = 0;
  const int result = SSL_read_ex(session_.get(), buffer.data(), buffer.size(), &size);
  if (result != 1) fail(result, error);
  drained_ = result != 1;
  return size;
}

std::size_t Stream::write_some(asio::const_buffer buffer, Error& error) {
  if (!session_) {
    wanted_ = Wait::wait_write;
    return socket_.write_some(buffer, error);
  }
  ERR_clear_error();
  std::size_t size = 0;
  const int result = SSL_write_ex(session_.get(), buffer.data(), buffer.size(), &size);
  if (result != 1) fail(result, error);
  return size;
}

void Stream::wait_input(Handler handler) {
  if (!session_) return socket_.async_wait(Wait::wait_read, std::move(handler));
  if (drained_) return socket_.async_wait(wanted_, std::move(handler));
  asio::post(socket_.get_executor(), [handler = std::move(handler)] { handler({}); });
}

void Stream::wait_output(Handler handler) { socket_.async_wait(wanted_, std::move(handler)); }

void Stream::write_plainly(std::string_view text) {
  Error ignored;
  // What was received and never read would turn the end of the connection into a reset, which
  // overtakes the text.
  char unread[4096];
  socket_.read_some(asio::buffer(unread), ignored);
  socket_.write_some(asio::buffer(text), ignored);
}

bool Stream::has_hung_up() {
  pollfd watched{socket_.native_handle(), POLLRDHUP, 0};
  return ::poll(&watched, 1, 0) > 0;
}

bool Stream::delivered() {
  Error gone;
  socket_.remote_endpoint(gone);
  return gone || undelivered() == 0;
}

std::size_t Stream::undelivered() {
  int bytes = 0;
  if (::ioctl(socket_.native_handle(), TIOCOUTQ, &bytes) != 0) return 0;
  return static_cast<std::size_t>(bytes);
}

void Stream::close() {
  if (session_ && sound_) SSL_shutdown(session_.get());
  Error ignored;
  socket_.close(ignored);
}

}  // namespace steward::gateway
