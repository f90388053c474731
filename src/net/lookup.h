// Finds the addresses of a name. Includes Asio.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/result.h"

namespace steward::net {

using Addresses = std::vector<boost::asio::ip::address>;

// The system's resolver cannot be interrupted, and Asio's has one thread for all names, which the
// end of the io_context waits for. So each lookup has a thread of its own, which nobody waits for.
//
// On the io_context's thread; destroyed before that is.
class Lookup {
 public:
  using Done = std::function<void(Result<Addresses>)>;  // at least one address

  // `done` is called later, by the io_context, and may destroy the lookup.
  Lookup(boost::asio::io_context& context, const std::string& host, Done done);
  ~Lookup();  // at once; no call afterwards
  Lookup(const Lookup&) = delete;
  Lookup& operator=(const Lookup&) = delete;

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

// For the name of a process that starts, and serves nobody yet. Waits for the resolver; SIGTERM and
// SIGINT, to which nothing would attend meanwhile, end the process.
Result<Addresses> look_up_at_start(const std::string& host);

}  // namespace steward::net
