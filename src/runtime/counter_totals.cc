#include "runtime/counter_totals.h"

#include "wire/status_counters.h"

namespace steward::runtime {

void CounterTotals::add_to(wire::StatusReply& status) {
  Values missing = earlier_;
  for (wire::Counter& counter : *status.mutable_counters()) {
    if (!is_counter_(counter.name())) continue;
    if (const auto before = missing.extract(counter.name())) {
      counter.set_value(counter.value() + before.mapped());
    }
    latest_[counter.name()] = counter.value();
  }
  for (const auto& [key, value] : missing) wire::add_counter(status, key, value);
}

}  // namespace steward::runtime
