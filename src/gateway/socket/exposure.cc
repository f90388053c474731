#include "gateway/socket/exposure.h"

#include "gateway/socket/socket_stream.h"

namespace steward::gateway {
namespace {

namespace ip = boost::asio::ip;

bool is_loopback(const ip::address& address) {
  if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return address.is_loopback();
  return ip::make_address_v4(ip::v4_mapped, address.to_v6()).is_loopback();
}

}  // namespace

std::optional<std::string> exposure_at(const ip::tcp::endpoint& endpoint) {
  if (is_loopback(endpoint.address())) return std::nullopt;
  return "anybody who reaches " + name_of(endpoint) +
         " can read and change everything that the user default may: give --password-file, or "
         "--tls-ca for clients' certificates, or --host 127.0.0.1";
}

}  // namespace steward::gateway
