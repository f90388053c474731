#include "service/messages/wild_parts.h"

#include <bit>
#include <set>

#include "common/probe.h"
#include "service/request/glob.h"

namespace steward::kv {
namespace {

using MembersByTail = std::map<Bytes, WildIndex::Members, std::less<>>;
using MatchingMembers = std::vector<const WildIndex::Members*>;

// With these prices, a shape never costs more than matching its patterns one by one.
constexpr std::uint64_t kPricePerShape = 64;
constexpr std::uint64_t kPricePerMapLevel = 3;

void match_infixes(const WildShape& shape, const MembersByTail& tails, BytesView text,
                   std::uint64_t& work, MatchingMembers& matches) {
  const auto levels = static_cast<std::uint64_t>(std::bit_width(tails.size() / 2));
  work += text.size() * (shape.tail_size + 2 + kPricePerMapLevel * levels);
  std::set<BytesView> seen;
  for (std::size_t at = 0; at + shape.tail_size <= text.size(); ++at) {
    const auto found = tails.find(text.substr(at, shape.tail_size));
    if (found == tails.end() || !seen.insert(found->first).second) continue;
    if (seen.size() > 1) work += kPricePerShape;
    matches.push_back(&found->second);
  }
}

void match_ending(const WildShape& shape, const MembersByTail& tails, BytesView text,
                  std::uint64_t& work, MatchingMembers& matches) {
  const auto found = tails.find(text.substr(text.size() - shape.tail_size));
  if (found == tails.end()) {
    work += shape.tail_size;
    return;
  }
  const Bytes part = shape.stem + found->first;
  work += part.size() * text.size();
  if (glob_match(part, text)) matches.push_back(&found->second);
}

std::pair<std::size_t, WildShape> quota_key_of(const Topic& topic) {
  return {beginning_of(topic).size(), WildShape::of(wild_part(topic))};
}

}  // namespace

// A pattern without any wildcard keeps its last byte as its wild part, so that it has to end there.
BytesView beginning_of(const Topic& topic) {
  const BytesView name = topic.name();
  if (topic.kind() != Topic::PATTERN || name.empty()) return name;
  return literal_prefix(name.substr(0, name.size() - 1));
}

bool is_plain(const Topic& topic) {
  return topic.kind() != Topic::PATTERN ||
         BytesView(topic.name()).substr(beginning_of(topic).size()) == "*";
}

BytesView wild_part(const Topic& topic) {
  return is_plain(topic) ? BytesView() : BytesView(topic.name()).substr(beginning_of(topic).size());
}

std::size_t wild_weight_of(const Topic& topic) {
  return is_plain(topic) ? 0 : 8 + wild_part(topic).size();
}

WildShape WildShape::of(BytesView part) {
  if (part.size() > 2 && part.front() == '*' && part.back() == '*' &&
      literal_prefix(part.substr(1)).size() == part.size() - 2) {
    return {"*", part.size() - 2, true};
  }
  const std::size_t tail_bytes = literal_suffix(part).size();
  return {Bytes(part.substr(0, part.size() - tail_bytes)), tail_bytes, false};
}

// --- the index

void WildIndex::add(BytesView part, Ref ref, std::uint64_t counted) {
  const WildShape shape = WildShape::of(part);
  Members& members = shapes_[shape][Bytes(shape.tail_of(part))];
  members.refs[ref] = counted;
  members.counted += counted;
}

void WildIndex::remove(BytesView part, Ref ref) {
  const auto shape = shapes_.find(WildShape::of(part));
  if (shape == shapes_.end()) return;
  const auto tail = shape->second.find(shape->first.tail_of(part));
  if (tail == shape->second.end()) return;
  Members& members = tail->second;
  if (const auto removed = members.refs.extract(ref)) members.counted -= removed.mapped();
  if (members.refs.empty()) shape->second.erase(tail);
  if (shape->second.empty()) shapes_.erase(shape);
}

MatchingMembers WildIndex::matching(BytesView text, std::uint64_t& work) const {
  MatchingMembers matches;
  for (const auto& [shape, tails] : shapes_) {
    work += kPricePerShape;
    if (shape.tail_size > text.size()) continue;
    if (tails.size() > 1) probe<"patterns of one shape are matched together">();
    shape.is_infix ? match_infixes(shape, tails, text, work, matches)
                   : match_ending(shape, tails, text, work, matches);
  }
  return matches;
}

// --- the quota

void WildQuota::add(const Topic& topic) {
  if (is_plain(topic)) return;
  if (++patterns_[quota_key_of(topic)] == 1) bytes_ += wild_weight_of(topic);
}

void WildQuota::remove(const Topic& topic) {
  if (is_plain(topic)) return;
  const auto key = quota_key_of(topic);
  if (--patterns_.at(key) > 0) return;
  patterns_.erase(key);
  bytes_ -= wild_weight_of(topic);
}

std::size_t WildQuota::bytes_with(const Topic& topic) const {
  return bytes_ + (patterns_.contains(quota_key_of(topic)) ? 0 : wild_weight_of(topic));
}

}  // namespace steward::kv
