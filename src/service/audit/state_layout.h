// Where the parts of an AuditedService are among its pages and collections of records.
#pragma once

#include <cstddef>
#include <map>

#include "service/data/store_part.h"
#include "steward/state_machine.h"

namespace steward::audit {

// The pages of the live service come first. The head comes last, because all else is checked
// against it.
inline constexpr PageKey kPart = 1 << 20;
inline constexpr PageKey kWriters = kPart;
inline constexpr PageKey kBase = 2 * kPart;
inline constexpr PageKey kBaseWriters = 3 * kPart;
inline constexpr PageKey kEntries = 4 * kPart;
inline constexpr PageKey kPayloads = 8 * kPart;
inline constexpr PageKey kInheritance = 12 * kPart;
inline constexpr PageKey kExceptions = 13 * kPart;
inline constexpr PageKey kHead = 14 * kPart;
// Only a StoreWithoutGraph has this page. It holds the number at which the last graph has ended.
inline constexpr PageKey kEndOfLastGraph = 15 * kPart;

// How many collections of records the store with these pages uses. Before Feature::kKeyHistory, the
// number of the history's collection belongs to a restore.
inline std::size_t records_of_store(const std::map<PageKey, Bytes>& pages) {
  return kv::kRecordsOfHistory + (pages.contains(kv::kHistoryPage) ? 1 : 0);
}

// The number in AuditedService::records_of_state of the collection `own` of a key-value store.
constexpr std::size_t records_of_base(std::size_t own) {
  if (own == kv::kRecordsOfMembers) return 35;
  return own == 0 ? 6 : 22 + own;
}
constexpr std::size_t records_of_live(std::size_t own) {
  if (own == kv::kRecordsOfHistory) return 36;
  return own == 0 ? 9 : 26 + own;
}

}  // namespace steward::audit
