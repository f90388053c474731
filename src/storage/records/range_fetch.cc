#include "storage/records/range_fetch.h"

#include <algorithm>
#include <cmath>
#include <iterator>

#include "storage/records/damage.h"

namespace steward::records {
namespace {

// A liar could give all branches and no leaves. Beyond so many only what was asked for is taken,
// which is the lowest.
constexpr std::size_t kMostWanted = 1 << 16;
constexpr std::size_t kMostTaken = 1 << 20;  // bytes of one answer, and a node more
// A tree has 256 units. The branches above them fit into the first answer.
constexpr unsigned kUnitDepth = 4;
constexpr std::uint64_t kLargestSingleUnit = 64 << 10;
constexpr std::uint64_t kBranchBytes = 150;

unsigned unit_depth(const Tree& tree) {
  return tree.stored_bytes() > kLargestSingleUnit ? kUnitDepth : 0;
}

std::uint64_t bytes_within(const Tree& tree, Range range) {
  return range.depth < kMaxDepth ? tree.stored_bytes() >> 2 * range.depth : 0;
}

std::uint64_t bytes_of_record(const Tree& tree) {
  return tree.stored_bytes() / std::max<std::uint64_t>(tree.size(), 1);
}

// The more leaves a range has room for, the less likely it is to be one.
std::uint64_t likely_node_bytes(const Tree& tree, Range range) {
  const std::uint64_t leaf = std::max<std::uint64_t>(bytes_of_record(tree), kMaxLeafWeight / 2);
  const std::uint64_t leaves = std::min<std::uint64_t>(bytes_within(tree, range) / leaf, 1 << 16);
  return kBranchBytes + leaf / (1 + leaves * leaves);
}

}  // namespace

RangeFetch::RangeFetch(std::shared_ptr<Forest> forest, Purpose purpose)
    : forest_(std::move(forest)), purpose_(purpose) {
  if (purpose_ == Purpose::kTransfer) forest_->suspect_failures();
}

void RangeFetch::want(std::uint8_t number, BytesView summary, const Pin& own) {
  const Root target = Root::of(summary);
  Root root = own ? own->root : Root();
  if (forest_->drafts().contains(number)) root = forest_->drafts().at(number);
  if (const Pin same = forest_->find(summary)) root = same->root;
  root.records = target.records;
  root.bytes = target.bytes;
  const std::size_t before = wanted_.size();
  compare({number, {}}, root.link, target.link.digest);
  if (wanted_.size() > before) differing_.insert(number);
  trees_.try_emplace(number, forest_, std::move(root));
}

void RangeFetch::compare(Place place, const Link& here, const crypto::Digest& there) {
  if (!here.digested || here.digest != there) {
    wanted_[place] = {there, here.empty()};
    free_.insert(place);
    return;
  }
  for (const auto& [range, link] : find_holes(*forest_, here, place.range)) {
    wanted_[{place.tree, range}] = {link.digest, false};
    free_.insert({place.tree, range});
  }
}

std::set<Place> RangeFetch::first_free(std::size_t most) const {
  const auto count = static_cast<std::ptrdiff_t>(std::min(most, free_.size()));
  return {free_.begin(), std::next(free_.begin(), count)};
}

void RangeFetch::reserve(const std::set<Place>& places) {
  for (const Place& place : places) free_.erase(place);
}

std::set<Place> RangeFetch::draw(std::size_t most) {
  std::set<Place> places = first_free(most);
  reserve(places);
  return places;
}

void RangeFetch::give_back(const std::set<Place>& places) {
  for (const Place& place : places) {
    if (wanted_.contains(place)) free_.insert(place);
  }
}

bool RangeFetch::asks_whole(Place place, std::uint64_t whole_bytes) const {
  if (!wanted_.at(place).whole || wanted_.size() > kMostWanted) return false;
  const Tree& tree = trees_.at(place.tree);
  return whole_bytes == kAnySize ||
         (place.range.depth >= unit_depth(tree) && bytes_within(tree, place.range) <= whole_bytes);
}

Bytes RangeFetch::request(const std::set<Place>& places, std::uint64_t whole_bytes) const {
  Bytes out;
  for (const Place& place : places) {
    append_place(out, place);
    append_u8(out, asks_whole(place, whole_bytes));
  }
  return out;
}

std::uint64_t RangeFetch::likely_bytes(Place place, std::uint64_t whole_bytes) const {
  const Tree& tree = trees_.at(place.tree);
  if (!asks_whole(place, whole_bytes)) return likely_node_bytes(tree, place.range);
  return std::max(bytes_within(tree, place.range), bytes_of_record(tree));
}

std::optional<std::uint64_t> RangeFetch::unit_of(Place place) const {
  const Tree& tree = trees_.at(place.tree);
  const unsigned depth = std::min(place.range.depth, unit_depth(tree));
  if (depth < unit_depth(tree) && likely_node_bytes(tree, place.range) <= kMaxLeafWeight) {
    return std::nullopt;
  }
  return place.range.above(depth).first | depth << 8 | place.tree;
}

std::optional<std::size_t> RangeFetch::take(BytesView answer, const std::set<Place>& asked) {
  if (ByteReader first(answer); !asked.contains(read_place(first)) || !first.ok())
    return std::nullopt;
  std::size_t bytes = 0;
  for (ByteReader in(answer); !in.at_end() && bytes < kMostTaken;) {
    const Place place = read_place(in);
    const BytesView content = in.framed();
    const BytesView chunks = in.framed();
    if (!in.ok()) return std::nullopt;
    if (!wanted_.contains(place)) continue;  // a guess, or another source was quicker
    if (wanted_.size() > kMostWanted && !asked.contains(place)) continue;
    if (!take_node(place, content, chunks)) {
      if (purpose_ == Purpose::kTransfer) return std::nullopt;
      continue;
    }
    wanted_.erase(place);
    free_.erase(place);
    if (wants_within(place)) {
      open_[place] = content;
    } else {
      close_branches(place);
    }
    bytes += content.size() + chunks.size();
  }
  forest_->compact();  // a server may go from snapshot to snapshot, and never execute
  for (const std::uint8_t number : differing_) {
    if (purpose_ == Purpose::kTransfer) forest_->drafts()[number] = trees_.at(number).write();
  }
  return bytes;
}

bool RangeFetch::take_node(Place place, BytesView content, BytesView chunks) {
  std::optional<Node> node = decode_content(content, wanted_.at(place).digest);
  if (!node) return false;
  ByteReader in(chunks);
  for (Link& link : node->links) {
    if (node->is_branch()) break;
    std::optional<Node> chunk = decode_content(in.framed(), link.digest);
    if (!chunk) return false;
    link = link_to(std::move(*chunk));
  }
  if (!in.at_end()) return false;
  Tree& tree = trees_.at(place.tree);
  Link& link = tree.graft(place.range, content.size() + chunks.size());
  if (!node->is_branch()) {
    link = link_to(std::move(*node));
    return true;
  }
  if (!link.empty() && forest_->try_unwrite(link, place.range) == nullptr) link = {};
  Node& here = tree.open(link, place.range);
  if (!here.is_branch()) here = Node::branch();
  for (unsigned i = 0; i < kFanout; ++i) {
    if (node->links[i].empty()) {
      here.links[i] = {};
    } else {
      compare(place.child(i), here.links[i], node->links[i].digest);
    }
  }
  return true;
}

bool RangeFetch::wants_within(Place place) const {
  const auto next = wanted_.lower_bound(place);
  return next != wanted_.end() && next->first.tree == place.tree &&
         next->first.range.first <= place.range.last();
}

// Forgets the branches above this range that it has completed.
void RangeFetch::close_branches(Place place) {
  for (unsigned depth = place.range.depth; depth-- > 0;) {
    const Place above{place.tree, place.range.above(depth)};
    if (wants_within(above)) return;
    open_.erase(above);
  }
}

// What stands in or below a wanted range is of an older state. Wanted ranges do not overlap.
Held RangeFetch::held_at(Place place) {
  if (const auto branch = open_.find(place); branch != open_.end()) return {{}, branch->second};
  if (!trees_.contains(place.tree) || wants_within(place)) return {};
  if (const auto next = wanted_.lower_bound(place); next != wanted_.begin()) {
    const Place before = std::prev(next)->first;
    if (before.tree == place.tree && before.range.last() >= place.range.first) return {};
  }
  const Link link = forest_->link_at(trees_.at(place.tree).write(), place.range).value_or(Link());
  return {link, {}, link.empty()};
}

Bytes RangeFetch::give(BytesView request, std::size_t max_bytes) {
  return give_held_ranges(
      request, *forest_, [this](Place place) { return held_at(place); }, max_bytes);
}

void RangeFetch::mend(std::uint8_t number) {
  records::mend(*forest_, Root(trees_.at(number).write()));
}

Pin RangeFetch::pin(std::uint8_t number) {
  mend(number);
  return forest_->pin(trees_.at(number).write());
}

std::uint64_t RangeFetch::bytes() const {
  std::uint64_t sum = 0;
  for (const std::uint8_t number : differing_) sum += trees_.at(number).stored_bytes();
  return sum;
}

std::uint64_t RangeFetch::missing_bytes() const {
  double sum = 0;
  for (const auto& [place, wanted] : wanted_) {
    const auto all = static_cast<double>(trees_.at(place.tree).stored_bytes());
    sum += std::ldexp(all, -2 * static_cast<int>(place.range.depth));
  }
  return static_cast<std::uint64_t>(std::ceil(sum));
}

}  // namespace steward::records
