#include "service/history/prefix_history.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/byte_reader.h"
#include "common/check.h"
#include "common/probe.h"
#include "service/request/reply.h"

namespace steward::kv {
namespace {

// These begin the keys of the tree. They differ from those of a stream and its groups, and precede
// its entries, so that the commands on streams can read the tree as it is.
constexpr char kOfShare = 'a';
constexpr char kOfRemovedKey = 'd';
constexpr char kOfJump = 'j';
constexpr char kOfPresentKey = 'k';
constexpr char kOfReset = 'm';

// These are part of Feature::kKeyHistory.
constexpr std::uint64_t kBytesBesideEntry = 32;
constexpr std::size_t kBytesOfLongEntry = 16 << 10;

Bytes cell_of_history(char kind, BytesView rest) { return kind + Bytes(rest); }

Bytes cell_of_jump(UnixMs from) {
  Bytes key(1, kOfJump);
  append_u64(key, from);
  return key;
}

Bytes cell_of_share(BytesView client, BytesView user) {
  Bytes key(1, kOfShare);
  append_framed(key, client);
  append_framed(key, user);
  return key;
}

}  // namespace

PrefixHistory::PrefixHistory(Draft& draft, const KeptPrefix& kept)
    : draft_(draft), kept_(kept), tree_(draft, draft.read(kept.root())) {}

// --- reading entries

std::optional<HistoryEntry> PrefixHistory::find(StreamId id) const {
  return entries_.find(id).transform([](Stream::Fields fields) { return HistoryEntry(fields); });
}

StreamId PrefixHistory::id_under(char kind, BytesView key) const {
  const auto cell = cells_.find(cell_of_history(kind, key));
  return cell ? StreamId::stored_at(cell->value.kept, 0) : StreamId();
}

StreamId PrefixHistory::last_change(BytesView key) const {
  const StreamId present = id_under(kOfPresentKey, key);
  return present != StreamId() ? present : id_under(kOfRemovedKey, key);
}

// A write always indexes its key, so this is right even while the index is incomplete.
StreamId PrefixHistory::revision(BytesView key, bool exists) const {
  const StreamId base{kept_.base_ms(), kept_.base_number()};
  const StreamId last = id_under(exists ? kOfPresentKey : kOfRemovedKey, key);
  if (last > base) return last;
  return exists ? base : StreamId();
}

// Later jumps begin at later times, so the last one that begins early enough ends latest.
UnixMs PrefixHistory::latest_time_of(StreamId id) const {
  const std::uint64_t below = cells_.count_below(cell_of_jump(id.ms + 1));
  if (below == 0) return id.ms;
  const Cell nearest = cells_.at(below - 1).value();
  if (!nearest.key.kept.starts_with(kOfJump)) return id.ms;
  return std::max(id.ms, StreamId::stored_at(nearest.value.kept, 0).ms);
}

StreamId PrefixHistory::reset_before(StreamId id) const {
  const std::uint64_t below = cells_.count_below(cell_of_history(kOfReset, id.stored()));
  if (below == 0) return {};
  const BytesView nearest = cells_.at(below - 1).value().key.kept;
  return nearest.starts_with(kOfReset) ? StreamId::stored_at(nearest, 1) : StreamId();
}

// A reader names the last change that it has seen, or the ID just above one that it wants. Any
// other ID means a walk from the newest change.
StreamId PrefixHistory::start_of_changes(BytesView key, StreamId before) const {
  for (const StreamId id : {before, before.previous().value_or(before)}) {
    const auto entry = find(id);
    if (entry && entry->find(entry_field::kKey) == key) return id;
  }
  return last_change(key);
}

void PrefixHistory::walk_changes(BytesView key, StreamId before, const VisitEntry& visit) const {
  StreamId next = start_of_changes(key, before);
  for (StreamId reset = reset_before(before); !draft_.is_over_budget();) {
    const StreamId id = std::max(next, reset);
    // Entries leave in their order, so none precedes a missing one.
    auto entry = find(id);
    if (!entry) return;
    if (const UnixMs latest = latest_time_of(id); latest > id.ms) {
      entry->add(entry_field::kLatest, std::to_string(latest));
    }
    if (id == reset) {
      reset = reset_before(id);
    } else {
      next = entry->previous();
    }
    if (id < before && !visit(id, *entry)) return;
  }
}

// --- changing entries

void PrefixHistory::skip_numbers(std::uint64_t used) {
  Stream::Counters skipped = counters();
  skipped.last.sequence = std::max(skipped.last.sequence, used);
  entries_.set_counters(skipped);
}

StreamId PrefixHistory::add_mark(const HistoryEntry& entry, UnixMs now) {
  STEWARD_CHECK(now >= counters().last.ms);
  const StreamId id = next_id(now);
  entries_.add(id, entry.encoded());
  count_in_share(entry, true);
  ++added_;
  return id;
}

StreamId PrefixHistory::add_reset(BytesView event, UnixMs now) {
  const StreamId id = add_mark(HistoryEntry(event, {}), now);
  cells_.put(cell_of_history(kOfReset, id.stored()), {});
  return id;
}

void PrefixHistory::note_jump_of_time(UnixMs from, UnixMs now) {
  bool has_only_jumps = true;
  entries_.walk({.first = {from, 0}}, false, [&](StreamId /*id*/, Stream::Fields fields) {
    has_only_jumps = HistoryEntry(fields).find(entry_field::kJumpedFrom).has_value();
    return has_only_jumps;
  });
  if (has_only_jumps) return;
  probe<"jump of agreed time recorded">();
  HistoryEntry entry(entry_event::kJumpOfTime, {});
  entry.add(entry_field::kJumpedFrom, std::to_string(from));
  cells_.put(cell_of_jump(from), add_mark(entry, now).stored());
}

void PrefixHistory::add_change(BytesView key, bool exists, HistoryEntry entry, UnixMs now) {
  probe<"change of a key recorded">();
  const Bytes row = cell_of_history(exists ? kOfPresentKey : kOfRemovedKey, key);
  const OrderedTree::Place place = cells_.place_of(row);
  const char other = exists ? kOfRemovedKey : kOfPresentKey;
  const StreamId previous =
      place.entry ? StreamId::stored_at(place.entry->value.kept, 0) : id_under(other, key);
  if (previous != StreamId()) entry.add(entry_field::kPrevious, previous.text());
  if (cells_.put(place, row, next_id(now).stored())) cells_.erase(cell_of_history(other, key));
  add_mark(entry, now);
}

void PrefixHistory::replace(StreamId id, const HistoryEntry& entry) {
  count_in_share(find(id).value(), false);
  count_in_share(entry, true);
  entries_.replace(id, entry.encoded());
}

void PrefixHistory::drop_references(StreamId id, const HistoryEntry& entry) {
  count_in_share(entry, false);
  if (const auto key = entry.find(entry_field::kKey)) {
    if (id_under(kOfRemovedKey, *key) == id) cells_.erase(cell_of_history(kOfRemovedKey, *key));
  } else if (const auto from = entry.find(entry_field::kJumpedFrom)) {
    const Bytes jump = cell_of_jump(static_cast<UnixMs>(parse_integer(*from).value()));
    if (id_under(kOfJump, BytesView(jump).substr(1)) == id) cells_.erase(jump);
  } else {
    cells_.erase(cell_of_history(kOfReset, id.stored()));
  }
}

void PrefixHistory::trim(UnixMs now, std::uint64_t most) {
  if (counters().length == 0 || !is_due(entries_.first_id(), now)) return;
  std::vector<std::pair<StreamId, HistoryEntry>> due;
  std::size_t bytes = 0;
  entries_.walk({}, false, [&](StreamId id, Stream::Fields fields) {
    if (!is_due(id, now)) return false;
    due.emplace_back(id, fields);
    bytes += fields.size();
    return due.size() < most && bytes < most * kBytesOfLongEntry;
  });
  probe<"history trimmed">();
  for (const auto& [id, entry] : due) drop_references(id, entry);
  entries_.erase_oldest(due.size());
  // A watcher that has seen this entry has missed nothing.
  Stream::Counters trimmed = counters();
  trimmed.last_deleted = due.back().first;
  entries_.set_counters(trimmed);
}

// Without a retention, each write removes its own entry.
std::optional<UnixMs> PrefixHistory::next_trim(UnixMs now) const {
  if (counters().length > 0) return latest_time_of(entries_.first_id()) + kept_.keep_ms();
  return kept_.keep_ms() == 0 ? std::nullopt : std::optional(now + kept_.keep_ms());
}

// --- names

std::uint64_t PrefixHistory::count_names(BytesView beginning) const {
  return cells_.beginning_with(cell_of_history(kOfPresentKey, beginning)).count;
}

void PrefixHistory::walk_names(BytesView beginning, BytesView first, const VisitName& visit) const {
  const Ranks all = cells_.beginning_with(cell_of_history(kOfPresentKey, beginning));
  const std::uint64_t end = all.first + all.count;
  const std::uint64_t from =
      std::clamp(cells_.count_below(cell_of_history(kOfPresentKey, first)), all.first, end);
  cells_.walk({from, end - from},
              [&](const Cell& cell) { return visit(cells_.whole(cell.key).substr(1)); });
}

// A name moves with the link to its last change.
void PrefixHistory::set_indexed(BytesView key, bool exists) {
  const StreamId last = last_change(key);
  cells_.erase(cell_of_history(exists ? kOfRemovedKey : kOfPresentKey, key));
  if (!exists && !entries_.has(last)) return;
  cells_.put(cell_of_history(exists ? kOfPresentKey : kOfRemovedKey, key), last.stored());
}

// --- shares

std::uint64_t PrefixHistory::share_of(const Writer& writer) const {
  const auto cell = cells_.find(cell_of_share(writer.client, writer.user));
  return cell ? read_u64(cell->value.kept, 0) : 0;
}

std::vector<HistoryShare> PrefixHistory::shares() const {
  std::vector<HistoryShare> all;
  cells_.walk(cells_.beginning_with(Bytes(1, kOfShare)), [&](const Cell& cell) {
    ByteReader names(cells_.whole(cell.key).substr(1));
    HistoryShare& share = all.emplace_back();
    share.set_client(Bytes(names.framed()));
    share.set_user(Bytes(names.framed()));
    share.set_bytes(read_u64(cell.value.kept, 0));
    return true;
  });
  return all;
}

void PrefixHistory::count_in_share(const HistoryEntry& entry, bool is_added) {
  const Bytes key = cell_of_share(entry.find(entry_field::kClient).value_or(""),
                                  entry.find(entry_field::kUser).value_or(""));
  const OrderedTree::Place place = cells_.place_of(key);
  const std::uint64_t before = place.entry ? read_u64(place.entry->value.kept, 0) : 0;
  const auto reserved = parse_integer(entry.find(entry_field::kReserved).value_or("0")).value();
  const std::uint64_t bytes =
      kBytesBesideEntry + entry.encoded().size() + static_cast<std::uint64_t>(reserved);
  STEWARD_CHECK(is_added || bytes <= before);
  if (!is_added && bytes == before) return void(cells_.erase(key));
  Bytes stored;
  append_u64(stored, is_added ? before + bytes : before - bytes);
  cells_.put(place, key, stored);
}

}  // namespace steward::kv
