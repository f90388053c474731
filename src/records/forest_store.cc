// What a forest keeps among the pairs of its store:
//   t   <first:8> <end:8> of the tape, then <is a draft:1> <its number:1> <root> for each
//   u   a root that leads to the node at which the last run has failed

#include <algorithm>

#include "common/byte_reader.h"
#include "records/forest.h"
#include "records/tree.h"

namespace steward::records {
namespace {

constexpr BytesView kRootsKey = "t";
constexpr BytesView kNoteKey = "u";

// At the start. The rest is checked when it is used, at the latest by compaction.
constexpr std::int64_t kCheckedBytes = 16 << 20;

void append_root(Bytes& out, const Root& root) {
  append_framed(out, root.link.digest.view());
  append_u32(out, root.link.size);
  for (const auto number :
       {root.link.address, root.link.oldest, root.records, root.bytes, root.compacted}) {
    append_u64(out, number);
  }
}

Root read_root(ByteReader& in) {
  Root root;
  const auto digest = crypto::Digest::from(in.framed());
  if (!digest) in.fail();
  root.link.digest = digest.value_or(crypto::Digest{});
  root.link.digested = true;
  root.link.size = in.u32();
  for (auto* number :
       {&root.link.address, &root.link.oldest, &root.records, &root.bytes, &root.compacted}) {
    *number = in.u64();
  }
  return root;
}

}  // namespace

Unreadable unreadable(Error error, const Link& link) {
  Unreadable failure{std::move(error), {}};
  append_root(*failure.note.puts.emplace_back(kNoteKey, Bytes()).second, {link});
  return failure;
}

bool Forest::load_roots(BytesView encoded) {
  ByteReader in(encoded);
  saved_.first = in.u64();
  saved_.end = end_ = in.u64();
  while (in.ok() && !in.at_end()) {
    const bool draft = in.u8() != 0;
    const std::uint8_t number = in.u8();
    if (draft) {
      drafts_[number] = read_root(in);
    } else {
      of_checkpoint_.push_back(pin(read_root(in)));
    }
  }
  return in.ok() && saved_.first <= saved_.end;
}

void Forest::check(const Link& link, std::int64_t& budget) {
  if (link.empty() || budget <= 0) return;
  budget -= link.size;
  const auto node = read_tape(link);
  for (const Link& below : node->links) check(below, budget);
}

Status Forest::open(const storage::Store& store) {
  const auto roots = store.scan(kRootsKey);
  const auto notes = store.scan(kNoteKey);
  if (!roots || !notes) return (roots ? notes : roots).error();
  if (!roots->empty() && !load_roots(roots->front().second)) {
    return Error{ErrorCode::kCorrupt, "the store holds a malformed list of records"};
  }
  auto tape = store.open_tape(saved_);
  if (!tape) return tape.error();
  tape_ = std::move(*tape);
  try {
    for (const auto& [key, note] : *notes) {
      noted_ = true;
      ByteReader in(note);
      const Link link = read_root(in).link;
      if (link.address < saved_.end) read_tape(link);
    }
    std::int64_t budget = kCheckedBytes;
    for (const Pin& snapshot : of_checkpoint_) check(snapshot->root.link, budget);
  } catch (const Unreadable& failure) {
    return failure.error;
  }
  return {};
}

void Forest::save_checkpoint(storage::WriteBatch& batch) {
  of_checkpoint_.clear();
  for (const auto& [summary, held] : snapshots_) of_checkpoint_.push_back(held.lock());
  save(batch);
}

void Forest::save(storage::WriteBatch& batch) {
  std::uint64_t first = end_ / kGrain * kGrain;
  for (const auto& [number, tree] : trees_) {
    const Link& link = tree->write().link;
    if (!link.empty()) first = std::min(first, link.oldest);
  }
  if (end_ == 0) return;  // as before there were records
  Bytes roots;
  const auto keep = [&](const Root& root, std::optional<std::uint8_t> draft) {
    if (root.link.empty()) return;
    first = std::min(first, root.link.oldest);
    append_u8(roots, draft.has_value());
    append_u8(roots, draft.value_or(0));
    append_root(roots, root);
  };
  std::erase_if(snapshots_, [](const auto& entry) { return entry.second.expired(); });
  for (const auto& [summary, held] : snapshots_) keep(held.lock()->root, std::nullopt);
  for (const auto& [number, root] : drafts_) keep(root, number);
  Bytes span;
  append_u64(span, first);
  append_u64(span, end_);
  batch.puts.emplace_back(kRootsKey, span + roots);
  if (std::exchange(noted_, false)) batch.puts.emplace_back(kNoteKey, std::nullopt);
  batch.tape = tape_;
  batch.span = saved_ = {first, end_};
}

}  // namespace steward::records
