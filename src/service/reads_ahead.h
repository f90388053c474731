// An opt-in interface for a service that can tell from a request which records it will need, so
// that the server can read them early (docs/protocols/storage.md#reading-ahead).
#pragma once

#include <cstdint>
#include <functional>

#include "steward/records.h"

namespace steward {

class ReadsAhead {
 public:
  using Visit = std::function<void(Records&, std::uint64_t position)>;

  virtual ~ReadsAhead() = default;

  // `payload` is an update or a query that may be malformed, and may never be executed. The answer
  // may be incomplete. It reads no records and changes nothing.
  virtual void predict_reads(BytesView payload, const Visit& visit) = 0;
};

}  // namespace steward
