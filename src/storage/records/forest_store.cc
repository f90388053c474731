// What a forest keeps among the pairs of its store:
//   t   <first:8> <end:8> of the tape, then <is a draft:1> <its number:1> <root> for each
//   U   <first:8> <depth:1> of each range at which one of the last runs has failed
//   u   what earlier releases kept instead; it is ignored

#include <algorithm>

#include "common/byte_reader.h"
#include "storage/records/forest.h"

namespace steward::records {
namespace {

constexpr BytesView kRootsKey = "t";
constexpr BytesView kFailuresKey = "U";
constexpr std::size_t kMostFailures = 8;

// The cursor of compaction is the forest's. The format has it with each root.
void append_root(Bytes& out, const Root& root, std::uint64_t cursor) {
  append_framed(out, root.link.digest.view());
  append_u32(out, root.link.size);
  for (const auto number :
       {root.link.address, root.link.oldest, root.records, root.bytes, cursor}) {
    append_u64(out, number);
  }
}

Root read_root(ByteReader& in, std::uint64_t& cursor) {
  Root root;
  const auto digest = crypto::Digest::from(in.framed());
  if (!digest) in.fail();
  root.link.digest = digest.value_or(crypto::Digest{});
  root.link.digested = true;
  root.link.size = in.u32();
  for (auto* number :
       {&root.link.address, &root.link.oldest, &root.records, &root.bytes, &cursor}) {
    *number = in.u64();
  }
  return root;
}

}  // namespace

bool Forest::load_roots(BytesView encoded) {
  ByteReader in(encoded);
  saved_.first = in.u64();
  saved_.end = end_ = in.u64();
  needed_ = saved_;
  dropped_ = saved_.first;
  std::uint64_t cursor = 0;
  while (in.ok() && !in.at_end()) {
    const bool draft = in.u8() != 0;
    const std::uint8_t number = in.u8();
    if (draft) {
      drafts_[number] = read_root(in, cursor);
    } else {
      loaded_.push_back(pin(read_root(in, cursor)));
    }
  }
  compactor_.set_cursor(cursor);
  return in.ok() && saved_.first <= saved_.end;
}

Status Forest::open(const storage::Store& store) {
  const auto roots = store.scan(kRootsKey);
  const auto failures = store.scan(kFailuresKey);
  if (!roots || !failures) return (roots ? failures : roots).error();
  if (!roots->empty() && !load_roots(roots->front().second)) {
    return Error{ErrorCode::kCorrupt, "the store holds a malformed list of records"};
  }
  for (const auto& [key, ranges] : *failures) {
    for (ByteReader in(ranges); in.ok() && !in.at_end();) {
      failures_.push_back({in.u64(), std::min<unsigned>(in.u8(), kMaxDepth)});
    }
  }
  loaded_failures_ = failures_;
  suspect_failures();
  auto tape = store.open_tape(saved_);
  if (!tape) return tape.error();
  tape_ = std::move(*tape);
  background_ = dynamic_cast<storage::BackgroundReads*>(tape_.get());
  return {};
}

void Forest::save(storage::WriteBatch& batch) {
  save_unsynced(batch);
  dropped_ = needed_.first;
}

void Forest::save_unsynced(storage::WriteBatch& batch) {
  write_roots();
  if (end_ == 0) return;  // as before there were records
  Bytes encoded;
  append_u64(encoded, needed_.first);
  append_u64(encoded, needed_.end);
  const auto keep = [&](const Root& root, std::optional<std::uint8_t> draft) {
    if (root.link.empty()) return;
    append_u8(encoded, draft.has_value());
    append_u8(encoded, draft.value_or(0));
    append_root(encoded, root, compactor_.cursor());
  };
  for (const auto& [summary, held] : snapshots_) keep(held.lock()->root, std::nullopt);
  for (const auto& [number, root] : drafts_) keep(root, number);
  batch.puts.emplace_back(kRootsKey, std::move(encoded));
  batch.tape = tape_;
  batch.span = saved_ = needed_;
}

void Forest::note_failure(Range range, storage::WriteBatch& batch) {
  if (failures_.size() >= kMostFailures) failures_.erase(failures_.begin());
  failures_.push_back(range);
  Bytes encoded;
  for (const auto& [first, depth] : failures_) {
    append_u64(encoded, first);
    append_u8(encoded, static_cast<std::uint8_t>(depth));
  }
  batch.puts.emplace_back(kFailuresKey, std::move(encoded));
}

void Forest::forget_failures(storage::WriteBatch& batch) {
  if (!std::exchange(failures_, {}).empty()) batch.puts.emplace_back(kFailuresKey, std::nullopt);
}

}  // namespace steward::records
