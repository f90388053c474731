// The address of a Redis server: redis[s]://[[USER][:PASSWORD]@]HOST[:PORT][/DATABASE].
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/bytes.h"
#include "common/result.h"

namespace steward::cli::importing {

struct RedisAddress {
  bool uses_tls = false;
  std::string host;
  std::uint16_t port = 6379;
  Bytes user;
  std::optional<Bytes> password;
  std::optional<std::uint64_t> database;

  std::string name() const;  // It omits the login.
};

// `password` applies unless the text has one. Without it, a single word before the '@' is the
// password, as for redis-cli. An error never quotes the text.
Result<RedisAddress> parse_redis_address(BytesView text, std::optional<Bytes> password = {});

}  // namespace steward::cli::importing
