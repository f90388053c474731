#include "service/history/history_edit.h"

namespace steward::kv {
namespace {

// It is part of Feature::kKeyHistory. One would keep a backlog from growing, and two shrink it.
constexpr std::uint64_t kDroppedForEachAdded = 2;

}  // namespace

// Writers remove old entries and garbage themselves, so no rate of writes outruns the upkeep.
void HistoryEdit::commit() {
  for (auto& [root, open] : open_) {
    const std::uint64_t added = open.history.added_entries();
    if (added > 0 && (open.kept.keep_ms() == 0 || may_need_trimming(open.kept, map_.time()))) {
      open.history.trim(map_.time(), kDroppedForEachAdded * added);
    }
    open.history.store_root();
    if (added > 0) map_.wake_watchers(open.kept.prefix());
  }
  NodeStore& nodes = map_.history().nodes();
  const std::uint64_t made_before = nodes.counters().records_made;
  draft_.commit(nodes);
  nodes.free_garbage(kDroppedForEachAdded * (nodes.counters().records_made - made_before));
}

}  // namespace steward::kv
