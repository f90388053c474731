// The tree of one prefix: its entries as a stream, the index of its keys, and how many bytes each
// writer has in it (docs/protocols/history.md#state). Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "service/data/history_store.h"
#include "service/data/stream.h"
#include "service/history/history_entry.h"

namespace steward::kv {

class PrefixHistory {
 public:
  // False ends a walk. So does a draft that is over its budget.
  using VisitEntry = std::function<bool(StreamId, const HistoryEntry&)>;
  using VisitName = std::function<bool(BytesView)>;

  // Both outlive it, and the draft is one of the history's nodes.
  PrefixHistory(Draft& draft, const KeptPrefix& kept);
  PrefixHistory(const PrefixHistory&) = delete;
  PrefixHistory& operator=(const PrefixHistory&) = delete;

  // --- Entries

  const Stream::Counters& counters() const { return entries_.counters(); }
  std::optional<HistoryEntry> find(StreamId id) const;
  // It is 0-0 for a missing key, unless the entry of its removal is still kept.
  StreamId revision(BytesView key, bool exists) const;
  // Visits the key's changes below `before`, the newest first, with the adoptions and restores.
  void walk_changes(BytesView key, StreamId before, const VisitEntry& visit) const;

  // The next entry gets a higher number than this, and than all earlier ones.
  void skip_numbers(std::uint64_t used);
  StreamId add_mark(const HistoryEntry& entry, UnixMs now);
  StreamId add_reset(BytesView event, UnixMs now);  // Any key may have changed.
  // The entries from the time `from` on may have been made as late as `now`.
  void note_jump_of_time(UnixMs from, UnixMs now);
  void add_change(BytesView key, bool exists, HistoryEntry entry, UnixMs now);
  void replace(StreamId id, const HistoryEntry& entry);
  // Removes up to so many entries whose time has come. Long ones may end it earlier.
  void trim(UnixMs now, std::uint64_t most);
  std::optional<UnixMs> next_trim(UnixMs now) const;  // as KeptPrefix.trim_at_ms

  // --- Names. A key that has expired keeps its name until it is removed.

  std::uint64_t count_names(BytesView beginning) const;
  // Visits the names with this beginning from `first` on, in the order of their bytes.
  void walk_names(BytesView beginning, BytesView first, const VisitName& visit) const;
  void set_indexed(BytesView key, bool exists);

  // --- Shares

  std::uint64_t share_of(const Writer& writer) const;
  std::vector<HistoryShare> shares() const;

  std::uint64_t added_entries() const { return added_; }
  void store_root() { draft_.edit(kept_.root()) = tree_.root(); }

 private:
  StreamId next_id(UnixMs now) const { return {now, counters().last.sequence + 1}; }
  StreamId id_under(char kind, BytesView key) const;
  StreamId last_change(BytesView key) const;
  StreamId start_of_changes(BytesView key, StreamId before) const;
  StreamId reset_before(StreamId id) const;
  void count_in_share(const HistoryEntry& entry, bool is_added);
  UnixMs latest_time_of(StreamId id) const;
  bool is_due(StreamId id, UnixMs now) const { return latest_time_of(id) + kept_.keep_ms() <= now; }
  void drop_references(StreamId id, const HistoryEntry& entry);

  Draft& draft_;
  const KeptPrefix& kept_;
  OrderedTree tree_;
  SortedMap cells_{tree_, draft_};
  Stream entries_{cells_};
  std::uint64_t added_ = 0;
};

}  // namespace steward::kv
