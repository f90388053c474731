#include "storage/records/forest.h"

#include <algorithm>

#include "common/check.h"
#include "storage/memory_tape.h"
#include "storage/records/tree.h"

namespace steward::records {
namespace {

constexpr std::size_t kRecentPart = 256;  // of the cache
constexpr std::size_t kFlushBytes = 1 << 20;
constexpr std::uint64_t kCatchUpBytes = 256 << 10;  // moved in one call beyond what was written
// Moving less at a time would mostly write the way there.
constexpr std::int64_t kLeastMoved = 32 << 10;
constexpr std::uint64_t kBytesAroundRecord = 48;
// The roots are written, and the tape is shortened, in steps of this part of the slack.
constexpr std::uint64_t kStepPart = 4;
constexpr std::size_t kMostSuspects = 1024;  // further ones are found again later

// A checkpoint can write megabytes at once, and one request should not wait for as many to be
// moved. What remains stays within eight times the most that is written between two calls.
std::uint64_t first_instalment(std::uint64_t written) {
  constexpr std::uint64_t kLeastInstalment = 1 << 20;
  return std::min(written, std::max(kLeastInstalment, written / 8));
}

Unreadable damaged_at(const Link& link, Range range) {
  return {{ErrorCode::kCorrupt, "the records at byte " + std::to_string(link.address) +
                                    " of the node log are damaged or lost"},
          range};
}

}  // namespace

std::uint64_t Root::stored_bytes() const { return bytes + records * kBytesAroundRecord; }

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

Forest::Forest(std::size_t cache_bytes, std::uint64_t slack_bytes)
    : slack_bytes_(slack_bytes),
      tape_(std::make_shared<storage::MemoryTape>()),
      cache_(cache_bytes - cache_bytes / kRecentPart),
      recent_(cache_bytes / kRecentPart) {}

// --- snapshots

Pin Forest::pin(const Root& root) {
  std::weak_ptr<Snapshot>& known = snapshots_[root.summary()];
  std::shared_ptr<Snapshot> snapshot = known.lock();
  if (!snapshot) known = snapshot = std::make_shared<Snapshot>(Snapshot{*this, root});
  // The younger copy holds less of the tape, which spares compaction a move.
  if (root.link.oldest >= snapshot->root.link.oldest) snapshot->root = root;
  return snapshot;
}

Pin Forest::find(BytesView summary) const {
  const auto known = snapshots_.find(summary);
  return known == snapshots_.end() ? nullptr : known->second.lock();
}

std::vector<Root*> Forest::roots(Scope scope) {
  std::vector<Root*> all;
  for (const auto& [number, tree] : trees_) all.push_back(&tree->root_);
  if (scope == Scope::kTrees) return all;
  std::erase_if(snapshots_, [](const auto& entry) { return entry.second.expired(); });
  for (const auto& [summary, held] : snapshots_) all.push_back(&held.lock()->root);
  for (auto& [number, draft] : drafts_) all.push_back(&draft);
  return all;
}

std::vector<Link*> Forest::root_links(Scope scope) {
  std::vector<Link*> links;
  for (Root* root : roots(scope)) links.push_back(&root->link);
  return links;
}

// --- disk space

std::uint64_t Forest::live_bytes() const {
  std::uint64_t live = 0;
  for (const auto& [number, tree] : trees_) live += tree->stored_bytes();
  return live;
}

// A byte is moved for each that is written, and a young node is left alone, because it may well be
// overwritten before it is old. Most snapshots are gone before they matter. If the tape grows too
// long all the same, every node of every snapshot is moved, and twice as fast.
void Forest::compact() {
  const std::uint64_t live = live_bytes();
  const bool held = end_ - needed_.first > 2 * live + live / 2 + slack_bytes_;
  const std::uint64_t unpaid = written_ - written_at_compaction_;
  const std::uint64_t written = held ? unpaid : first_instalment(unpaid);
  written_at_compaction_ += written;
  const std::uint64_t waste = written + std::exchange(erased_, 0);
  const std::uint64_t age = live + live / 4 + std::min(live / 4, slack_bytes_ / 2) + 2 * kGrain;
  const std::uint64_t horizon = end_ - std::min(end_, age);
  const bool old = std::ranges::any_of(trees_, [&](const auto& entry) {
    const Root& root = entry.second->root_;
    return root.records > 0 && root.link.oldest < horizon;
  });
  pause_ = held ? 0 : std::min(pause_, live);
  const std::uint64_t paused = std::min(pause_, waste);
  pause_ -= paused;
  if (held || (old && pause_ == 0)) {
    const std::uint64_t pace = held ? 2 : 1;
    const auto more = static_cast<std::int64_t>(pace * (waste - paused));
    owed_ = std::min(owed_, static_cast<std::int64_t>(2 * live)) + more;
    const auto most = static_cast<std::int64_t>(pace * written + kCatchUpBytes);
    // It moves some in advance, because the tree of a fetch does not live until it owes so much.
    const std::int64_t allowed = std::clamp(owed_, kLeastMoved, most);
    const Scope scope = held || in_full_pass_ ? Scope::kAll : Scope::kTrees;
    if (std::int64_t left = allowed; owed_ > 0) {
      if (move_nodes(scope, {horizon, live / 2}, left)) in_full_pass_ = false;
      owed_ -= allowed - left - compactor_.skipped();
      pause_ = static_cast<std::uint64_t>(compactor_.skipped());
    }
  }
  if (end_ - needed_.end < slack_bytes_ / kStepPart) return;
  write_roots();
  tape_->release({saved_.end, needed_.first});
}

// It returns true at the end of a pass. A pass over all roots skips nothing.
bool Forest::move_nodes(Scope scope, Compactor::Young young, std::int64_t& budget) {
  if (scope == Scope::kAll) young = {};
  const bool finished = compactor_.move(*this, root_links(scope), young, budget);
  if (!is_cold()) return finished;
  // Snapshots share most of their nodes with the trees.
  while (const auto slice = lookahead_.next(compactor_.cursor(), live_bytes(), young.horizon)) {
    for (const Link* link : root_links(Scope::kTrees)) read_ahead(*link, {}, *slice);
  }
  return finished;
}

// The pass begins at a new grain, so that no older byte stays within the span.
void Forest::begin_full_pass() {
  const std::uint64_t padding = (kGrain - end_ % kGrain) % kGrain;
  out_.append(padding, '\0');
  end_ += padding;
  flush();
  compactor_.set_cursor(0);
  in_full_pass_ = true;
}

bool Forest::continue_full_pass(std::uint64_t bytes) {
  auto budget = static_cast<std::int64_t>(bytes);
  in_full_pass_ = in_full_pass_ && !move_nodes(Scope::kAll, {}, budget);
  if (!in_full_pass_ || end_ - needed_.end >= slack_bytes_ / kStepPart) write_roots();
  return !in_full_pass_;
}

// The tape is not read before what was needed earlier, whatever a damaged link claims.
void Forest::write_roots() {
  std::uint64_t first = end_ / kGrain * kGrain;
  for (const auto& [number, tree] : trees_) tree->write();
  for (Link* link : root_links(Scope::kAll)) {
    write(*link);
    if (!link->empty()) first = std::min(first, link->oldest);
  }
  flush();
  needed_ = {std::max(first, needed_.first), end_};
}

bool Forest::should_save() const { return needed_.first - dropped_ >= slack_bytes_ / kStepPart; }

// --- nodes

std::shared_ptr<Node> Forest::read_tape(const Link& link, Range range) {
  scratch_.resize(link.size);
  const Status read = tape_->read(link.address, scratch_);
  if (!read && read.error().code != ErrorCode::kCorrupt) throw Unreadable{read.error(), range};
  std::optional<Node> node = read ? decode_stored(scratch_, link) : std::nullopt;
  if (node) return std::make_shared<Node>(std::move(*node));
  if (suspects_.size() < kMostSuspects) suspects_.insert(range);
  return nullptr;
}

std::shared_ptr<const Node> Forest::try_read(const Link& link, Range range, Use use) {
  if (link.unwritten) return link.unwritten;
  if (use == Use::kFromDisk) return read_tape(link, range);
  if (auto cached = cache_.find(link)) return cached;
  if (auto cached = recent_.find(link)) return cached;
  std::shared_ptr<Node> node = read_tape(link, range);
  if (node && use == Use::kAgain) (cache_.admits() ? cache_ : recent_).put(link, node);
  return node;
}

std::shared_ptr<const Node> Forest::read(const Link& link, Range range, Use use) {
  auto node = try_read(link, range, use);
  if (!node) throw damaged_at(link, range);
  return node;
}

std::optional<Link> Forest::link_at(const Root& root, Range range) {
  Link link = root.link;
  for (unsigned depth = 0; depth < range.depth && !link.empty(); ++depth) {
    const Range above = range.above(depth);
    const auto node = try_read(link, above, Use::kAgain);
    if (!node) return std::nullopt;
    link = node->is_branch() ? node->links[above.child_of(range.first)] : Link();
  }
  return link;
}

Node* Forest::try_unwrite(Link& link, Range range) {
  if (!link.unwritten) {
    link.unwritten = cache_.take(link);
    link.hot = link.unwritten != nullptr;
    if (!link.unwritten) link.unwritten = recent_.take(link);
    if (!link.unwritten) link.unwritten = read_tape(link, range);
    if (!link.unwritten) return nullptr;
  }
  link.spilled = false;
  if (link.unwritten.use_count() > 1) link.unwritten = std::make_shared<Node>(*link.unwritten);
  return link.unwritten.get();
}

Node& Forest::unwrite(Link& link, Range range) {
  Node* node = try_unwrite(link, range);
  if (node == nullptr) throw damaged_at(link, range);
  return *node;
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

// A job gets a copy of a written link, and so shares no memory with the forest.
void Forest::read_ahead(const Link& link, Range range, const Wanted& wanted) {
  if (!wanted.includes(link, range)) return;
  const auto node = link.unwritten || wanted.is_sweep ? link.unwritten : cache_.find(link);
  if (!node) {
    using Purpose = storage::BackgroundReads::Purpose;
    return background_->post(
        wanted.is_sweep ? Purpose::kSweep : Purpose::kRequest,
        [link, range, wanted](storage::Tape& tape) { read_wanted(tape, link, range, wanted); });
  }
  for (unsigned i = 0; node->is_branch() && i < kFanout; ++i) {
    read_ahead(node->links[i], range.child(i), wanted);
  }
}

}  // namespace steward::records
