// Counters, gauges and histograms. Each is declared once, in the counters.h of its module, with its
// name, unit and help text. The object that measures it holds its value.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

namespace steward::metrics {

enum class Unit {
  kMessages,
  kUpdates,
  kEvents,
  kObjects,
  kBytes,
  kMicroseconds,
  kMilliseconds,
  kSeconds,
  kPercent,
  kBoolean,
};

struct Metric {
  std::string_view name;
  Unit unit;
  std::string_view status_key;  // in `steward status`; programs rely on it, so it never changes
  std::string_view help;
};

struct Counter : Metric {};  // only grows while a process runs
struct Gauge : Metric {};
struct Histogram : Metric {};

// The values of the counters that have been incremented. Not thread-safe.
class Counters {
 public:
  struct Value {
    const Counter* counter = nullptr;
    std::uint64_t value = 0;
  };

  // `counter` is a declaration, and so lives for ever.
  void increment(const Counter& counter) {
    ++values_.try_emplace(counter.status_key, Value{&counter}).first->second.value;
  }

  std::uint64_t value(std::string_view status_key) const {
    const auto found = values_.find(status_key);
    return found == values_.end() ? 0 : found->second.value;
  }
  std::uint64_t value(const Counter& counter) const { return value(counter.status_key); }
  const std::map<std::string_view, Value>& by_status_key() const { return values_; }

 private:
  std::map<std::string_view, Value> values_;
};

// The observations of one histogram. Bucket i counts the values up to 2^i that no earlier bucket
// counts, and the last bucket also counts all larger ones. Not thread-safe.
class Distribution {
 public:
  static constexpr std::size_t kBuckets = 32;

  void observe(std::uint64_t value) {
    std::size_t bucket = 0;
    while (bucket + 1 < kBuckets && value > std::uint64_t{1} << bucket) ++bucket;
    ++buckets_[bucket];
    ++count_;
    sum_ += value;
  }

  std::uint64_t count() const { return count_; }
  std::uint64_t sum() const { return sum_; }
  const std::array<std::uint64_t, kBuckets>& buckets() const { return buckets_; }

 private:
  std::array<std::uint64_t, kBuckets> buckets_{};
  std::uint64_t count_ = 0;
  std::uint64_t sum_ = 0;
};

}  // namespace steward::metrics
