// The port that --http opens: an HTTP server in front of the Pages of this process.
#pragma once

#include <memory>
#include <string>

#include "common/result.h"
#include "net/http/server.h"
#include "process/monitor/pages.h"
#include "steward/cluster_config.h"

namespace steward::monitor {

// What a process is. It is exported as steward_info.
struct Identity {
  std::string version;
  std::string cluster;
  std::string site;
  std::string role;  // "server", "trusted", "executor" or "gateway"
  // These three are empty for a gateway.
  std::string server = {};  // the number in the current epoch, such as "0.2"
  std::string name = {};    // the permanent name
  std::string address = {};
};

// "HOST:PORT", "[IPV6]:PORT", or "PORT" on the loopback. Port 0 selects a free one.
Result<ServerConfig> parse_address(const std::string& text);

class Endpoint {
 public:
  // Listens, starts a thread, and logs the address.
  static Result<std::unique_ptr<Endpoint>> open(const std::string& address,
                                                const Identity& identity);

  Pages& pages() { return pages_; }
  // An epoch can change the number and the address of a server, and the site of a gateway.
  void set_identity(const Identity& identity);

 private:
  explicit Endpoint(const Identity& identity);

  Pages pages_;
  std::unique_ptr<http::Server> server_;  // after `pages_`, so that it stops first
};

}  // namespace steward::monitor
