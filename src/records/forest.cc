#include "records/forest.h"

#include <algorithm>

#include "common/check.h"
#include "records/tree.h"
#include "storage/memory_tape.h"

namespace steward::records {
namespace {

constexpr std::size_t kRecentPart = 256;  // of the cache
constexpr std::size_t kFlushBytes = 1 << 20;
constexpr std::uint64_t kCatchUpBytes = 256 << 10;  // moved in one call beyond what was written

}  // namespace

Bytes Root::summary() const {
  Bytes out = link.digest.str();
  append_u64(out, records);
  append_u64(out, bytes);
  return out;
}

Root Root::of(BytesView summary) {
  constexpr std::size_t kDigest = sizeof(crypto::Digest);
  STEWARD_CHECK(summary.size() == kDigest + 16);
  Root root{{}, read_u64(summary, kDigest), read_u64(summary, kDigest + 8)};
  root.link.digest = *crypto::Digest::from(summary.substr(0, kDigest));
  return root;
}

Forest::Forest(std::size_t cache_bytes)
    : tape_(std::make_shared<storage::MemoryTape>()),
      cache_(cache_bytes - cache_bytes / kRecentPart),
      recent_(cache_bytes / kRecentPart) {}

// --- snapshots

Pin Forest::pin(const Root& root) {
  std::weak_ptr<Snapshot>& known = snapshots_[root.summary()];
  std::shared_ptr<Snapshot> snapshot = known.lock();
  if (!snapshot) known = snapshot = std::make_shared<Snapshot>(Snapshot{*this, root});
  // Or a tree that does not change would hold the tape for ever.
  if (root.link.oldest >= snapshot->root.link.oldest) snapshot->root = root;
  return snapshot;
}

Pin Forest::find(BytesView summary) const {
  const auto known = snapshots_.find(summary);
  return known == snapshots_.end() ? nullptr : known->second.lock();
}

std::uint64_t Forest::live_bytes() const {
  std::uint64_t live = 0;
  for (const auto& [number, tree] : trees_) live += tree->stored_bytes();
  return live;
}

bool Forest::is_overfull() const { return end_ - saved_.first > 4 * live_bytes() + (1U << 30); }

// A byte is moved for each that is written, so a round takes as much tape again as there are
// records, and nothing is older than a round. Each tree has its part, so all take equally long.
void Forest::compact() {
  const std::uint64_t written = written_ - std::exchange(written_at_compaction_, written_);
  const auto waste = static_cast<double>(written + std::exchange(erased_, 0));
  const std::uint64_t live = live_bytes();
  for (const auto& [number, tree] : trees_) {
    if (tree->size() == 0 || end_ - tree->oldest() <= live + live / 4 + 2 * kGrain) continue;
    const double part = static_cast<double>(tree->stored_bytes()) / static_cast<double>(live);
    tree->compact(waste * part, written + kCatchUpBytes);
  }
}

// --- nodes

std::shared_ptr<Node> Forest::read_tape(const Link& link) {
  scratch_.resize(link.size);
  if (Status read = tape_->read(link.address, scratch_); !read)
    throw unreadable(read.error(), link);
  std::optional<Node> node = decode_stored(scratch_, link);
  if (node) return std::make_shared<Node>(std::move(*node));
  throw unreadable({ErrorCode::kCorrupt,
                    "the stored data is damaged and must not be trusted (the records at byte " +
                        std::to_string(link.address) + " do not match their digest)"},
                   link);
}

std::shared_ptr<const Node> Forest::read(const Link& link, Use use) {
  if (link.unwritten) return link.unwritten;
  if (auto cached = cache_.find(link)) return cached;
  if (auto cached = recent_.find(link)) return cached;
  std::shared_ptr<Node> node = read_tape(link);
  if (use == Use::kAgain) (cache_.admits() ? cache_ : recent_).put(link, node);
  return node;
}

Node& Forest::unwrite(Link& link) {
  if (!link.unwritten) {
    link.unwritten = cache_.take(link);
    link.hot = link.unwritten != nullptr;
    if (!link.unwritten) link.unwritten = recent_.take(link);
    if (!link.unwritten) link.unwritten = read_tape(link);
  }
  link.spilled = false;
  if (link.unwritten.use_count() > 1) link.unwritten = std::make_shared<Node>(*link.unwritten);
  return *link.unwritten;
}

void Forest::write(Link& link) {
  if (!link.unwritten) return;
  std::shared_ptr<Node> node = std::move(link.unwritten);
  for (Link& below : node->links) write(below);
  scratch_.clear();
  append_content(scratch_, *node);
  const std::size_t before = out_.size();
  append_stored(out_, scratch_, *node, end_);
  link.size = static_cast<std::uint32_t>(out_.size() - before);
  link.address = std::exchange(end_, end_ + link.size);
  link.oldest = link.address / kGrain * kGrain;
  for (const Link& below : node->links) {
    if (!below.empty()) link.oldest = std::min(link.oldest, below.oldest);
  }
  (link.digested ? compacted_ : written_) += link.size;
  if (!std::exchange(link.digested, true)) link.digest = content_digest(scratch_);
  if (std::exchange(link.hot, false)) cache_.put(link, std::move(node));
  if (out_.size() >= kFlushBytes) flush();
}

void Forest::flush() {
  if (!out_.empty()) tape_->append(out_);
  out_.clear();
}

}  // namespace steward::records
