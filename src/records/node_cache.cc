#include "records/node_cache.h"

#include <cstring>
#include <utility>

namespace steward::records {
namespace {

constexpr std::size_t kSlotsForEach = 4;  // so that few meet in one
constexpr std::size_t kSlotsPart = 8;     // of the capacity; with so much they double no more
constexpr std::size_t kAllocatorBytes = 48;

}  // namespace

// The digest keeps a damaged link from leading to another cached node. The address tells apart two
// copies of the same content, whose links lead to different places.
bool NodeCache::holds(const Slot& slot, const Link& link) {
  return slot && slot->address == link.address && slot->digest == link.digest;
}

NodeCache::Slot& NodeCache::slot_of(std::uint64_t address, const crypto::Digest& digest) {
  std::uint64_t of_digest = 0;
  std::memcpy(&of_digest, digest.bytes.data(), sizeof of_digest);
  return slots_[(of_digest + address) & (slots_.size() - 1)];
}

std::shared_ptr<Node> NodeCache::empty(Slot& slot) {
  const Slot entry = std::move(slot);
  if (!entry) return nullptr;
  --nodes_;
  bytes_ -= entry->bytes;
  return std::move(entry->node);
}

std::shared_ptr<Node> NodeCache::find(const Link& link) {
  const Slot& slot = slot_of(link.address, link.digest);
  if (!holds(slot, link)) return nullptr;
  slot->used = true;
  return slot->node;
}

std::shared_ptr<Node> NodeCache::take(const Link& link) {
  Slot& slot = slot_of(link.address, link.digest);
  return holds(slot, link) ? empty(slot) : nullptr;
}

void NodeCache::put(const Link& link, std::shared_ptr<Node> node) {
  if (nodes_ * kSlotsForEach > slots_.size() &&
      slots_.size() * sizeof(Slot) < capacity_ / kSlotsPart) {
    for (Slot& slot : std::exchange(slots_, std::vector<Slot>(2 * slots_.size()))) {
      if (slot) slot_of(slot->address, slot->digest).swap(slot);
    }
  }
  const auto more = static_cast<std::uint32_t>(node->memory() + sizeof(Entry) + kAllocatorBytes);
  Slot& target = slot_of(link.address, link.digest);
  empty(target);
  while (nodes_ > 0 && bytes() + more > capacity_) {
    Slot& slot = slots_[hand_++ & (slots_.size() - 1)];
    if (slot && !std::exchange(slot->used, false)) empty(slot);
  }
  const bool branch = node->is_branch();
  target = std::make_unique<Entry>(Entry{link.address, link.digest, std::move(node), more, branch});
  ++nodes_;
  bytes_ += more;
}

}  // namespace steward::records
