// Holds nodes that were read and checked, up to a number of bytes. A node is identified by its
// whole address and digest; a hash of the two only chooses the slots in which it may stand.
// Eviction uses the clock algorithm, which spares what was used since the hand last passed. Not
// thread-safe.
#pragma once

#include "storage/records/node.h"

namespace steward::records {

class NodeCache {
 public:
  explicit NodeCache(std::size_t capacity) : capacity_(capacity) {}

  std::shared_ptr<Node> find(const Link& link);  // null: not here
  std::shared_ptr<Node> take(const Link& link);  // the same, and it is gone
  void put(const Link& link, std::shared_ptr<Node> node);

  // Once it is full, one in some: most nodes of a large tree are not used again before they would
  // be pushed out, and those that are have many chances.
  bool admits() { return bytes() < capacity_ - capacity_ / 8 || ++offered_ % 17 == 0; }

  std::size_t bytes() const { return bytes_ + slots_.size() * (sizeof(Slot) + sizeof(Tag)); }

 private:
  // A tag has 15 bits of the hash, and a bit for a recent use. It is 0 for an empty slot. The tags
  // fit into the processor's cache, so that a search reads only the slot that it finds.
  using Tag = std::uint16_t;
  struct alignas(64) Slot {
    std::uint64_t address = 0;
    crypto::Digest digest;
    std::shared_ptr<Node> node;
    const void* body = nullptr;  // the node's links or data, to be fetched together with it
  };

  std::size_t first_slot(std::uint64_t hash) const;
  std::optional<std::size_t> slot_holding(const Link& link) const;
  void place(Slot entry, bool is_used);
  std::shared_ptr<Node> empty(std::size_t slot);

  const std::size_t capacity_;
  std::vector<Slot> slots_ = std::vector<Slot>(32);  // a power of two
  std::vector<Tag> tags_ = std::vector<Tag>(slots_.size());
  std::size_t hand_ = 0;
  std::size_t offered_ = 0;
  std::size_t nodes_ = 0;
  std::size_t bytes_ = 0;  // of these
};

}  // namespace steward::records
