// Nodes that were read and checked, by address and digest, up to so many bytes. Each has one slot
// that it may stand in; room is made by a clock's hand, which spares what was used since it last
// came by. Not thread-safe.
#pragma once

#include "records/node.h"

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
  struct Slot {
    std::uint64_t name = 0;
    std::shared_ptr<Node> node;
    std::uint32_t bytes = 0;
    bool used = false;
  };

  Slot& slot_of(std::uint64_t name);
  std::shared_ptr<Node> empty(Slot& slot);

  const std::size_t capacity_;
  std::vector<Slot> slots_ = std::vector<Slot>(64);  // a power of two
  std::size_t hand_ = 0;
  std::size_t offered_ = 0;
  std::size_t nodes_ = 0;
  std::size_t bytes_ = 0;  // of these
};

}  // namespace steward::records
