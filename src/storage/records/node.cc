#include "storage/records/node.h"

#include <algorithm>
#include <bit>

namespace steward::records {

Link link_to(Node node) {
  Link link;
  link.unwritten = std::make_shared<Node>(std::move(node));
  return link;
}

void append_content(Bytes& out, const Node& node) {
  auto kind = static_cast<unsigned>(node.kind);
  for (unsigned i = 0; node.is_branch() && i < kFanout; ++i) {
    if (!node.links[i].empty()) kind |= 1U << i;
  }
  append_number(out, kind);
  if (!node.is_branch()) append_number(out, node.links.size());
  for (const Link& link : node.links) {
    if (!link.empty()) out += link.digest.view();
  }
  out += node.data;
}

void append_stored(Bytes& out, BytesView content, const Node& node, std::uint64_t address) {
  append_number(out, content.size());
  out += content;
  for (const Link& link : node.links) {
    if (link.empty()) continue;
    append_number(out, address - link.address);
    append_number(out, link.size);
    append_number(out, (link.address - link.oldest) / kGrain);
  }
}

// Without a tag: a digest is only ever compared with that of the node which belongs there.
crypto::Digest content_digest(BytesView content) { return crypto::sha256(content); }

std::optional<Node> decode_content(BytesView content, const crypto::Digest& digest) {
  if (content_digest(content) != digest) return std::nullopt;
  const std::uint64_t kind = take_number(content);
  const bool branch = kind < 1U << kFanout;
  const std::uint64_t links =
      branch ? static_cast<unsigned>(std::popcount(kind)) : take_number(content);
  if (links > content.size() / sizeof digest) return std::nullopt;
  Node node =
      branch ? Node::branch() : Node{static_cast<Node::Kind>(kind), std::vector<Link>(links), {}};
  for (std::size_t i = 0; i < node.links.size(); ++i) {
    if (branch && (kind >> i & 1) == 0) continue;
    content.remove_prefix(content.copy(node.links[i].digest.bytes.data(), sizeof digest));
    node.links[i].digested = true;
  }
  node.data = content;
  return node;
}

// A wrong distance or size shows when that link is followed; a wrong age here, or then.
std::optional<Node> decode_stored(BytesView stored, const Link& link) {
  constexpr std::uint64_t kMostBytes = 64 << 20;
  const std::uint64_t bytes = take_number(stored);
  if (bytes > stored.size()) return std::nullopt;
  std::optional<Node> node = decode_content(stored.substr(0, bytes), link.digest);
  if (!node) return std::nullopt;
  stored.remove_prefix(bytes);
  std::uint64_t oldest = link.address / kGrain * kGrain;
  for (Link& below : node->links) {
    if (below.empty()) continue;
    below.address = link.address - take_number(stored);
    below.size = static_cast<std::uint32_t>(std::min(take_number(stored), kMostBytes));
    below.oldest = (below.address / kGrain - take_number(stored)) * kGrain;
    if (below.address >= link.address || below.oldest > below.address) return std::nullopt;
    oldest = std::min(oldest, below.oldest);
  }
  if (!stored.empty() || oldest != link.oldest) return std::nullopt;
  return node;
}

}  // namespace steward::records
