// What a server says in its status about the scrubbing and repair of its records. It travels among
// the counters, which programs of all releases can read.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <utility>

#include "wire/client.pb.h"
#include "wire/counters.h"

namespace steward::wire {

struct RecordHealth {
  std::uint64_t scrubs = 0;          // passes that have finished since the server started
  std::uint64_t scrub_percent = 0;   // of the pass under way; 100 between two passes
  std::uint64_t scrub_age_s = 0;     // since the last one finished
  std::uint64_t damaged = 0;         // ranges that are known to be so now
  std::uint64_t repaired_bytes = 0;  // that were fetched for damaged ranges
  std::uint64_t without_source = 0;  // 1: no other server has given what is missing

  static RecordHealth of(const StatusReply& status) {
    RecordHealth health;
    for (const Counter& counter : status.counters()) {
      for (const auto& [name, member] : members()) {
        if (counter.name() == name) health.*member = counter.value();
      }
    }
    return health;
  }

  // Replaces what the status says so far.
  void put_into(StatusReply& status) const {
    for (const auto& [name, member] : members()) {
      Counter* counter = nullptr;
      for (Counter& other : *status.mutable_counters()) {
        if (other.name() == name) counter = &other;
      }
      if (counter == nullptr) counter = status.add_counters();
      counter->set_name(std::string(name));
      counter->set_value(this->*member);
    }
  }

 private:
  static constexpr std::array<std::pair<std::string_view, std::uint64_t RecordHealth::*>, 6>
  members() {
    return {{{counters::kScrubPasses.status_key, &RecordHealth::scrubs},
             {counters::kScrubPercent.status_key, &RecordHealth::scrub_percent},
             {counters::kScrubAge.status_key, &RecordHealth::scrub_age_s},
             {counters::kDamagedRanges.status_key, &RecordHealth::damaged},
             {counters::kRepaired.status_key, &RecordHealth::repaired_bytes},
             {counters::kRepairWithoutSource.status_key, &RecordHealth::without_source}}};
  }
};

}  // namespace steward::wire
