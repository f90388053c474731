// An opt-in interface for a service whose clients wait for signals (wire/signals.h).
#pragma once

#include <cstdint>

#include "wire/signals.h"

namespace steward {

class Signals {
 public:
  virtual ~Signals() = default;
  // Servers ask after every step, so it has to be cheap.
  virtual std::uint64_t signal(wire::Signal which) const = 0;
};

}  // namespace steward
