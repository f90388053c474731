// For tests: counts the reads that would wait for the disk, because nobody has read that node since
// the tape was opened.
#pragma once

#include <cstdint>
#include <set>
#include <utility>

#include "storage/memory_tape.h"

namespace steward::records {

class ColdDisk {
 public:
  // `tape` outlives this object. The nodes before `end` are on the disk only.
  ColdDisk(storage::MemoryTape& tape, std::uint64_t end) : tape_(tape) {
    tape_.observe([this, end](std::uint64_t address) {
      if (address < end && cached_.insert(address).second) ++waits_;
    });
  }
  ~ColdDisk() { tape_.observe(nullptr); }
  ColdDisk(const ColdDisk&) = delete;
  ColdDisk& operator=(const ColdDisk&) = delete;

  // It runs the waiting jobs, and returns their waits, which count for nobody else.
  std::uint64_t run_jobs() {
    const std::uint64_t before = waits_;
    tape_.run_jobs();
    return std::exchange(waits_, before) - before;
  }
  std::uint64_t take_waits() { return std::exchange(waits_, 0); }

 private:
  storage::MemoryTape& tape_;
  std::set<std::uint64_t> cached_;
  std::uint64_t waits_ = 0;
};

}  // namespace steward::records
