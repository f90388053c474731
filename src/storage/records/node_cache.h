// Holds nodes that were read and checked, up to a number of bytes. A node is identified by its
// whole address and digest; a hash of the two only chooses the four slots in which it may stand.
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

  std::size_t bytes() const { return bytes_ + slots_.size() * sizeof(Slot); }

 private:
  // One cache line, so that a hit reads no other memory.
  struct alignas(64) Slot {
    std::uint64_t address = 0;
    crypto::Digest digest;
    std::shared_ptr<Node> node;  // null in an empty slot
    std::uint32_t bytes = 0;
    bool used = false;
  };

  Slot& slot_of(std::uint64_t address, const crypto::Digest& digest, std::size_t way);
  Slot* slot_holding(const Link& link);
  void place(Slot entry);
  std::shared_ptr<Node> empty(Slot& slot);

  const std::size_t capacity_;
  std::vector<Slot> slots_ = std::vector<Slot>(64);  // a power of two
  std::size_t hand_ = 0;
  std::size_t offered_ = 0;
  std::size_t nodes_ = 0;
  std::size_t bytes_ = 0;  // of these
};

}  // namespace steward::records
