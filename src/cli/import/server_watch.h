// Judges the replies to INFO that a Redis server gives during one import.
#pragma once

#include <optional>
#include <string>

#include "cli/import/server_facts.h"
#include "cli/import/source.h"

namespace steward::cli::importing {

class ServerWatch {
 public:
  ServerWatch(Database database, bool allows_incomplete)
      : database_(database), doubts_(allows_incomplete) {}

  // Fails if the server has evicted a key, if reading might make it evict one, or if its data may
  // be incomplete.
  Status observe(ServerFacts facts);
  // Compares the latest reply with the one at the previous call, or with the first. The result is
  // that of Source::check_unchanged.
  Result<bool> check_writes();

  const ServerFacts& latest() const { return latest_; }
  Doubts& doubts() { return doubts_; }
  bool is_verified() const { return doubts_.is_empty(); }

 private:
  Status check_evictions(const ServerFacts& earlier);
  Status check_fields();
  Status check_replication();
  bool counts_only_our_writes(const ServerFacts& facts) const;

  const Database database_;
  Doubts doubts_;
  ServerFacts latest_;
  std::optional<ServerFacts> counted_;  // check_writes compares with it.
};

}  // namespace steward::cli::importing
