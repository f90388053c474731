#include "service/data/node_store.h"

#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "common/split_mix.h"
#include "common/varint.h"

namespace steward::kv {
namespace {

// Mixing is one to one, so the position identifies the record.
RecordKey place_of_record(RecordNumber record) { return {mix(record), {}}; }
RecordKey place_of_garbage(std::uint64_t height) { return {mix(~height), "g"}; }

}  // namespace

Bytes NodeStore::get(RecordNumber record) const {
  auto content = records_.get(place_of_record(record));
  STEWARD_CHECK(content.has_value());
  return std::move(*content);
}

void NodeStore::put(RecordNumber record, BytesView content) {
  records_.put(place_of_record(record), content);
}

void NodeStore::erase(RecordNumber record) { records_.erase(place_of_record(record)); }

void NodeStore::clear() {
  records_.clear();
  counters_.garbage_lists = 0;
}

void NodeStore::discard(std::span<const RecordNumber> records) {
  if (records.empty()) return;
  Bytes list;
  for (const RecordNumber record : records) append_number(list, record);
  records_.put(place_of_garbage(counters_.garbage_lists++), list);
}

std::vector<RecordNumber> NodeStore::take_garbage() {
  const RecordKey top = place_of_garbage(--counters_.garbage_lists);
  const auto list = records_.get(top);
  STEWARD_CHECK(list.has_value());
  records_.erase(top);
  std::vector<RecordNumber> numbers;
  for (BytesView in = *list; !in.empty();) numbers.push_back(take_number(in));
  return numbers;
}

// The walk is depth-first, so a list grows by at most one node's references for each level.
void NodeStore::free_garbage(std::uint64_t most_records) {
  std::vector<RecordNumber> waiting;
  for (; most_records > 0 && (has_garbage() || !waiting.empty()); --most_records) {
    probe<"garbage of a collection freed">();
    if (waiting.empty()) waiting = take_garbage();
    const RecordNumber record = waiting.back();
    waiting.pop_back();
    if (record % 2 == 0) TreeNode(get(record)).add_references(waiting);
    erase(record);
  }
  discard(waiting);
}

}  // namespace steward::kv
