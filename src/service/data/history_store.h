// Where the history of keys lies: the table of its prefixes, and the nodes of their trees
// (docs/protocols/history.md#state). No key refers to these nodes, so no command on keys reaches
// them. Copies cost nothing. Not thread-safe.
#pragma once

#include <memory>
#include <optional>

#include "common/time.h"
#include "service/data/node_store.h"
#include "service/request/history.pb.h"

namespace steward::kv {

inline bool is_indexed(const KeptPrefix& kept) {
  return !kept.has_scans_from() && !kept.has_prunes_from();
}

inline bool may_need_trimming(const KeptPrefix& kept, UnixMs now) {
  return kept.has_trim_at_ms() && kept.trim_at_ms() <= now;
}

class HistoryStore {
 public:
  explicit HistoryStore(const Records& empty) : nodes_(empty) {}

  // The table lacks the counters of the nodes. Pointers into it are valid until it is replaced.
  const HistoryPage& table() const { return *table_; }
  void set_table(HistoryPage table);

  // These return null if there is no such prefix.
  const KeptPrefix* covering(BytesView key) const;
  const KeptPrefix* find(BytesView prefix) const;
  bool needs_upkeep(UnixMs now) const;

  const NodeStore& nodes() const { return nodes_; }
  NodeStore& nodes() { return nodes_; }

  // The page is empty in a store that has never had a history.
  Bytes page() const;
  [[nodiscard]] bool load(BytesView page);

 private:
  std::shared_ptr<const HistoryPage> table_ = std::make_shared<HistoryPage>();
  NodeStore nodes_;
};

}  // namespace steward::kv
