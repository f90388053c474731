#include "storage/records/range_fetch.h"

#include <cmath>

#include "storage/records/damage.h"

namespace steward::records {
namespace {

// A liar could give all branches and no leaves. Beyond so many only what was asked for is taken,
// which is the lowest.
constexpr std::size_t kMostWanted = 1 << 16;
constexpr std::size_t kMostTaken = 1 << 20;  // bytes of one answer, and a node more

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

std::set<Place> RangeFetch::draw(std::size_t most) {
  std::set<Place> places;
  while (!free_.empty() && places.size() < most) places.insert(free_.extract(free_.begin()));
  return places;
}

void RangeFetch::give_back(const std::set<Place>& places) {
  for (const Place& place : places) {
    if (wanted_.contains(place)) free_.insert(place);
  }
}

Bytes RangeFetch::request(const std::set<Place>& places) const {
  Bytes out;
  for (const Place& place : places) {
    append_place(out, place);
    append_u8(out, wanted_.at(place).whole && wanted_.size() <= kMostWanted);
  }
  return out;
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
