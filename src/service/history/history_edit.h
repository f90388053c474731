// Changes to the history of one or more prefixes. Nothing reaches the store before commit(), and
// only one edit of a store exists at a time. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>

#include "service/data/keyspace.h"
#include "service/history/prefix_history.h"

namespace steward::kv {

// The callers of such a draft bound their work by other means.
inline constexpr Draft::Work kUnboundedWork{UINT64_MAX, UINT64_MAX};

class HistoryEdit {
 public:
  // `map` outlives it, and uses records.
  explicit HistoryEdit(Keyspace& map) : map_(map), draft_(map.history().nodes(), kUnboundedWork) {}

  RecordNumber add_tree() { return draft_.add(TreeNode()); }
  // `kept` outlives it.
  PrefixHistory& open(const KeptPrefix& kept) {
    return open_.try_emplace(kept.root(), kept, draft_).first->second.history;
  }
  // It wakes the watchers of each prefix that has new entries.
  void commit();

 private:
  struct Open {
    Open(const KeptPrefix& prefix, Draft& draft) : kept(prefix), history(draft, prefix) {}

    const KeptPrefix& kept;
    PrefixHistory history;
  };

  Keyspace& map_;
  Draft draft_;
  std::map<RecordNumber, Open> open_;
};

}  // namespace steward::kv
