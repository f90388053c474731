// Whether a gateway that anybody may use can be reached by more than this machine's own users.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <optional>
#include <string>

namespace steward::gateway {

// What is to be said of one that listens at `endpoint`, with what helps; nothing on this machine's
// own addresses.
std::optional<std::string> exposure_at(const boost::asio::ip::tcp::endpoint& endpoint);

}  // namespace steward::gateway
