#include "net/address_watch.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "common/log.h"

namespace steward::net {
namespace {

namespace ip = boost::asio::ip;

constexpr std::chrono::seconds kAddressCheckInterval{5};
constexpr std::chrono::minutes kAddressWarningInterval{10};

std::string list_endpoints(const Addresses& addresses, std::uint16_t port) {
  std::vector<std::string> names;
  for (const ip::address& address : addresses) {
    const std::string text = address.to_string();
    names.push_back((address.is_v6() ? "[" + text + "]" : text) + ":" + std::to_string(port));
  }
  return fmt::format("{}", fmt::join(names, " and "));
}

// Whoever writes one of these names means the loopback.
bool names_loopback(const std::string& host) {
  return host.find("localhost") != std::string::npos || host == "ip6-loopback";
}

}  // namespace

AddressWatch::AddressWatch(boost::asio::io_context& context, std::string host,
                           const std::vector<ip::tcp::acceptor>& acceptors, std::string option)
    : context_(context), host_(std::move(host)), option_(std::move(option)) {
  for (const ip::tcp::acceptor& acceptor : acceptors) {
    boost::system::error_code ignored;
    const ip::tcp::endpoint endpoint = acceptor.local_endpoint(ignored);
    addresses_.push_back(endpoint.address());
    port_ = endpoint.port();
  }
  if (!is_name() || names_loopback(host_)) return;
  if (!std::ranges::all_of(addresses_, &ip::address::is_loopback)) return;
  log::warning(
      "{} is a loopback address on this machine, so other machines cannot connect to {}: "
      "correct the name's line in /etc/hosts, or give {} with an address that they can "
      "reach",
      host_, list_endpoints(addresses_, port_), option_);
}

bool AddressWatch::is_name() const {
  boost::system::error_code no_address;
  ip::make_address(host_, no_address);
  return no_address && !host_.empty();
}

std::string AddressWatch::describe() const {
  return list_endpoints(addresses_, port_) + (is_name() ? " (" + host_ + ")" : "");
}

void AddressWatch::check() {
  if (Clock::now() - checked_ < kAddressCheckInterval) return;
  checked_ = Clock::now();
  const std::optional<std::string> lost = find_lost_address();
  if (lost || !is_name()) {
    lookup_.reset();
    return tell(lost);
  }
  if (lookup_) return;
  lookup_.emplace(context_, host_, [this](const Result<Addresses>& resolved) {
    lookup_.reset();
    // A resolver that fails says nothing about the name.
    if (resolved) tell(find_moved_name(*resolved));
  });
}

// A listening socket reports nothing when its address is removed, but no new one can be bound.
std::optional<std::string> AddressWatch::find_lost_address() const {
  for (const ip::address& address : addresses_) {
    const ip::tcp::endpoint any_port(address, 0);
    ip::tcp::socket probe(context_);
    boost::system::error_code error;
    std::ignore = probe.open(any_port.protocol(), error);
    if (!error) std::ignore = probe.bind(any_port, error);
    if (error != boost::system::errc::address_not_available) continue;
    return fmt::format(
        "this machine no longer has the address {}, so nobody can connect to this "
        "process there: give the address back, or {} and restart the process",
        address.to_string(),
        is_name() ? "point " + host_ + " at the new one"
                  : "put the new one in the cluster file or in " + option_);
  }
  return std::nullopt;
}

std::optional<std::string> AddressWatch::find_moved_name(const Addresses& resolved) const {
  if (std::ranges::find_first_of(resolved, addresses_) != resolved.end()) return std::nullopt;
  return fmt::format(
      "{} now leads to {}, but this process listens on {}: restart it if the new "
      "address belongs to this machine, and otherwise correct the name",
      host_, list_endpoints(resolved, port_), list_endpoints(addresses_, port_));
}

void AddressWatch::tell(const std::optional<std::string>& problem) {
  if (problem_ && !problem) log::info("{} is an address of this process again", describe());
  if (problem && (problem != problem_ || Clock::now() - warned_ >= kAddressWarningInterval)) {
    log::warning("{}", *problem);
    warned_ = Clock::now();
  }
  problem_ = problem;
}

}  // namespace steward::net
