#include "net/http/server.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/string.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <ctime>
#include <deque>
#include <thread>
#include <tuple>

#include "net/listen.h"

namespace steward::http {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast::http;
using asio::ip::tcp;
using boost::system::error_code;

constexpr std::uint32_t kMaxRequestBytes = 16 * 1024;
// After a failure to accept, such as a lack of file descriptors, which a retry at once would
// repeat.
constexpr std::chrono::milliseconds kAcceptPause{100};

Response refusal(unsigned status, const char* reason) {
  Response response;
  response.status = status;
  response.body = reason;
  return response;
}

// `target` is "/path?query", or "http://host/path?query" as a proxy would receive it.
Request read_target(std::string_view target, std::string_view host) {
  constexpr std::string_view kScheme = "http://";
  target = target.substr(0, target.find('?'));
  if (!boost::beast::iequals(target.substr(0, kScheme.size()), kScheme)) {
    return {std::string(target), std::string(host)};
  }
  target.remove_prefix(kScheme.size());
  const std::string_view authority = target.substr(0, target.find('/'));
  target.remove_prefix(authority.size());
  return {std::string(target.empty() ? "/" : target),
          std::string(boost::beast::iequals(authority, host) ? host : "")};
}

// One request and its response. Its pending read or write keeps it alive.
class Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(tcp::socket socket, const ServerOptions& options)
      : options_(options), socket_(std::move(socket)), deadline_(socket_.get_executor()) {}

  void start() {
    parser_.header_limit(kMaxRequestBytes);
    deadline_.expires_after(options_.timeout);
    deadline_.async_wait([weak = weak_from_this()](error_code error) {
      if (const auto self = weak.lock(); self && !error) self->close();
    });
    beast::async_read_header(
        socket_, buffer_, parser_,
        [self = shared_from_this()](error_code error, std::size_t) { self->on_request(error); });
  }

  void close() {
    error_code ignored;
    std::ignore = socket_.close(ignored);
  }

 private:
  void on_request(error_code error) {
    if (!socket_.is_open() || error == beast::error::end_of_stream) return;
    if (error == beast::error::header_limit) {
      return send(refusal(431, "The request's header is too large.\n"));
    }
    if (error) return send(refusal(400, "This is not a valid HTTP request.\n"));
    const auto& message = parser_.get();
    if (message.method() != beast::verb::get && message.method() != beast::verb::head) {
      response_.set(beast::field::allow, "GET, HEAD");
      return send(refusal(405, "This server is read-only.\n"));
    }
    std::string_view host;
    if (message.count(beast::field::host) == 1) host = message[beast::field::host];
    send(options_.handler(read_target(message.target(), host)));
  }

  void send(Response response) {
    response_.result(response.status);
    response_.keep_alive(false);
    response_.set(beast::field::date,
                  fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", fmt::gmtime(std::time(nullptr))));
    response_.set(beast::field::content_type, response.content_type);
    response_.set(beast::field::cache_control, "no-store");
    response_.set("X-Content-Type-Options", "nosniff");
    for (const auto& [name, value] : options_.headers) response_.set(name, value);
    response_.content_length(response.body.size());
    if (parser_.get().method() != beast::verb::head) response_.body() = std::move(response.body);
    beast::async_write(socket_, response_, [self = shared_from_this()](error_code, std::size_t) {});
  }

  const ServerOptions& options_;
  tcp::socket socket_;
  asio::steady_timer deadline_;
  boost::beast::flat_buffer buffer_{std::size_t{2} * kMaxRequestBytes};
  beast::request_parser<beast::empty_body> parser_;
  beast::response<beast::string_body> response_;
};

}  // namespace

class Server::Impl {
 public:
  explicit Impl(ServerOptions options) : options_(std::move(options)) {}
  ~Impl() {
    context_.stop();
    if (thread_.joinable()) thread_.join();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  Status start() {
    auto acceptors = net::listen_on_all(context_, options_.host, options_.port);
    if (!acceptors) {
      return Error{acceptors.error().code,
                   fmt::format("cannot serve HTTP on {}:{}: {}", options_.host, options_.port,
                               acceptors.error().message)};
    }
    acceptors_ = *std::move(acceptors);
    error_code ignored;
    port_ = acceptors_.front().local_endpoint(ignored).port();
    for (tcp::acceptor& acceptor : acceptors_) accept(acceptor);
    thread_ = std::thread([this] { context_.run(); });
    return {};
  }

  std::uint16_t port() const { return port_; }

 private:
  void accept(tcp::acceptor& acceptor) {
    acceptor.async_accept([this, &acceptor](error_code error, tcp::socket socket) {
      if (error) return accept_later(acceptor);
      admit(std::make_shared<Exchange>(std::move(socket), options_));
      accept(acceptor);
    });
  }

  void accept_later(tcp::acceptor& acceptor) {
    const auto timer = std::make_shared<asio::steady_timer>(context_, kAcceptPause);
    timer->async_wait([this, &acceptor, timer](error_code) { accept(acceptor); });
  }

  void admit(const std::shared_ptr<Exchange>& exchange) {
    std::erase_if(open_, [](const std::weak_ptr<Exchange>& one) { return one.expired(); });
    if (open_.size() >= options_.max_connections) {
      open_.front().lock()->close();
      open_.pop_front();
    }
    open_.push_back(exchange);
    exchange->start();
  }

  const ServerOptions options_;
  asio::io_context context_{1};
  std::vector<tcp::acceptor> acceptors_;
  std::deque<std::weak_ptr<Exchange>> open_;  // the oldest first
  std::uint16_t port_ = 0;
  std::thread thread_;
};

Result<std::unique_ptr<Server>> Server::start(ServerOptions options) {
  STEWARD_CHECK(options.handler && options.max_connections > 0);
  auto impl = std::make_unique<Impl>(std::move(options));
  if (const Status started = impl->start(); !started) return started.error();
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Server::~Server() = default;

std::uint16_t Server::port() const { return impl_->port(); }

}  // namespace steward::http
