// Bytes that are added at one end, dropped at the other, and never change: what the records of a
// state lie on (storage/records/forest.h). An address counts bytes from the first that was ever
// added. Which part of it there is after a crash is said by the batches of its store (store.h).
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
  // Fills `into`. kCorrupt: they are not there, or the disk cannot read them.
  virtual Status read(std::uint64_t address, Bytes& into) = 0;
  // These bytes are not read again, and are in the span of no batch, past or future.
  virtual void release(TapeSpan gap) = 0;
  // For idle times: gives some of the space back that holds dropped bytes. True if there is more.
  virtual bool trim() { return false; }

  // --- the store's, on another one
  virtual Status sync(TapeSpan span) = 0;
  virtual void drop_before(std::uint64_t first) = 0;
};

}  // namespace steward::storage
