#include "records/node_cache.h"

#include <cstring>
#include <utility>

namespace steward::records {
namespace {

constexpr std::size_t kSlotsForEach = 4;  // so that few meet in one
constexpr std::size_t kSlotsPart = 8;     // of the capacity; with so much they double no more
constexpr std::size_t kAllocatorBytes = 48;

// With the digest, or a damaged link could lead to another node that is here.
std::uint64_t name_of(const Link& link) {
  std::uint64_t of_digest = 0;
  std::memcpy(&of_digest, link.digest.bytes.data(), sizeof of_digest);
  return of_digest + link.address;
}

}  // namespace

NodeCache::Slot& NodeCache::slot_of(std::uint64_t name) {
  return slots_[name & (slots_.size() - 1)];
}

std::shared_ptr<Node> NodeCache::empty(Slot& slot) {
  if (slot.node) --nodes_;
  bytes_ -= slot.bytes;
  return std::exchange(slot, {}).node;
}

std::shared_ptr<Node> NodeCache::find(const Link& link) {
  Slot& slot = slot_of(name_of(link));
  if (slot.name != name_of(link)) return nullptr;
  slot.used = true;
  return slot.node;
}

std::shared_ptr<Node> NodeCache::take(const Link& link) {
  Slot& slot = slot_of(name_of(link));
  return slot.name == name_of(link) ? empty(slot) : nullptr;
}

void NodeCache::put(const Link& link, std::shared_ptr<Node> node) {
  if (nodes_ * kSlotsForEach > slots_.size() &&
      slots_.size() * sizeof(Slot) < capacity_ / kSlotsPart) {
    for (Slot& slot : std::exchange(slots_, std::vector<Slot>(2 * slots_.size()))) {
      if (slot.node) slot_of(slot.name) = std::move(slot);
    }
  }
  const auto more = static_cast<std::uint32_t>(node->memory() + kAllocatorBytes);
  empty(slot_of(name_of(link)));
  while (nodes_ > 0 && bytes() + more > capacity_) {
    Slot& slot = slots_[hand_++ & (slots_.size() - 1)];
    if (!std::exchange(slot.used, false)) empty(slot);
  }
  const bool branch = node->is_branch();
  slot_of(name_of(link)) = {name_of(link), std::move(node), more, branch};
  ++nodes_;
  bytes_ += more;
}

}  // namespace steward::records
