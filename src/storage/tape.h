// Bytes that are added at one end, dropped at the other, and never change: what the records of a
// state lie on (records/forest.h). An address counts bytes from the first that was ever added.
// Which part of it there is after a crash is said by the batches of its store (store.h).
#pragma once

#include <cstdint>

#include "common/bytes.h"
#include "common/result.h"

namespace steward::storage {

struct TapeSpan {
  std::uint64_t first = 0;
  std::uint64_t end = 0;
};

class Tape {
 public:
  virtual ~Tape() = default;

  // --- one thread
  // Can be read at once, and is not durable yet. If it fails, so do all later reads and syncs.
  virtual void append(BytesView bytes) = 0;
  // Fills `into`. kCorrupt: they are not there.
  virtual Status read(std::uint64_t address, Bytes& into) = 0;

  // --- the store's, on another one
  virtual Status sync(std::uint64_t end) = 0;
  virtual void drop_before(std::uint64_t first) = 0;
};

}  // namespace steward::storage
