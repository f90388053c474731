// Listening at every address that a name has. Includes Asio.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <string>
#include <vector>

#include "common/result.h"

namespace steward::net {

// At least one acceptor, all with the same port; 0 is any that is free. Addresses that this machine
// does not have are passed over, as ::1 of "localhost" is where IPv6 is off. A port that is taken
// at one of the others is kIo, since callers would reach somebody else there. The message is the
// reason alone ("the port is taken"): the caller says who wanted to listen, and where.
Result<std::vector<boost::asio::ip::tcp::acceptor>> listen_on_all(
    boost::asio::io_context& context, const std::vector<boost::asio::ip::address>& addresses,
    std::uint16_t port);

// Waits until `host` is looked up; SIGTERM and SIGINT end the process meanwhile. `remedy` ends the
// message if `host` is unknown or belongs to another machine.
Result<std::vector<boost::asio::ip::tcp::acceptor>> listen_on_all(boost::asio::io_context& context,
                                                                  const std::string& host,
                                                                  std::uint16_t port,
                                                                  const std::string& remedy = {});

}  // namespace steward::net
