// Keeps the counters of a status growing for as long as a process runs, although the process opens
// a new server in each epoch, whose counters begin at 0. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "wire/client.pb.h"

namespace steward::runtime {

class CounterTotals {
 public:
  // Whether the value under this key of a status is a counter, and not a gauge.
  using IsCounter = std::function<bool(std::string_view key)>;

  explicit CounterTotals(IsCounter is_counter) : is_counter_(std::move(is_counter)) {}

  // The statuses that follow are those of a new server.
  void begin_run() { earlier_ = latest_; }
  // Adds what the earlier servers have counted, as far as this function has seen it.
  void add_to(wire::StatusReply& status);

 private:
  struct Values {
    std::map<std::string, std::uint64_t> by_key;
    std::uint64_t fetched_bytes = 0;  // by state transfers
    std::uint64_t given_bytes = 0;
  };

  IsCounter is_counter_;
  Values earlier_;
  Values latest_;
};

}  // namespace steward::runtime
