// What a Redis server says about itself in its reply to INFO. A hosted server may omit any field.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "common/bytes.h"

namespace steward::cli::importing {

class ServerFacts {
 public:
  struct Keyspace {
    // It can be too high, because Redis does not lower it after HPERSIST.
    std::uint64_t hashes_with_deadlines = 0;
  };

  explicit ServerFacts(BytesView info = {});

  BytesView text(BytesView field) const;  // It is empty if the field is missing.
  std::optional<std::uint64_t> number(BytesView field) const;
  // It has an entry for each database that has keys.
  const std::map<std::uint64_t, Keyspace>& databases() const { return databases_; }

  // It is true unless the reply shows that the server cannot evict keys.
  bool may_evict() const;
  // The bytes that are left below maxmemory, or nullopt if there is no limit or it is unknown.
  std::optional<std::uint64_t> free_memory() const;

 private:
  std::map<std::string, std::string, std::less<>> fields_;
  std::map<std::uint64_t, Keyspace> databases_;
};

}  // namespace steward::cli::importing
