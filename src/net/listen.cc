#include "net/listen.h"

#include <boost/asio/ip/v6_only.hpp>
#include <set>

#include "net/lookup.h"

namespace steward::net {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

// A port that is free at one address may be taken at the next.
constexpr int kTriesForAnyPort = 16;
constexpr const char* kNotOfThisMachine = "this machine does not have that address";

boost::system::error_code listen_at(const tcp::endpoint& endpoint, bool is_one_of_many,
                                    tcp::acceptor& acceptor) {
  boost::system::error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error && is_one_of_many && endpoint.address() == asio::ip::address_v6::any()) {
    acceptor.set_option(asio::ip::v6_only(true), error);  // or it takes the port of the others
  }
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(tcp::acceptor::max_listen_connections, error);
  return error;
}

// Empty if it failed.
std::vector<tcp::acceptor> listen_at_each(asio::io_context& context,
                                          const std::set<asio::ip::address>& addresses,
                                          std::uint16_t port, boost::system::error_code& error) {
  namespace errc = boost::system::errc;
  std::vector<tcp::acceptor> acceptors;
  for (const asio::ip::address& address : addresses) {
    tcp::acceptor acceptor(context);
    error = listen_at({address, port}, addresses.size() > 1, acceptor);
    // The last is said of a link-local address without its interface.
    if (error == errc::address_not_available || error == errc::address_family_not_supported ||
        error == errc::invalid_argument) {
      continue;
    }
    if (!error) port = acceptor.local_endpoint(error).port();
    if (error) return {};
    acceptors.push_back(std::move(acceptor));
  }
  return acceptors;
}

}  // namespace

Result<std::vector<tcp::acceptor>> listen_on_all(asio::io_context& context,
                                                 const std::vector<asio::ip::address>& addresses,
                                                 std::uint16_t port) {
  for (int tries = port == 0 ? kTriesForAnyPort : 1; tries > 0; --tries) {
    boost::system::error_code error = asio::error::host_not_found;
    auto acceptors = listen_at_each(context, {addresses.begin(), addresses.end()}, port, error);
    if (!acceptors.empty()) return acceptors;
    if (error == boost::system::errc::address_not_available) {
      return Error{ErrorCode::kIo, kNotOfThisMachine};
    }
    if (error != asio::error::address_in_use) return Error{ErrorCode::kIo, error.message()};
  }
  return Error{ErrorCode::kIo, "the port is taken"};
}

Result<std::vector<tcp::acceptor>> listen_on_all(asio::io_context& context, const std::string& host,
                                                 std::uint16_t port, const std::string& remedy) {
  const auto addresses = look_up_at_start(host.empty() ? "0.0.0.0" : host);
  const std::string advice = remedy.empty() ? "" : "; " + remedy;
  if (!addresses) return Error{ErrorCode::kIo, addresses.error().message + advice};
  auto acceptors = listen_on_all(context, *addresses, port);
  if (acceptors || acceptors.error().message != kNotOfThisMachine) return acceptors;
  return Error{ErrorCode::kIo, kNotOfThisMachine + advice};
}

}  // namespace steward::net
