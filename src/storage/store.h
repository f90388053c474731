// Durable bytes: an ordered map with atomic, optionally synced write batches. The real one is on
// RocksDB (rocks_store.h); the simulator has its own with faults. What keys mean is replica's.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"
#include "storage/tape.h"

namespace steward::storage {

struct WriteBatch {
  std::vector<std::pair<Bytes, std::optional<Bytes>>> puts;  // nullopt erases the key
  std::vector<std::pair<Bytes, Bytes>> erase_ranges;         // [first, last), applied before puts
  // The store's tape, if the puts speak of it: this much of it is durable before they are, and what
  // lies before that is dropped afterwards.
  std::shared_ptr<Tape> tape = {};
  TapeSpan span = {};

  bool empty() const { return puts.empty() && erase_ranges.empty(); }
};

class Store {
 public:
  virtual ~Store() = default;

  // Atomic. With `sync`, durable when it returns ok, together with every write before it. An error
  // is final: the caller stops the server, it never goes on after a failed sync.
  virtual Status write(const WriteBatch& batch, bool sync) = 0;

  // From now on a program opens it only if it knows these rules (common/features.h). Durable when
  // it returns ok; never lowered. One in memory has no other programs to keep out.
  virtual Status require_rules(std::uint32_t /*rules*/) { return {}; }
  virtual std::uint32_t required_rules() const { return 0; }  // not while it is written to

  // All pairs whose key starts with `prefix`, in key order. Fails with kCorrupt where stored bytes
  // do not match their checksums.
  virtual Result<std::vector<std::pair<Bytes, Bytes>>> scan(BytesView prefix) const = 0;

  // The tape with the span of the last batch that had one; it goes on at its end. If some of
  // that is lost, reading it fails.
  virtual Result<std::shared_ptr<Tape>> open_tape(TapeSpan span) const = 0;
};

}  // namespace steward::storage
