#include "server/runtime/step_writer.h"

#include <utility>

namespace steward::runtime {

StepWriter::StepWriter(storage::Store& store, storage::LogWriter::Post post)
    : writer_(store, std::move(post)) {}

bool StepWriter::hold(storage::WriteBatch records) {
  const std::lock_guard lock(mutex_);
  ++calls_;
  const bool is_first = held_.empty();
  storage::merge(held_, std::move(records));
  return is_first;
}

void StepWriter::write(bool sync, Done done) {
  const std::lock_guard lock(mutex_);
  ++calls_;
  enqueue_held(sync, std::move(done));
}

void StepWriter::save(Done done) {
  const std::lock_guard lock(mutex_);
  enqueue_held(/*sync=*/true, std::move(done));
}

void StepWriter::enqueue_held(bool sync, Done done) {
  auto note = [this, sync, covered = calls_.load(), done = std::move(done)](const Status& status) {
    if (sync && status) saved_calls_ = covered;
    done(status);
  };
  writer_.enqueue(std::exchange(held_, {}), sync, std::move(note));
}

}  // namespace steward::runtime
