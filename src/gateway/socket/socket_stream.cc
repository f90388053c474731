#include "gateway/socket/socket_stream.h"

#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <array>
#include <boost/asio/post.hpp>
#include <tuple>

#include "gateway/foreign.h"

namespace steward::gateway {

namespace asio = boost::asio;
using asio::ip::tcp;
using ErrorOf = boost::system::error_code;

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

Io outcome_of(const ErrorOf& error) {
  if (!error) return Io::kDone;
  const bool blocks = error == asio::error::would_block || error == asio::error::try_again;
  return blocks ? Io::kWouldBlock : Io::kEnded;
}

class SocketStream final : public Stream, private Handshake {
 public:
  SocketStream(tcp::socket socket, const Access& access)
      : socket_(std::move(socket)), access_(access), has_tls_(access.tls() != nullptr) {
    ErrorOf ignored;
    std::ignore = socket_.non_blocking(true, ignored);
    std::ignore = socket_.set_option(tcp::no_delay(true), ignored);
    std::ignore = socket_.set_option(asio::socket_base::keep_alive(true), ignored);
    notice_vanishing(socket_.native_handle());
    if (has_tls_) session_ = access.tls()->new_session(socket_.native_handle());
  }

  Handshake* tls() override { return has_tls_ ? this : nullptr; }

  std::string local_name() const override {
    ErrorOf error;
    const tcp::endpoint endpoint = socket_.local_endpoint(error);
    return error ? "?" : name_of(endpoint);
  }

  Transfer read_some(std::span<char> buffer) override {
    std::size_t size = 0;
    if (!session_) {
      ErrorOf error;
      size = socket_.read_some(asio::buffer(buffer.data(), buffer.size()), error);
      return {outcome_of(error), size};
    }
    ERR_clear_error();
    const int result = SSL_read_ex(session_.get(), buffer.data(), buffer.size(), &size);
    drained_ = result != 1;
    return {note_result(result), size};
  }

  Transfer write_some(BytesView bytes) override {
    std::size_t size = 0;
    if (!session_) {
      ErrorOf error;
      size = socket_.write_some(asio::buffer(bytes), error);
      return {outcome_of(error), size};
    }
    ERR_clear_error();
    const int result = SSL_write_ex(session_.get(), bytes.data(), bytes.size(), &size);
    return {note_result(result), size};
  }

  void wait_input(Handler handler) override {
    if (drained_) return wait(Wait::wait_read, std::move(handler));
    asio::post(socket_.get_executor(), [handler = std::move(handler)] { handler(false); });
  }

  void wait_output(Handler handler) override { wait(Wait::wait_write, std::move(handler)); }

  bool has_hung_up() override {
    pollfd watched{socket_.native_handle(), POLLRDHUP, 0};
    return ::poll(&watched, 1, 0) > 0;
  }

  bool delivered() override {
    ErrorOf gone;
    socket_.remote_endpoint(gone);
    return gone || undelivered() == 0;
  }

  std::size_t undelivered() override {
    int bytes = 0;
    if (::ioctl(socket_.native_handle(), TIOCOUTQ, &bytes) != 0) return 0;
    return static_cast<std::size_t>(bytes);
  }

  std::size_t unread() override {
    ErrorOf ignored;
    return socket_.available(ignored);
  }

  void close() override {
    if (session_ && sound_) SSL_shutdown(session_.get());
    ErrorOf ignored;
    std::ignore = socket_.close(ignored);
  }

 private:
  using Wait = tcp::socket::wait_type;

  // A client that begins no handshake is told what is wanted, because it may be a person.
  Io greet(std::string& reason) override {
    constexpr std::string_view kAdvice =
        "-ERR this port speaks TLS only: connect with it, as redis-cli does with --tls\r\n";
    std::array<char, 4096> input{};
    ErrorOf error;
    socket_.receive(asio::buffer(input, 1), tcp::socket::message_peek, error);
    if (error || input[0] == kTlsHandshake) return outcome_of(error);
    // Unread input would turn the end of the connection into a reset, which overtakes the advice.
    socket_.read_some(asio::buffer(input), error);
    socket_.write_some(asio::buffer(kAdvice), error);
    reason = "it does not speak TLS";
    return Io::kEnded;
  }

  Io shake(std::string& reason) override {
    if (!session_) {
      reason = "there is no memory for it";
      return Io::kEnded;
    }
    ERR_clear_error();
    const Io outcome = note_result(SSL_do_handshake(session_.get()));
    if (outcome == Io::kEnded) reason = reason_of_failure(session_.get());
    sound_ = outcome == Io::kDone;
    drained_ = !sound_;
    return outcome;
  }

  Status check_certificate() override { return access_.tls()->check_client(session_.get()); }

  Io note_result(int result) {
    if (result == 1) return Io::kDone;
    const int error = SSL_get_error(session_.get(), result);
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
      wanted_ = error == SSL_ERROR_WANT_READ ? Wait::wait_read : Wait::wait_write;
      return Io::kWouldBlock;
    }
    if (error != SSL_ERROR_ZERO_RETURN) sound_ = false;
    return Io::kEnded;
  }

  void wait(Wait without_tls, Handler handler) {
    auto done = [handler = std::move(handler)](const ErrorOf& error) { handler(error.failed()); };
    socket_.async_wait(session_ ? wanted_ : without_tls, std::move(done));
  }

  tcp::socket socket_;
  const Access& access_;
  const bool has_tls_;
  TlsSession session_;             // It is null without TLS, or without memory for it.
  Wait wanted_ = Wait::wait_read;  // TLS may have to read in order to write, and the reverse.
  bool drained_ = true;            // Otherwise TLS may hold input that the socket does not show.
  bool sound_ = false;             // The session can still be ended in due form.
};

}  // namespace

std::string name_of(const tcp::endpoint& endpoint) {
  const bool v6 = endpoint.address().is_v6();
  const std::string address = endpoint.address().to_string();
  return (v6 ? "[" + address + "]" : address) + ":" + std::to_string(endpoint.port());
}

std::unique_ptr<Stream> stream_of(tcp::socket socket, const Access& access) {
  return std::make_unique<SocketStream>(std::move(socket), access);
}

}  // namespace steward::gateway
