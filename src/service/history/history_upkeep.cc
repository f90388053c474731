#include "service/history/history_upkeep.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "service/history/history_edit.h"

namespace steward::kv {
namespace {

// All of these are part of Feature::kKeyHistory.
constexpr std::uint64_t kEntriesOfUpkeep = 1024;
constexpr std::uint64_t kScannedKeysOfUpkeep = 16'384;
constexpr UnixMs kUsualLagMs = 5000;  // A time is settled two ticks later.
// The cluster that a snapshot came from may have given out later numbers.
constexpr std::uint64_t kNumbersSkippedByRestore = std::uint64_t{1} << 36;

// Keys never change their position, and a write indexes its key itself, so one pass is enough.
void index_next_keys(const Keyspace& map, KeptPrefix& kept, PrefixHistory& history) {
  std::uint64_t scanned = 0;
  std::uint64_t indexed = 0;
  std::uint64_t last = kept.scans_from();
  kept.clear_scans_from();
  map.scan(last, [&](RecordKey key) {
    const bool has_enough = scanned >= kScannedKeysOfUpkeep || indexed >= kEntriesOfUpkeep;
    if (std::exchange(last, key.position) != key.position && has_enough) {
      probe<"indexing outlasts a step">();
      kept.set_scans_from(key.position);
      return false;
    }
    ++scanned;
    if (!key.name.starts_with(kept.prefix())) return true;
    ++indexed;
    history.set_indexed(key.name, true);
    return true;
  });
}

void prune_next_names(const Keyspace& map, KeptPrefix& kept, PrefixHistory& history) {
  std::vector<Bytes> names;
  history.walk_names("", kept.prunes_from(), [&names](BytesView name) {
    names.emplace_back(name);
    return names.size() < kEntriesOfUpkeep;
  });
  kept.clear_prunes_from();
  if (names.size() == kEntriesOfUpkeep) kept.set_prunes_from(names.back());
  for (const Bytes& name : names) {
    if (!map.stored_length(name)) history.set_indexed(name, false);
  }
}

// Every key gets a new revision, because its last entry may no longer describe it.
void reset_revisions(BytesView event, UnixMs now, KeptPrefix& kept, PrefixHistory& history) {
  const StreamId base = history.add_reset(event, now);
  kept.set_base_ms(base.ms);
  kept.set_base_number(base.sequence);
}

}  // namespace

// Indexes are built one after the other, and all prefixes share the trimming.
void keep_up_history(Keyspace& map) {
  const UnixMs now = map.time();
  if (!map.history().needs_upkeep(now)) return;
  map.history().nodes().free_garbage(2 * kEntriesOfUpkeep);
  HistoryPage table = map.history().table();
  auto& prefixes = *table.mutable_prefixes();
  HistoryEdit edit(map);
  const auto incomplete = std::ranges::find_if_not(prefixes, is_indexed);
  if (incomplete != prefixes.end()) {
    const auto step = incomplete->has_scans_from() ? index_next_keys : prune_next_names;
    step(map, *incomplete, edit.open(*incomplete));
  }
  const auto is_due = [now](const KeptPrefix& kept) { return may_need_trimming(kept, now); };
  const auto due = static_cast<std::uint64_t>(std::ranges::count_if(prefixes, is_due));
  for (KeptPrefix& kept : prefixes) {
    if (!is_due(kept)) continue;
    PrefixHistory& history = edit.open(kept);
    history.trim(now, kEntriesOfUpkeep / due);
    const auto next = history.next_trim(now);
    next ? kept.set_trim_at_ms(*next) : kept.clear_trim_at_ms();
  }
  edit.commit();
  map.history().set_table(std::move(table));
}

// The entries that a snapshot had not settled are settled with the restore.
void note_time_in_history(Keyspace& map, UnixMs unsettled) {
  HistoryPage table = map.history().table();
  HistoryEdit edit(map);
  for (KeptPrefix& kept : *table.mutable_prefixes()) {
    if (unsettled > std::max(kept.settled_ms(), kept.restored_ms())) kept.set_settled_ms(unsettled);
    if (map.time() <= kept.settled_ms() + kUsualLagMs) continue;
    edit.open(kept).note_jump_of_time(kept.settled_ms(), map.time());
  }
  edit.commit();
  map.history().set_table(std::move(table));
}

void note_adoption_in_history(Keyspace& map) {
  HistoryPage table = map.history().table();
  HistoryEdit edit(map);
  for (KeptPrefix& kept : *table.mutable_prefixes()) {
    reset_revisions(entry_event::kAdoption, map.time(), kept, edit.open(kept));
    kept.set_scans_from(0);
    kept.set_prunes_from("");
  }
  edit.commit();
  map.history().set_table(std::move(table));
}

void note_restore_in_history(Keyspace& map, std::uint64_t used_numbers) {
  HistoryPage table = map.history().table();
  if (table.used_numbers() == 0 && used_numbers == 0 && table.prefixes().empty()) return;
  HistoryEdit edit(map);
  std::uint64_t used = std::max(table.used_numbers(), used_numbers);
  for (const KeptPrefix& kept : table.prefixes()) {
    used = std::max(used, edit.open(kept).counters().last.sequence);
  }
  table.set_used_numbers(used + kNumbersSkippedByRestore);
  for (KeptPrefix& kept : *table.mutable_prefixes()) {
    edit.open(kept).skip_numbers(table.used_numbers());
    reset_revisions(entry_event::kRestore, map.time(), kept, edit.open(kept));
    kept.set_restored_ms(map.time());
  }
  edit.commit();
  map.history().set_table(std::move(table));
}

}  // namespace steward::kv
