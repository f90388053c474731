// Writes the records of a server's steps to its store. It holds back those for which nothing waits,
// so that they share a later write, and knows whether all of them are durable. It is thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>

#include "storage/log_writer.h"
#include "storage/store.h"

namespace steward::runtime {

class StepWriter {
 public:
  using Done = storage::LogWriter::Done;

  // The arguments are those of storage::LogWriter.
  StepWriter(storage::Store& store, storage::LogWriter::Post post);

  // Keeps `records` for the next write, and returns whether nothing was held before.
  bool hold(storage::WriteBatch records);
  // Writes the held records, as storage::LogWriter::enqueue() does.
  void write(bool sync, Done done);
  // Calls `done` after the writes that have been requested, and keeps holding the other records.
  void await_writes(Done done) { writer_.enqueue({}, /*sync=*/false, std::move(done)); }
  // Makes everything durable. Unlike write(), it never makes is_saved() false meanwhile.
  void save(Done done);
  // Whether a finished sync covers every call of hold() and write(). It never waits.
  bool is_saved() const { return saved_calls_ == calls_; }

  // Finishes the writes that have been requested.
  void stop() { writer_.stop(); }

 private:
  void enqueue_held(bool sync, Done done);

  std::mutex mutex_;  // It guards `held_` until that is in the writer's queue.
  storage::WriteBatch held_;
  std::atomic<std::uint64_t> calls_ = 0;
  std::atomic<std::uint64_t> saved_calls_ = 0;
  storage::LogWriter writer_;
};

}  // namespace steward::runtime
