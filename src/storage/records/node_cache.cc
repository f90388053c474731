#include "storage/records/node_cache.h"

#include <cstring>
#include <utility>

namespace steward::records {
namespace {

constexpr std::size_t kWays = 4;          // slots in which a node may stand
constexpr std::size_t kSlotsForEach = 3;  // so that few nodes find all of them taken
constexpr std::size_t kSlotsPart = 8;     // of the capacity; with so much they double no more
constexpr std::size_t kAllocatorBytes = 48;

}  // namespace

NodeCache::Slot& NodeCache::slot_of(std::uint64_t address, const crypto::Digest& digest,
                                    std::size_t way) {
  std::uint64_t of_digest = 0;
  std::memcpy(&of_digest, digest.bytes.data(), sizeof of_digest);
  return slots_[(of_digest + address + way) & (slots_.size() - 1)];
}

// The digest keeps a damaged link from leading to another cached node. The address tells apart two
// copies of the same content, whose links lead to different places.
NodeCache::Slot* NodeCache::slot_holding(const Link& link) {
  for (std::size_t way = 0; way < kWays; ++way) {
    Slot& slot = slot_of(link.address, link.digest, way);
    if (slot.address == link.address && slot.digest == link.digest && slot.node) return &slot;
  }
  return nullptr;
}

std::shared_ptr<Node> NodeCache::empty(Slot& slot) {
  if (!slot.node) return nullptr;
  --nodes_;
  bytes_ -= slot.bytes;
  return std::exchange(slot, {}).node;
}

// Takes the first free slot, or replaces the node in the last one.
void NodeCache::place(Slot entry) {
  std::size_t way = 0;
  while (way + 1 < kWays && slot_of(entry.address, entry.digest, way).node) ++way;
  Slot& slot = slot_of(entry.address, entry.digest, way);
  empty(slot);
  ++nodes_;
  bytes_ += entry.bytes;
  slot = std::move(entry);
}

std::shared_ptr<Node> NodeCache::find(const Link& link) {
  Slot* slot = slot_holding(link);
  if (slot == nullptr) return nullptr;
  slot->used = true;
  return slot->node;
}

std::shared_ptr<Node> NodeCache::take(const Link& link) {
  Slot* slot = slot_holding(link);
  return slot == nullptr ? nullptr : empty(*slot);
}

void NodeCache::put(const Link& link, std::shared_ptr<Node> node) {
  (void)take(link);
  if (nodes_ * kSlotsForEach > slots_.size() &&
      slots_.size() * sizeof(Slot) < capacity_ / kSlotsPart) {
    nodes_ = bytes_ = 0;
    for (Slot& slot : std::exchange(slots_, std::vector<Slot>(2 * slots_.size()))) {
      if (slot.node) place(std::move(slot));
    }
  }
  const auto more = static_cast<std::uint32_t>(node->memory() + kAllocatorBytes);
  while (nodes_ > 0 && bytes() + more > capacity_) {
    Slot& slot = slots_[hand_++ & (slots_.size() - 1)];
    if (!std::exchange(slot.used, false)) empty(slot);
  }
  const bool branch = node->is_branch();
  place({link.address, link.digest, std::move(node), more, branch});
}

}  // namespace steward::records
