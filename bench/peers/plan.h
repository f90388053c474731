// The command line of the load generator.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace steward::bench {

inline constexpr const char* kUsage =
    R"(usage: peer_load redis|etcd PORTS writes|reads|mixed CONNECTIONS DEPTH SECONDS RATE [USER] [OPTION...]

  PORTS           ports of 127.0.0.1, separated by commas; the connections take them in turn
  mixed           one request in ten is a write
  DEPTH           the number of requests that a connection sends together
  RATE            requests a second; with 0, a connection asks again when it has its answers
  USER            the connections log in as this user, who has no password
  --random        write random bytes instead of JSON
  --poisson       let requests fall due at random times instead of evenly; needs a RATE
  --shared        send each request when it is due, even while its connection waits for
                  answers, as a client library with one connection does; needs a RATE
  --linearizable  ask etcd for its default reads instead of serializable ones
)";

struct Plan {
  bool etcd = false;
  std::vector<std::uint16_t> ports;
  std::size_t writes_in_ten = 0;
  std::size_t connections = 0;
  std::size_t depth = 0;
  double seconds = 0;
  double rate = 0;
  std::string user;
  bool random = false;
  bool poisson = false;
  bool shared = false;
  bool linearizable = false;
};

// Returns nullopt unless the words follow kUsage.
std::optional<Plan> parse_plan(const std::vector<std::string>& words);

}  // namespace steward::bench
