// The deadlines of keys, by key and in the order of time. A key has expired when agreed time is
// later than its deadline. Copies cost nothing. Not thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "common/time.h"
#include "steward/records.h"

namespace steward::kv {

class Deadlines {
 public:
  explicit Deadlines(const Records& empty) : attributes_(empty), index_(empty) {}

  bool empty() const { return attributes_.size() == 0; }
  std::uint64_t size() const { return attributes_.size(); }
  std::optional<UnixMs> of(RecordKey key) const;
  void set(RecordKey key, std::optional<UnixMs> deadline);
  void clear();

  // As in BuiltInService.
  std::optional<UnixMs> next_expiry(UnixMs after) const;
  // The keys that have expired first.
  std::vector<Bytes> expired(UnixMs now, std::size_t most) const;
  // Keys are removed in the order of their ranks. No key that is left or may come has a lower one
  // than lowest_rank().
  std::uint64_t rank_of(RecordKey key) const;
  std::uint64_t lowest_rank(UnixMs now) const;

  Records& attributes() { return attributes_; }
  Records& index() { return index_; }

 private:
  // A byte that is always 0, and the deadline. A key that never expires costs nothing here.
  Records attributes_;
  // Positions begin with the deadline, and end with bits of the key's own position.
  Records index_;
};

}  // namespace steward::kv
