#include "server/state/backup/snapshot_walk.h"

#include <utility>

#include "server/state/page_keys.h"
#include "storage/records/leaf.h"
#include "wire/limits.h"

namespace steward::state {

const crypto::Digest& SnapshotWalk::next_digest() const {
  if (!has_list_) return digest_;
  if (!groups_.empty()) return groups_.begin()->second;
  return pages_.empty() ? nodes_.back().digest : pages_.begin()->second;
}

bool SnapshotWalk::take(BytesView piece) {
  if (is_complete()) return false;
  const bool is_next = !has_list_         ? take_list(piece)
                       : !groups_.empty() ? take_group(piece)
                       : !pages_.empty()  ? take_page(piece)
                                          : take_node(piece);
  if (is_next && visitor_.piece) visitor_.piece(piece);
  return is_next;
}

bool SnapshotWalk::take_list(BytesView list) {
  auto groups = decode_groups(list);
  if (!groups || groups_root(*groups) != digest_) return false;
  groups_ = std::move(*groups);
  groups_.erase(groups_.lower_bound(group_of(kTablePages)), groups_.lower_bound(kRecordsGroup));
  has_list_ = true;
  return true;
}

bool SnapshotWalk::take_group(BytesView encoded) {
  const auto& [group, digest] = *groups_.begin();
  auto pages = decode_group(group, encoded);
  if (!pages || group_digest(group, encoded) != digest) return false;
  if (visitor_.wants) {
    std::erase_if(*pages, [this](const auto& page) { return !visitor_.wants(page.first); });
  }
  pages_.merge(*pages);
  groups_.erase(groups_.begin());
  return true;
}

bool SnapshotWalk::take_page(BytesView content) {
  const auto [key, digest] = *pages_.begin();
  if (page_digest(content) != digest) return false;
  if (group_of(key) == kRecordsGroup) {
    if (content.size() != records::Root().summary().size()) return false;
    const records::Root root = records::Root::of(content);
    nodes_.insert(nodes_.begin(), {{static_cast<std::uint8_t>(key), {}}, root.link.digest});
    total_record_bytes_ += root.bytes;
  }
  pages_.erase(pages_.begin());
  if (visitor_.page) visitor_.page(key, content);
  return true;
}

// The piece is the content of the node and then that of each of its chunks, all framed.
bool SnapshotWalk::take_node(BytesView piece) {
  const auto [place, digest] = nodes_.back();
  ByteReader in(piece);
  const std::optional<records::Node> node = records::decode_content(in.framed(), digest);
  if (!node) return false;
  if (node->is_branch() ? place.range.depth == records::kMaxDepth : !records::is_leaf(*node)) {
    return false;
  }
  std::vector<Bytes> chunks;
  for (std::size_t i = 0; !node->is_branch() && i < node->links.size(); ++i) {
    auto chunk = records::decode_content(in.framed(), node->links[i].digest);
    if (!chunk) return false;
    chunks.push_back(std::move(chunk->data));
  }
  if (!in.ok() || !in.at_end()) return false;
  nodes_.pop_back();
  if (!node->is_branch()) visit_leaf(place.tree, *node, chunks);
  for (unsigned i = records::kFanout; node->is_branch() && i-- > 0;) {
    if (!node->links[i].empty()) nodes_.push_back({place.child(i), node->links[i].digest});
  }
  return true;
}

void SnapshotWalk::visit_leaf(std::uint8_t tree, const records::Node& leaf,
                              const std::vector<Bytes>& chunks) {
  auto chunk = chunks.begin();
  for (records::LeafCursor record(leaf); !record.at_end(); record.next()) {
    record_bytes_ += record.key().name.size() + record.length();
    if (!visitor_.record) continue;
    Bytes value(record.inline_value());
    for (std::size_t i = 0; i < record.chunks().size(); ++i) value += *chunk++;
    visitor_.record(tree, record.key(), record.tag(), value);
  }
}

wire::StateRequest SnapshotWalk::request() const {
  wire::StateRequest request;
  if (!groups_.empty()) {
    for (const auto& [group, digest] : groups_) {
      if (std::cmp_equal(request.groups_size(), limits::kMaxGroupsPerMessage)) break;
      request.add_groups(group);
    }
  } else if (!pages_.empty()) {
    for (const auto& [key, digest] : pages_) {
      if (std::cmp_equal(request.pages_size(), limits::kMaxPagesPerMessage)) break;
      request.add_pages(key);
    }
  } else {
    for (std::size_t i = nodes_.size(); i-- > 0;) {
      records::append_place(*request.mutable_ranges(), nodes_[i].place);
      append_u8(*request.mutable_ranges(), 1);  // with all below it
    }
  }
  return request;
}

bool SnapshotWalk::take(const wire::StateAnswer& answer) {
  if (!has_list_) return take(answer.list());
  std::size_t taken = 0;
  if (!groups_.empty()) {
    for (const wire::PageGroup& group : answer.groups()) {
      if (!take(group.pages())) break;
      ++taken;
    }
  } else if (!pages_.empty()) {
    for (const wire::Page& page : answer.pages()) {
      if (!take(page.content())) break;
      ++taken;
    }
  } else {
    taken = take_nodes(answer.ranges());
  }
  return taken > 0;
}

std::size_t SnapshotWalk::take_nodes(BytesView ranges) {
  std::size_t taken = 0;
  for (ByteReader in(ranges); !in.at_end(); ++taken) {
    records::read_place(in);
    Bytes piece;
    append_framed(piece, in.framed());
    piece += in.framed();
    if (!in.ok() || !take(piece)) break;
  }
  return taken;
}

}  // namespace steward::state
