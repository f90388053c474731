#include "config/address.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <array>
#include <cstdint>

namespace steward::config {
namespace {

using Ipv6 = std::array<std::uint8_t, 16>;

// An IPv4 address is returned in its IPv6 form, ::ffff:a.b.c.d.
std::optional<Ipv6> standard_address(const std::string& host) {
  Ipv6 address{};
  const bool is_ipv4 = ::inet_pton(AF_INET, host.c_str(), address.data()) == 1;
  const std::string text = is_ipv4 ? "::ffff:" + host : host;
  if (::inet_pton(AF_INET6, text.c_str(), address.data()) != 1) return std::nullopt;
  return address;
}

bool is_within(const Ipv6& address, const std::string& first, const std::string& last) {
  return standard_address(first) <= address && address <= standard_address(last);
}

bool is_multicast_or_broadcast(const Ipv6& address) {
  return address.front() == 0xff || is_within(address, "224.0.0.0", "239.255.255.255") ||
         address == standard_address("255.255.255.255");
}

// The resolver also accepts octal and hexadecimal parts, and fewer than four of them.
std::optional<std::string> lenient_reading(const std::string& host) {
  in_addr address{};
  if (::inet_aton(host.c_str(), &address) == 0) return std::nullopt;
  std::array<char, INET_ADDRSTRLEN> text{};
  ::inet_ntop(AF_INET, &address, text.data(), text.size());
  return text.data();
}

}  // namespace

std::optional<ServerConfig> parse_endpoint(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string::npos || colon == 0) return std::nullopt;
  const std::string digits = text.substr(colon + 1);
  if (digits.empty() || digits.size() > 5 ||
      digits.find_first_not_of("0123456789") != std::string::npos) {
    return std::nullopt;
  }
  const unsigned long port = std::stoul(digits);
  if (port > 65535) return std::nullopt;
  std::string host = text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string::npos) {
    return std::nullopt;
  }
  return ServerConfig{host, static_cast<std::uint16_t>(port)};
}

std::string address_text(const ServerConfig& address) {
  const bool is_v6 = address.host.find(':') != std::string::npos;
  return fmt::format("{}:{}", is_v6 ? "[" + address.host + "]" : address.host, address.port);
}

std::optional<std::string> why_too_long(const std::string& host) {
  constexpr std::size_t kLongestHost = 253;  // as in the DNS
  if (host.size() <= kLongestHost) return std::nullopt;
  return fmt::format("a host name may have at most {} characters, and this one has {}",
                     kLongestHost, host.size());
}

std::optional<std::string> why_malformed(const std::string& host) {
  if (standard_address(host)) return std::nullopt;
  if (const auto meant = lenient_reading(host)) {
    return fmt::format(
        "'{}' is ambiguous, and the system reads it as {}: write four decimal "
        "numbers without leading zeros",
        host, *meant);
  }
  const bool is_name = host.find(':') == std::string::npos &&
                       host.find_first_not_of("0123456789.") != std::string::npos;
  if (is_name) return std::nullopt;
  return fmt::format("'{}' is not an IP address: write one like 10.0.0.1 or fd00::1, or a name",
                     host);
}

std::optional<std::string> why_unreachable(const std::string& host) {
  const std::optional<Ipv6> address = standard_address(host);
  if (!address) return why_malformed(host);
  if (address == standard_address("0.0.0.0") || address == standard_address("::")) {
    return fmt::format(
        "'{}' stands for all addresses of a machine, so other machines cannot "
        "connect to it: write the server's own address, and start it with "
        "`--listen {}` if it must listen on all",
        host, host);
  }
  if (!is_multicast_or_broadcast(*address)) return std::nullopt;
  return fmt::format("'{}' is a multicast or broadcast address: write the server's own address",
                     host);
}

bool is_usable(const std::string& host) {
  const std::optional<Ipv6> address = standard_address(lenient_reading(host).value_or(host));
  return address ? !is_multicast_or_broadcast(*address) : !why_malformed(host);
}

}  // namespace steward::config
