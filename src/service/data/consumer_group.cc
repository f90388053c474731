#include "service/data/consumer_group.h"

#include "common/probe.h"
#include "common/varint.h"

namespace steward::kv {
namespace {

// The keys begin with these bytes, which precede those of stream.cc.
constexpr char kOfConsumer = 'c';
constexpr char kOfGroup = 'g';
constexpr char kOfPending = 'p';
constexpr char kOfOwnPending = 'q';

// No framed name is the beginning of another.
Bytes framed_in_key(BytesView name) {
  Bytes framed;
  append_number(framed, name.size());
  return framed.append(name);
}

StreamId id_at_end_of(BytesView key) {
  return StreamId::stored_at(key, key.size() - StreamId::kBytes);
}

PendingEntry decode_pending(StreamId id, BytesView stored) {
  PendingEntry entry{id, {}, take_number(stored), take_number(stored)};
  entry.consumer = stored;
  return entry;
}

}  // namespace

ConsumerGroup::ConsumerGroup(const Stream& stream, BytesView name)
    : cells_(stream.cells()), name_(name), framed_name_(framed_in_key(name)) {}

// --- groups

std::uint64_t ConsumerGroup::count_in(const Stream& stream) {
  return stream.cells().beginning_with({kOfGroup}).count;
}

void ConsumerGroup::walk_all(const Stream& stream, const VisitGroup& visit) {
  const SortedMap cells = stream.cells();
  cells.walk(cells.beginning_with({kOfGroup}), [&](const Cell& cell) {
    return visit({stream, cells.whole(cell.key).substr(1)});
  });
}

bool ConsumerGroup::exists() const { return cells_.find(kOfGroup + name_).has_value(); }

GroupProgress ConsumerGroup::progress() const {
  const auto cell = cells_.find(kOfGroup + name_);
  if (!cell) return {};
  return {StreamId::stored_at(cell->value.kept, 0), read_u64(cell->value.kept, StreamId::kBytes)};
}

void ConsumerGroup::set_progress(const GroupProgress& progress) {
  STEWARD_CHECK(cells_.size() > 0);
  Bytes stored = progress.last.stored();
  append_u64(stored, progress.entries_read);
  cells_.put(kOfGroup + name_, stored);
}

void ConsumerGroup::destroy() {
  for (const char kind : {kOfConsumer, kOfPending, kOfOwnPending}) {
    cells_.erase(cells_.beginning_with(kind + framed_name_));
  }
  cells_.erase(kOfGroup + name_);
}

// --- consumers

std::uint64_t ConsumerGroup::count_consumers() const {
  return cells_.beginning_with(kOfConsumer + framed_name_).count;
}

void ConsumerGroup::walk_consumers(const VisitConsumer& visit) const {
  cells_.walk(cells_.beginning_with(kOfConsumer + framed_name_), [&](const Cell& cell) {
    return visit(cells_.whole(cell.key).substr(1 + framed_name_.size()),
                 read_u64(cell.value.kept, 0));
  });
}

bool ConsumerGroup::has_consumer(BytesView consumer) const {
  return cells_.find((kOfConsumer + framed_name_).append(consumer)).has_value();
}

bool ConsumerGroup::see_consumer(BytesView consumer, UnixMs now) {
  Bytes stored;
  append_u64(stored, now);
  return cells_.put((kOfConsumer + framed_name_).append(consumer), stored);
}

void ConsumerGroup::remove_consumer(BytesView consumer) {
  STEWARD_CHECK(count_pending(consumer) == 0);
  cells_.erase((kOfConsumer + framed_name_).append(consumer));
}

// --- pending entries

Bytes ConsumerGroup::prefix_of_pending(Owner owner) const {
  return owner ? kOfOwnPending + framed_name_ + framed_in_key(*owner) : kOfPending + framed_name_;
}

std::uint64_t ConsumerGroup::count_pending(Owner owner) const {
  return cells_.beginning_with(prefix_of_pending(owner)).count;
}

std::optional<IdRange> ConsumerGroup::span_of_pending() const {
  const Ranks ranks = cells_.beginning_with(prefix_of_pending({}));
  if (ranks.count == 0) return std::nullopt;
  const auto id_of = [this](std::uint64_t rank) {
    return id_at_end_of(cells_.whole(cells_.at(rank).value().key));
  };
  return IdRange{id_of(ranks.first), id_of(ranks.first + ranks.count - 1)};
}

std::optional<PendingEntry> ConsumerGroup::find_pending(StreamId id) const {
  const auto cell = cells_.find(prefix_of_pending({}) + id.stored());
  return cell ? std::optional(decode_pending(id, cells_.whole(cell->value))) : std::nullopt;
}

void ConsumerGroup::walk_pending(IdRange range, Owner owner, const VisitPending& visit) const {
  if (range.first > range.last) return;
  const Bytes prefix = prefix_of_pending(owner);
  const std::uint64_t first = cells_.count_below(prefix + range.first.stored());
  const std::uint64_t end = cells_.count_below(prefix + range.last.stored() + '\0');
  cells_.walk({first, end - first}, [&](const Cell& cell) {
    const StreamId id = id_at_end_of(cells_.whole(cell.key));
    return visit(owner ? find_pending(id).value() : decode_pending(id, cells_.whole(cell.value)));
  });
}

std::optional<PendingEntry> ConsumerGroup::pending_from(std::optional<StreamId> id,
                                                        Owner owner) const {
  if (!id) return std::nullopt;
  const Bytes prefix = prefix_of_pending(owner);
  const auto cell = cells_.at(cells_.count_below(prefix + id->stored()));
  const BytesView key = cell ? cells_.whole(cell->key) : BytesView();
  if (!key.starts_with(prefix)) return std::nullopt;
  auto entry = find_pending(id_at_end_of(key));
  STEWARD_CHECK(entry.has_value());
  return entry;
}

void ConsumerGroup::put_pending(const PendingEntry& entry) {
  const Bytes id = entry.id.stored();
  const auto before = find_pending(entry.id);
  if (before && before->consumer != entry.consumer) {
    probe<"pending entry passes to another consumer">();
    cells_.erase(prefix_of_pending(before->consumer) + id);
  }
  Bytes stored;
  append_number(stored, entry.delivered_at);
  append_number(stored, entry.deliveries);
  cells_.put(prefix_of_pending({}) + id, stored + entry.consumer);
  cells_.put(prefix_of_pending(entry.consumer) + id, {});
}

bool ConsumerGroup::acknowledge(StreamId id) {
  const auto entry = find_pending(id);
  if (!entry) return false;
  cells_.erase(prefix_of_pending({}) + id.stored());
  cells_.erase(prefix_of_pending(entry->consumer) + id.stored());
  return true;
}

}  // namespace steward::kv
