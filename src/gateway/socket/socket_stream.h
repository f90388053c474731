// The Stream of a real socket, with or without TLS.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <string>

#include "gateway/connection/stream.h"
#include "gateway/socket/access.h"

namespace steward::gateway {

// As people write it: "[::1]:6379".
std::string name_of(const boost::asio::ip::tcp::endpoint& endpoint);

// The stream uses TLS if `access` does, and must be closed before `access` is destroyed.
std::unique_ptr<Stream> stream_of(boost::asio::ip::tcp::socket socket, const Access& access);

}  // namespace steward::gateway
