// The part of NaiveAccount that follows docs/protocols/collections.md#members-in-the-graph. It
// lists every write of a member since its key was written as a whole. Updates are indexes of the
// account.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "sim/checks/collection_check.h"

namespace steward::sim {

class NaiveMembers {
 public:
  using Steps = std::vector<CollectionCheck::Step>;
  using Updates = std::set<std::uint64_t>;
  using KeyWriters = std::map<Bytes, std::uint64_t>;

  // Adds the keys that the steps have read and written, except for those of scripts.
  static void add_keys(const Steps& steps, std::set<Bytes>& reads, std::set<Bytes>& writes);

  // The writers of members on which a request depends, given all its keys.
  Updates read_by(const Steps& steps, const std::set<Bytes>& reads,
                  const std::set<Bytes>& writes) const;
  // The writers of what it overwrites. The counts in its replies tell of them.
  Updates told_of(const Steps& steps, const KeyWriters& of_keys) const;

  // Returns whether the update becomes the writer of the whole key.
  bool note(const Steps& steps, const Bytes& key, std::uint64_t update);
  void forget(const Bytes& key) { writes_.erase(key); }

 private:
  void add_all_writers(const Bytes& key, Updates& found) const;
  void add_named_writers(const CommandWords& command, bool overwrites, Updates& found) const;

  std::multimap<Bytes, std::pair<Bytes, std::uint64_t>> writes_;  // key, member and update
};

}  // namespace steward::sim
