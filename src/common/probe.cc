#include "common/probe.h"

#include <utility>

namespace steward {
namespace {

constinit ProbeCounter* first_counter = nullptr;

}  // namespace

ProbeCounter::ProbeCounter(const char* name) noexcept
    : name_(name), next_(std::exchange(first_counter, this)) {}

ProbeCounts take_probe_counts() {
  ProbeCounts counts;
  for (ProbeCounter* counter = first_counter; counter != nullptr; counter = counter->next_) {
    counts[counter->name_] += counter->count_.exchange(0, std::memory_order_relaxed);
  }
  return counts;
}

}  // namespace steward
