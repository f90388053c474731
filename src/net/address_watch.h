// Says in the log why others cannot reach a process at the addresses on which it listens. Includes
// Asio.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "net/lookup.h"

namespace steward::net {

// On the io_context's thread, or before that runs; destroyed before the io_context.
class AddressWatch {
 public:
  // `acceptors`, at least one, listen for `host`. `option` is the flag that chooses another host.
  // Warns at once if `host` is a name that has led to the loopback only.
  AddressWatch(boost::asio::io_context& context, std::string host,
               const std::vector<boost::asio::ip::tcp::acceptor>& acceptors, std::string option);

  // The addresses with their port, followed by the host if that is a name: "10.0.0.1:7000 (n0)".
  // Any thread.
  std::string describe() const;

  // Call it about once a second. It notices within a few seconds that the machine has lost one of
  // the addresses or that the name has moved, and repeats its warning while that lasts.
  void check();

 private:
  using Clock = std::chrono::steady_clock;

  bool is_name() const;
  std::optional<std::string> find_lost_address() const;
  std::optional<std::string> find_moved_name(const Addresses& resolved) const;
  void tell(const std::optional<std::string>& problem);

  boost::asio::io_context& context_;
  const std::string host_;
  const std::string option_;
  Addresses addresses_;  // constant, like the port
  std::uint16_t port_ = 0;
  std::optional<Lookup> lookup_;  // while it lasts
  Clock::time_point checked_ = Clock::now();
  Clock::time_point warned_;
  std::optional<std::string> problem_;
};

}  // namespace steward::net
