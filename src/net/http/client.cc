#include "net/http/client.h"

#include <fmt/format.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <charconv>
#include <string_view>

namespace steward::http {
namespace {

constexpr std::size_t kMaxResponseBytes = 16 << 10;

Result<Response> parse_response(std::string_view text) {
  constexpr std::string_view kExample = "HTTP/1.1 200";
  constexpr std::string_view kEndOfHeader = "\r\n\r\n";
  const Error foreign{ErrorCode::kUnavailable, "the answer is not HTTP"};
  const std::size_t end = text.find(kEndOfHeader);
  if (!text.starts_with("HTTP/1.") || end == std::string_view::npos || end < kExample.size()) {
    return foreign;
  }
  Response response;
  const std::string_view digits = text.substr(kExample.size() - 3, 3);
  if (std::from_chars(digits.begin(), digits.end(), response.status).ptr != digits.end()) {
    return foreign;
  }
  response.body = text.substr(end + kEndOfHeader.size());
  return response;
}

}  // namespace

Result<Response> get(const std::string& host, std::uint16_t port, const std::string& path,
                     Duration timeout) {
  namespace asio = boost::asio;
  using asio::ip::tcp;
  using boost::system::error_code;
  const bool is_v6 = host.find(':') != std::string::npos;
  // The response to HTTP/1.0 has no chunks, and ends with the connection.
  const std::string request = fmt::format("GET {} HTTP/1.0\r\nHost: {}:{}\r\n\r\n", path,
                                          is_v6 ? "[" + host + "]" : host, port);
  std::string received;
  asio::io_context context(1);
  tcp::resolver resolver(context);
  tcp::socket socket(context);
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  error_code error;
  const auto note = [&error](const error_code& outcome, const auto& /*result*/) {
    error = outcome;
  };
  const auto succeeds = [&] {
    error = asio::error::timed_out;
    context.restart();
    context.run_until(deadline);
    return !error;
  };
  const auto failure = [&error] { return Error{ErrorCode::kUnavailable, error.message()}; };

  tcp::resolver::results_type addresses;
  resolver.async_resolve(host, std::to_string(port), tcp::resolver::numeric_service,
                         [&](const error_code& outcome, const tcp::resolver::results_type& found) {
                           error = outcome;
                           addresses = found;
                         });
  if (!succeeds()) return failure();
  asio::async_connect(socket, addresses, note);
  if (!succeeds()) return failure();
  asio::async_write(socket, asio::buffer(request), note);
  if (!succeeds()) return failure();
  asio::async_read(socket, asio::dynamic_buffer(received, kMaxResponseBytes), note);
  if (!succeeds() && error != asio::error::eof) return failure();
  return parse_response(received);
}

}  // namespace steward::http
