#include "service/data/collection.h"

#include <bit>

namespace steward::kv {
namespace {

// A key by name begins with a cursor, whose highest bit is 0. A client can hold one in a double.
constexpr std::size_t kCursorBytes = 6;
constexpr unsigned kCursorBits = 8 * kCursorBytes - 1;
// A key by score begins with this byte and the score.
constexpr char kByScore = '\x80';
constexpr std::uint64_t kSignBit = std::uint64_t{1} << 63;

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

Collection::Collection(Draft& draft, const HashKey& hash_key, KeyType type, BytesView head)
    : draft_(draft),
      hash_key_(hash_key),
      type_(type),
      tree_(draft, head.empty() ? TreeNode() : TreeNode(Bytes(head))) {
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
  tree_.walk({first, size() - first}, [&](const Cell& cell) { return visit({draft_, cell}); });
}

std::optional<Member> Collection::find(BytesView name) const {
  const auto entry = tree_.find(key_by_name(name)).entry;
  return entry ? std::optional(Member(draft_, *entry)) : std::nullopt;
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
  if (!place.entry) return false;
  const std::uint64_t rank = tree_.rank_of(place);
  if (is_sorted()) {
    const double score = Member(draft_, *place.entry).score();
    tree_.erase({rank_of(key_by_score(ordered_bits(score), name)), 1});
  }
  tree_.erase({rank, 1});
  return true;
}

void Collection::erase(Ranks ranks) {
  if (!is_sorted()) return tree_.erase(ranks);
  if (ranks.count == size()) return tree_.erase({0, tree_.size()});
  for (; ranks.count > 0 && !draft_.is_over_budget(); --ranks.count) {
    erase(Bytes(at(ranks.first).name()));
  }
}

void Collection::set_score(BytesView name, double score) {
  if (const auto before = find(name)) {
    tree_.erase({rank_of(key_by_score(ordered_bits(before->score()), name)), 1});
  }
  const Bytes key = key_by_score(ordered_bits(score), name);
  put(name, BytesView(key).substr(1, sizeof score));
  tree_.insert(tree_.find(key), key, {});
}

std::uint64_t Collection::count_below(double score, BytesView name) const {
  return rank_of(key_by_score(ordered_bits(score), name)) - size();
}

std::uint64_t Collection::count_up_to(double score) const {
  return rank_of(key_by_score(ordered_bits(score) + 1, {})) - size();
}

}  // namespace steward::kv
