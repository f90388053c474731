// An opt-in interface for a Tape whose reads can wait for a disk. It runs jobs that read parts of
// the node log early, so that later reads find them in a cache
// (docs/protocols/storage.md#reading-ahead). The thread that appends calls it.
#pragma once

#include <functional>

#include "storage/tape.h"

namespace steward::storage {

class BackgroundReads {
 public:
  // A job may only call `read`, which may fail or return other bytes if they have been dropped.
  using Job = std::function<void(Tape&)>;
  enum class Purpose { kRequest, kSweep };  // Jobs for requests never wait for those of sweeps.

  virtual ~BackgroundReads() = default;

  // Whether enough of the recent reads have waited for the disk that jobs are worth their cost.
  virtual bool is_cold() const = 0;
  // The job runs later, on any thread, or never. It does not outlive the tape.
  virtual void post(Purpose purpose, Job job) = 0;
};

}  // namespace steward::storage
