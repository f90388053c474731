#include "service/data/history_store.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/check.h"
#include "service/request/history_limits.h"

namespace steward::kv {
namespace {

bool is_sound_table(const HistoryPage& table) {
  const auto conflict = [](const KeptPrefix& lower, const KeptPrefix& upper) {
    return upper.prefix() < lower.prefix() || upper.prefix().starts_with(lower.prefix());
  };
  return table.prefixes_size() <= kMaxKeptPrefixes &&
         std::ranges::adjacent_find(table.prefixes(), conflict) == table.prefixes().end();
}

}  // namespace

void HistoryStore::set_table(HistoryPage table) {
  STEWARD_CHECK(is_sound_table(table));
  table_ = std::make_shared<HistoryPage>(std::move(table));
}

// No prefix begins another, so only the last one that is not above the key can begin it.
const KeptPrefix* HistoryStore::covering(BytesView key) const {
  const auto& all = table_->prefixes();
  const auto above = std::ranges::partition_point(
      all, [key](const KeptPrefix& kept) { return kept.prefix() <= key; });
  if (above == all.begin()) return nullptr;
  const KeptPrefix& candidate = *std::prev(above);
  return key.starts_with(candidate.prefix()) ? &candidate : nullptr;
}

const KeptPrefix* HistoryStore::find(BytesView prefix) const {
  const KeptPrefix* const kept = covering(prefix);
  return kept != nullptr && kept->prefix() == prefix ? kept : nullptr;
}

bool HistoryStore::needs_upkeep(UnixMs now) const {
  return nodes_.has_garbage() ||
         std::ranges::any_of(table_->prefixes(), [now](const KeptPrefix& kept) {
           return !is_indexed(kept) || may_need_trimming(kept, now);
         });
}

Bytes HistoryStore::page() const {
  HistoryPage page = *table_;
  page.set_records_made(nodes_.counters().records_made);
  page.set_garbage_lists(nodes_.counters().garbage_lists);
  return page.SerializeAsString();
}

bool HistoryStore::load(BytesView page) {
  HistoryPage table;
  if (!table.ParseFromString(Bytes(page)) || !is_sound_table(table)) return false;
  nodes_.counters() = {table.records_made(), table.garbage_lists()};
  table.clear_records_made();
  table.clear_garbage_lists();
  set_table(std::move(table));
  return true;
}

}  // namespace steward::kv
