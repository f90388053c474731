// A host for tests that need its clocks, but none of its tasks.
#pragma once

#include "gateway/socket/asio_host.h"

namespace steward::gateway {

inline Host& idle_host() {
  static boost::asio::io_context context;
  static AsioHost host(context);
  return host;
}

}  // namespace steward::gateway
