#include "server/runtime/counter_totals.h"

#include "wire/status_counters.h"

namespace steward::runtime {

void CounterTotals::add_to(wire::StatusReply& status) {
  wire::TransferStatus& transfer = *status.mutable_transfer();
  latest_.fetched_bytes = earlier_.fetched_bytes + transfer.fetched_bytes();
  latest_.given_bytes = earlier_.given_bytes + transfer.given_bytes();
  transfer.set_fetched_bytes(latest_.fetched_bytes);
  transfer.set_given_bytes(latest_.given_bytes);
  auto missing = earlier_.by_key;
  for (wire::Counter& counter : *status.mutable_counters()) {
    if (!is_counter_(counter.name())) continue;
    if (const auto before = missing.extract(counter.name())) {
      counter.set_value(counter.value() + before.mapped());
    }
    latest_.by_key[counter.name()] = counter.value();
  }
  for (const auto& [key, value] : missing) wire::add_counter(status, key, value);
}

}  // namespace steward::runtime
