#include "server/runtime/inbox.h"

#include <algorithm>
#include <utility>

namespace steward::runtime {
namespace {

// After this time the thread looks at its other work again.
constexpr Duration kLongestTurn = 500us;

}  // namespace

Inbox::Ticket Inbox::admit(const Bytes& source, std::size_t frame_bytes) {
  if (const std::lock_guard lock(mutex_); !admission_.admit(source, frame_bytes)) return nullptr;
  return {this, [this, source, frame_bytes](const void*) {
            const std::lock_guard lock(mutex_);
            admission_.release(source, frame_bytes);
          }};
}

void Inbox::post(Stage stage, const Admission::Lane& lane, Admission::Task task) {
  const std::lock_guard lock(mutex_);
  admission_.add(stage, lane, std::move(task));
  wake(stage);
}

void Inbox::opened(const site::UpdateKey& key, std::size_t bytes) {
  const std::lock_guard lock(mutex_);
  admission_.opened(key, bytes, steady_time());
}

void Inbox::answered(const site::UpdateKey& key, bool executed) {
  const std::lock_guard lock(mutex_);
  admission_.answered(key, executed, steady_time());
  wake(Stage::kVerify);
}

void Inbox::resume() {
  const std::lock_guard lock(mutex_);
  resumes_at_ = Duration::max();
  wake(Stage::kVerify);
  wake(Stage::kStep);
}

std::size_t Inbox::bytes() {
  const std::lock_guard lock(mutex_);
  return admission_.bytes();
}

std::size_t Inbox::bytes_of(const Bytes& source) {
  const std::lock_guard lock(mutex_);
  return admission_.bytes_of(source);
}

void Inbox::wake(Stage stage) {
  const Admission::Backlog backlog = admission_.backlog(stage, steady_time());
  const bool verifies = stage == Stage::kVerify;
  std::size_t& serving = serving_.at(static_cast<std::size_t>(stage));
  const std::size_t threads = verifies ? pool_.width() : 1;
  for (std::size_t left = backlog.ready; left > 0 && serving < threads; --left, ++serving) {
    const auto task = [this, stage] { serve(stage); };
    verifies ? pool_.post(task) : loop_.post(task);
  }
  if (!backlog.resume || *backlog.resume >= resumes_at_) return;
  resumes_at_ = *backlog.resume;
  loop_.post([this, at = resumes_at_] { loop_.set_timer(timer_, at - steady_time()); });
}

void Inbox::serve(Stage stage) {
  Duration now = steady_time();
  const Duration end = now + kLongestTurn;
  std::unique_lock lock(mutex_);
  while (now < end) {
    auto turn = admission_.take(stage, now);
    if (!turn) break;
    lock.unlock();
    std::exchange(turn->task, nullptr)();  // The task's ticket takes the mutex.
    const Duration begun = std::exchange(now, steady_time());
    lock.lock();
    admission_.finished(stage, turn->lane, begun, now);
  }
  --serving_.at(static_cast<std::size_t>(stage));
  wake(stage);
}

}  // namespace steward::runtime
