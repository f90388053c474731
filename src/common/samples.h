// The values of declared metrics at one moment, for export. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/metrics.h"

namespace steward::metrics {

// Names and values. A value comes from the program or its cluster file, and never from a peer or a
// client, so that the number of time series is bounded.
using Labels = std::vector<std::pair<std::string, std::string>>;

// Values are in the unit of their metric. A metric is a declaration, and so lives for ever.
class Samples {
 public:
  struct Sample {
    const Metric* metric = nullptr;
    Labels labels;
    bool is_counter = false;
    std::uint64_t value = 0;
    std::optional<Distribution> distribution;  // of a histogram, in place of `value`
  };

  void add(const Counter& counter, std::uint64_t value, Labels labels = {}) {
    all_.push_back({&counter, std::move(labels), true, value, std::nullopt});
  }
  void add(const Gauge& gauge, std::uint64_t value, Labels labels = {}) {
    all_.push_back({&gauge, std::move(labels), false, value, std::nullopt});
  }
  void add(const Histogram& histogram, const Distribution& distribution, Labels labels = {}) {
    all_.push_back({&histogram, std::move(labels), false, 0, distribution});
  }
  void add_flag(const Gauge& gauge, bool is_set, Labels labels = {}) {
    add(gauge, is_set ? 1 : 0, std::move(labels));
  }

  const std::vector<Sample>& all() const { return all_; }

 private:
  std::vector<Sample> all_;
};

}  // namespace steward::metrics
