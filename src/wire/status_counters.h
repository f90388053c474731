// Writes and reads the counters of a status, which programs of all releases can decode.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "wire/client.pb.h"
#include "wire/counters.h"

namespace steward::wire {

// Returns 0 if the status has no such counter.
inline std::uint64_t counter_of(const StatusReply& status, const metrics::Metric& metric) {
  for (const Counter& counter : status.counters()) {
    if (counter.name() == metric.status_key) return counter.value();
  }
  return 0;
}

inline void add_counter(StatusReply& status, std::string key, std::uint64_t value) {
  Counter* counter = status.add_counters();
  counter->set_name(std::move(key));
  counter->set_value(value);
}

inline void add_counter(StatusReply& status, const metrics::Metric& metric, std::uint64_t value) {
  add_counter(status, std::string(metric.status_key), value);
}

inline void add_counters(StatusReply& status, std::string_view prefix,
                         const metrics::Counters& all) {
  for (const auto& [key, one] : all.by_status_key()) {
    add_counter(status, std::string(prefix).append(key), one.value);
  }
}

// A status shows the count and the sum of a histogram of microseconds.
inline void add_histogram(StatusReply& status, const metrics::Histogram& histogram,
                          const metrics::Distribution& distribution) {
  add_counter(status, std::string(histogram.status_key) + "_count", distribution.count());
  add_counter(status, std::string(histogram.status_key) + "_us", distribution.sum());
}

}  // namespace steward::wire
