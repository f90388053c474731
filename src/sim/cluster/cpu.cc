#include "sim/cluster/cpu.h"

#include <algorithm>
#include <utility>

namespace steward::sim {
namespace {

constexpr Duration kSlice{500};

}  // namespace

void SharedCores::request(std::function<void()> granted) {
  if (free_ == 0) return waiting_.push_back(std::move(granted));
  --free_;
  granted();
}

void SharedCores::release() {
  if (waiting_.empty()) {
    ++free_;
    return;
  }
  const std::function<void()> granted = std::move(waiting_.front());
  waiting_.pop_front();
  granted();
}

void Cpu::run(Lane lane, std::function<Duration()> start, std::function<void()> finish) {
  Queue& queue = lanes_[static_cast<std::size_t>(lane)];
  if (queue.jobs.empty()) {
    // A lane that was idle has no claim on the time it did not use.
    for (const Queue& other : lanes_) {
      if (!other.jobs.empty()) queue.used = std::max(queue.used, other.used);
    }
  }
  queue.jobs.push_back({std::move(start), std::move(finish), std::nullopt, events_.hops()});
  if (!running_) next();
}

void Cpu::pause(bool paused) {
  paused_ = paused;
  if (!paused && !running_) next();
}

std::optional<std::size_t> Cpu::next_lane() const {
  std::optional<std::size_t> lane;
  for (std::size_t i = 0; i < lanes_.size() && !paused_; ++i) {
    if (lanes_[i].jobs.empty()) continue;
    if (!lane || lanes_[i].used < lanes_[*lane].used) lane = i;
  }
  return lane;
}

void Cpu::next() {
  const auto lane = next_lane();
  if (!lane || waits_for_core_) return;
  if (cores_ == nullptr) return start_slice(*lane);
  waits_for_core_ = true;
  cores_->request([this] {
    waits_for_core_ = false;
    const auto due = next_lane();
    due ? start_slice(*due) : cores_->release();
  });
}

void Cpu::start_slice(std::size_t lane) {
  Queue& queue = lanes_[lane];
  Job& job = queue.jobs.front();
  if (!job.left) job.left = job.start() * times_;
  const Duration slice = std::min(*job.left, kSlice);
  *job.left -= slice;
  queue.used += slice;
  busy_ += slice;
  running_ = events_.after(slice, [this, lane] { slice_done(lane); });
}

void Cpu::slice_done(std::size_t lane) {
  std::deque<Job>& jobs = lanes_[lane].jobs;
  std::function<void()> finish;
  if (jobs.front().left == Duration(0)) {
    finish = std::move(jobs.front().finish);
    events_.set_hops(jobs.front().hops);
    jobs.pop_front();
  }
  // Still marked as running, so that what `finish` adds waits for next().
  if (finish) finish();
  if (std::exchange(running_, std::nullopt) && cores_ != nullptr) cores_->release();
  next();
}

void Cpu::reset() {
  for (Queue& queue : lanes_) queue = {};
  if (!running_) return;
  events_.cancel(*std::exchange(running_, std::nullopt));
  if (cores_ != nullptr) cores_->release();
}

std::size_t Cpu::queued() const {
  std::size_t jobs = 0;
  for (const Queue& queue : lanes_) jobs += queue.jobs.size();
  return jobs;
}

}  // namespace steward::sim
