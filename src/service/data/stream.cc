#include "service/data/stream.h"

#include <algorithm>

#include "common/probe.h"

namespace steward::kv {
namespace {

// The counters follow the newest entry, so an append usually changes only one path of the tree.
constexpr char kOfEntry = 's';
constexpr BytesView kOfCounters = "t";

Bytes key_of_entry(StreamId id) { return kOfEntry + id.stored(); }

}  // namespace

Stream::Stream(SortedMap cells) : cells_(cells) {
  if (!exists()) return;
  const Cell last = cells_.at(cells_.size() - 1).value();
  STEWARD_CHECK(last.key.kept == kOfCounters);
  const BytesView stored = last.value.kept;
  constexpr std::size_t kWidth = sizeof(std::uint64_t);
  counters_ = {.length = read_u64(stored, 0),
               .entries_added = read_u64(stored, kWidth),
               .last = StreamId::stored_at(stored, 2 * kWidth),
               .last_deleted = StreamId::stored_at(stored, 2 * kWidth + StreamId::kBytes)};
}

void Stream::set_counters(const Counters& counters) {
  counters_ = counters;
  Bytes stored;
  append_u64(stored, counters.length);
  append_u64(stored, counters.entries_added);
  cells_.put(kOfCounters, stored + counters.last.stored() + counters.last_deleted.stored());
}

// --- reading

StreamId Stream::id_at(std::uint64_t index) const {
  if (index >= counters_.length) return {};
  return StreamId::stored_at(cells_.at(first_rank() + index).value().key.kept, 1);
}

bool Stream::has(StreamId id) const { return cells_.find(key_of_entry(id)).has_value(); }

std::optional<Stream::Fields> Stream::find(StreamId id) const {
  const auto cell = cells_.find(key_of_entry(id));
  return cell ? std::optional(cells_.whole(cell->value)) : std::nullopt;
}

std::uint64_t Stream::count_below(StreamId id) const {
  if (counters_.length == 0 || id == StreamId()) return 0;
  return cells_.count_below(key_of_entry(id)) - first_rank();
}

void Stream::walk(IdRange range, bool descends, const Visit& visit) const {
  if (counters_.length == 0 || range.first > range.last) return;
  const std::uint64_t first = count_below(range.first);
  const auto beyond = range.last.next();
  const std::uint64_t end = beyond ? count_below(*beyond) : counters_.length;
  cells_.walk({first_rank() + first, end - first, descends}, [&](const Cell& cell) {
    return visit(StreamId::stored_at(cell.key.kept, 1), cells_.whole(cell.value));
  });
}

// --- changing

void Stream::add(StreamId id, Fields fields) {
  STEWARD_CHECK(id > counters_.last);
  probe<"entry added to a stream">();
  cells_.put(key_of_entry(id), fields);
  set_counters({counters_.length + 1, counters_.entries_added + 1, id, counters_.last_deleted});
}

void Stream::replace(StreamId id, Fields fields) {
  const bool is_new = cells_.put(key_of_entry(id), fields);
  STEWARD_CHECK(!is_new);
}

bool Stream::erase(StreamId id) {
  if (!cells_.erase(key_of_entry(id))) return false;
  set_counters({counters_.length - 1, counters_.entries_added, counters_.last,
                std::max(id, counters_.last_deleted)});
  return true;
}

void Stream::erase_oldest(std::uint64_t count) {
  STEWARD_CHECK(exists() && count <= counters_.length);
  probe<"stream trimmed">();
  cells_.erase(Ranks{first_rank(), count});
  set_counters(
      {counters_.length - count, counters_.entries_added, counters_.last, counters_.last_deleted});
}

// --- The counts of a group follow Redis, which knows a position only where no gap precedes it.

bool Stream::has_gaps_from(StreamId id) const {
  const StreamId deleted = counters_.last_deleted;
  return counters_.length > 0 && deleted != StreamId() && deleted >= id && deleted >= first_id();
}

std::uint64_t Stream::entries_added_through(StreamId id) const {
  const auto& [length, added, last, last_deleted] = counters_;
  if (added == 0 || id == last || (length == 0 && id < last)) return added;
  if (id > last || id > first_id() || has_gaps_from({})) return GroupProgress::kUnknown;
  return added - length + (id == first_id() ? 1 : 0);
}

void Stream::advance(GroupProgress& progress, StreamId id) const {
  if (progress.entries_read != GroupProgress::kUnknown && !has_gaps_from(id)) {
    ++progress.entries_read;
  } else if (counters_.entries_added > 0) {
    progress.entries_read = entries_added_through(id);
  }
  progress.last = id;
}

std::optional<std::uint64_t> Stream::lag_of(const GroupProgress& progress) const {
  if (counters_.entries_added == 0) return 0;
  const bool is_known =
      progress.entries_read != GroupProgress::kUnknown && !has_gaps_from(progress.last);
  const std::uint64_t read =
      is_known ? progress.entries_read : entries_added_through(progress.last);
  if (read == GroupProgress::kUnknown) return std::nullopt;
  return counters_.entries_added - read;
}

}  // namespace steward::kv
