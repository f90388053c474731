#include "service/data/collection.h"

#include <bit>
#include <utility>
#include <vector>

#include "common/probe.h"

namespace steward::kv {
namespace {

// A key by name begins with a cursor, whose highest bit is 0. A client can hold one in a double.
constexpr std::size_t kCursorBytes = 6;
constexpr unsigned kCursorBits = 8 * kCursorBytes - 1;
// A key by score begins with this byte and the score.
constexpr char kByScore = '\x80';
constexpr std::uint64_t kSignBit = std::uint64_t{1} << 63;

// These are part of Feature::kLargeRangeRemovals. The first two estimate work.
constexpr std::uint64_t kWorkPerErasedMember = Draft::kPricePerWrite;
constexpr std::uint64_t kWorkPerSweptByte = 8;
// With more stale names for each member, it is cheaper to write the members' names again.
constexpr std::uint64_t kMostStalePerMember = 4;
constexpr std::uint64_t kMostRebuiltBytes = 16 << 10;
constexpr std::uint64_t kMostRebuiltBySweep = 128;  // So many members are quickly measured.

// These numbers have the order of their scores. Both zeros have the same one.
std::uint64_t ordered_bits(double score) {
  const auto bits = std::bit_cast<std::uint64_t>(score);
  return score < 0 ? ~bits : bits | kSignBit;
}

double score_of(std::uint64_t ordered) {
  return std::bit_cast<double>((ordered & kSignBit) == 0 ? ~ordered : ordered ^ kSignBit);
}

Bytes key_by_score(std::uint64_t ordered, BytesView name) {
  Bytes key(1, kByScore);
  append_u64(key, ordered);
  key += name;
  return key;
}

Bytes key_at_cursor(std::uint64_t cursor) {
  Bytes key;
  append_u64(key, cursor);
  return key.substr(sizeof cursor - kCursorBytes);
}

}  // namespace

BytesView Member::name() const {
  const BytesView key = draft_->whole(cell_.key);
  if (key.empty()) return value();
  return key.substr(key.front() == kByScore ? 1 + sizeof(double) : kCursorBytes);
}

double Member::score() const {
  if (cell_.key.kept.starts_with(kByScore)) return score_of(read_u64(cell_.key.kept, 1));
  return cell_.value.kept.size() == sizeof(double) ? score_of(read_u64(cell_.value.kept, 0)) : 1;
}

std::uint64_t Member::cursor() const {
  std::uint64_t cursor = 0;
  for (const char byte : cell_.key.kept.substr(0, kCursorBytes)) {
    cursor = cursor << 8 | static_cast<std::uint8_t>(byte);
  }
  return cursor;
}

Collection::Collection(Draft& draft, const HashKey& hash_key, KeyType type, Head head)
    : draft_(draft),
      hash_key_(hash_key),
      type_(type),
      tree_(draft, std::move(head.root)),
      stale_(head.stale) {
  hash_key_[0] ^= 1U;  // Cursors must not reveal the positions of keys with the same names.
}

Bytes Collection::key_by_name(BytesView name) const {
  draft_.charge(name.size());
  Bytes key = key_at_cursor(hash_of(hash_key_, name) >> (64 - kCursorBits));
  key += name;
  return key;
}

Member Collection::at(std::uint64_t rank) const {
  return {draft_, tree_.at(first_ranked() + rank).entry.value()};
}

void Collection::walk(Ranks ranks, const Visit& visit) const {
  ranks.first += first_ranked();
  tree_.walk(ranks, [&](const Cell& cell) { return visit({draft_, cell}); });
}

void Collection::scan(std::uint64_t cursor, const Visit& visit) const {
  if (cursor >> kCursorBits != 0) return;
  const std::uint64_t first = rank_of(key_at_cursor(cursor));
  tree_.walk({first, names() - first}, [&](const Cell& cell) { return visit({draft_, cell}); });
}

std::optional<Member> Collection::find(BytesView name) const {
  const auto entry = tree_.find(key_by_name(name)).entry;
  if (!entry || is_stale({draft_, *entry})) return std::nullopt;
  return Member(draft_, *entry);
}

bool Collection::put(BytesView name, BytesView value) {
  const Bytes key = key_by_name(name);
  const OrderedTree::Place place = tree_.find(key);
  if (!place.entry) {
    tree_.insert(place, key, value);
  } else if (type_ != KeyType::kSet) {
    tree_.set_value(place, value);
  }
  return !place.entry;
}

bool Collection::erase(BytesView name) {
  const OrderedTree::Place place = tree_.find(key_by_name(name));
  if (!place.entry || is_stale({draft_, *place.entry})) return false;
  const std::uint64_t rank = tree_.rank_of(place);
  if (is_sorted()) {
    const double score = Member(draft_, *place.entry).score();
    tree_.erase({rank_of(key_by_score(ordered_bits(score), name)), 1});
  }
  tree_.erase({rank, 1});
  if (has_stale_names() && tree_.size() == stale_.count) clear();  // No member is left.
  return true;
}

void Collection::erase(Ranks ranks) {
  if (!is_sorted()) return tree_.erase(ranks);
  if (ranks.count == size()) return clear();
  for (; ranks.count > 0 && !draft_.is_over_budget(); --ranks.count) {
    erase(Bytes(at(ranks.first).name()));
  }
}

void Collection::clear() {
  tree_.erase({0, tree_.size()});
  stale_ = {};
}

void Collection::copy_from(const Collection& other) {
  if (other.is_mostly_stale()) {
    return other.walk([this](const Member& member) {
      set_score(member.name(), member.score());
      return true;
    });
  }
  tree_.copy_from(other.tree_);
  stale_ = other.stale_;
}

void Collection::set_score(BytesView name, double score) {
  const auto before = find(name);
  if (before) tree_.erase({rank_of(key_by_score(ordered_bits(before->score()), name)), 1});
  const Bytes key = key_by_score(ordered_bits(score), name);
  const bool had_name = !put(name, BytesView(key).substr(1, sizeof score));
  if (had_name && !before) {
    probe<"stale name of a sorted set used again">();
    --stale_.count;
  }
  tree_.insert(tree_.find(key), key, {});
}

std::uint64_t Collection::count_below(double score, BytesView name) const {
  return rank_of(key_by_score(ordered_bits(score), name)) - names();
}

std::uint64_t Collection::count_up_to(double score) const {
  return rank_of(key_by_score(ordered_bits(score) + 1, {})) - names();
}

// --- stale names

Ranks Collection::erase_within(Ranks ranks, std::uint64_t work) {
  if (ranks.count == size() || ranks.count > work / kWorkPerErasedMember) return ranks;
  const std::uint64_t end = draft_.work().total() + work;
  for (; ranks.count > 0 && draft_.work().total() < end; --ranks.count) {
    erase(Ranks{ranks.first, 1});
  }
  return ranks;
}

void Collection::drop(Ranks ranks) {
  if (ranks.count == size()) return clear();
  if (ranks.count == 0) return;
  probe<"range of a sorted set dropped">();
  tree_.erase({names() + ranks.first, ranks.count});
  stale_.count += ranks.count;
  if (is_mostly_stale()) rebuild_few_names();
}

bool Collection::is_mostly_stale() const { return stale_.count > kMostStalePerMember * size(); }

// If few members are left, all old names become garbage, whose space returns without further
// writes.
void Collection::rebuild_few_names() {
  const Ranks by_score{names(), size()};
  std::uint64_t bytes = 0;
  tree_.walk(by_score, [&](const Cell& cell) {
    bytes += cell.key.length;
    return bytes <= kMostRebuiltBytes;
  });
  if (bytes > kMostRebuiltBytes) return;
  std::vector<Bytes> keys;
  tree_.walk(by_score, [&](const Cell& cell) {
    keys.emplace_back(draft_.whole(cell.key));
    return true;
  });
  if (draft_.is_over_budget()) return;
  tree_.erase({0, names()});
  stale_ = {};
  for (const BytesView key : keys)
    put(key.substr(1 + sizeof(double)), key.substr(1, sizeof(double)));
}

bool Collection::is_stale(const Member& by_name) const {
  return has_stale_names() &&
         !tree_.find(key_by_score(ordered_bits(by_name.score()), by_name.name())).entry;
}

void Collection::sweep(std::uint64_t work) {
  if (is_mostly_stale() && size() <= kMostRebuiltBySweep) rebuild_few_names();
  if (!has_stale_names()) return;
  const std::uint64_t end = draft_.work().total() + work;
  std::uint64_t rank = rank_of(key_at_cursor(stale_.cursor));
  do {
    if (rank == names()) rank = 0;
    const Cell cell = tree_.at(rank).entry.value();
    const Member member(draft_, cell);
    stale_.cursor = member.cursor() + 1;
    if (kWorkPerSweptByte * cell.key.length <= work && is_stale(member)) {
      probe<"stale name of a sorted set swept">();
      tree_.erase({rank, 1});
      --stale_.count;
    } else {
      ++rank;
    }
  } while (has_stale_names() && draft_.work().total() < end);
}

}  // namespace steward::kv
