#include "storage/records/node_cache.h"

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

namespace steward::records {
namespace {

constexpr std::size_t kWays = 16;         // slots in which a node may stand
constexpr std::size_t kSlotsForEach = 2;  // so that few nodes find all of them taken
constexpr std::size_t kSlotsPart = 8;     // of the capacity; with so much they double no more
constexpr std::size_t kAllocatorBytes = 48;
constexpr std::size_t kLineBytes = 64;
constexpr std::uint16_t kUsed = 1;

std::uint64_t hash_of(std::uint64_t address, const crypto::Digest& digest) {
  std::uint64_t of_digest = 0;
  std::memcpy(&of_digest, digest.bytes.data(), sizeof of_digest);
  return of_digest + address;
}

// It has kUsed set, and is not 0 without it.
std::uint16_t tag_of(std::uint64_t hash) {
  return static_cast<std::uint16_t>(std::max<std::uint64_t>(hash >> 48, 2) | kUsed);
}

}  // namespace

std::size_t NodeCache::first_slot(std::uint64_t hash) const {
  return hash * kWays & (slots_.size() - 1);
}

// The digest keeps a damaged link from leading to another cached node. The address tells apart two
// copies of the same content, whose links lead to different places.
std::optional<std::size_t> NodeCache::slot_holding(const Link& link) const {
  const std::uint64_t hash = hash_of(link.address, link.digest);
  const std::size_t first = first_slot(hash);
  const Tag tag = tag_of(hash);
  for (std::size_t i = first; i < first + kWays; ++i) {
    if ((tags_[i] | kUsed) != tag) continue;
    const Slot& slot = slots_[i];
    if (slot.address == link.address && slot.digest == link.digest) {
      for (std::size_t at = 0; at < kFanout * sizeof(Link); at += kLineBytes) {
        __builtin_prefetch(static_cast<const char*>(slot.body) + at);
      }
      return i;
    }
  }
  return std::nullopt;
}

std::shared_ptr<Node> NodeCache::empty(std::size_t slot) {
  if (std::exchange(tags_[slot], 0) == 0) return nullptr;
  --nodes_;
  bytes_ -= slots_[slot].node->memory() + kAllocatorBytes;
  return std::move(slots_[slot].node);
}

// Takes a free slot, or else one whose node was not used lately, or else any.
void NodeCache::place(Slot entry, bool is_used) {
  const std::uint64_t hash = hash_of(entry.address, entry.digest);
  const std::size_t first = first_slot(hash);
  const std::span ways = std::span(tags_).subspan(first, kWays);
  auto way = std::ranges::find(ways, 0);
  if (way == ways.end()) way = std::ranges::find(ways, 0, [](Tag tag) { return tag & kUsed; });
  if (way == ways.end()) way -= 1 + tag_of(hash) / 2 % std::ssize(ways);
  const std::size_t slot = first + static_cast<std::size_t>(way - ways.begin());
  empty(slot);
  ++nodes_;
  bytes_ += entry.node->memory() + kAllocatorBytes;
  tags_[slot] = is_used ? tag_of(hash) : tag_of(hash) ^ kUsed;
  slots_[slot] = std::move(entry);
}

std::shared_ptr<Node> NodeCache::find(const Link& link) {
  const auto slot = slot_holding(link);
  if (!slot) return nullptr;
  tags_[*slot] |= kUsed;
  return slots_[*slot].node;
}

std::shared_ptr<Node> NodeCache::take(const Link& link) {
  const auto slot = slot_holding(link);
  return slot ? empty(*slot) : nullptr;
}

void NodeCache::put(const Link& link, std::shared_ptr<Node> node) {
  (void)take(link);
  if (nodes_ * kSlotsForEach > slots_.size() &&
      slots_.size() * sizeof(Slot) < capacity_ / kSlotsPart) {
    nodes_ = bytes_ = 0;
    tags_.assign(2 * slots_.size(), 0);
    for (Slot& slot : std::exchange(slots_, std::vector<Slot>(tags_.size()))) {
      if (slot.node) place(std::move(slot), true);
    }
  }
  const std::size_t more = node->memory() + kAllocatorBytes;
  while (nodes_ > 0 && bytes() + more > capacity_) {
    const std::size_t slot = hand_++ & (slots_.size() - 1);
    if ((tags_[slot] & kUsed) == 0) empty(slot);
    tags_[slot] &= static_cast<Tag>(~kUsed);
  }
  const bool branch = node->is_branch();
  const void* body = branch ? static_cast<const void*>(node->links.data()) : node->data.data();
  place({link.address, link.digest, std::move(node), body}, branch);
}

}  // namespace steward::records
