#include "server/runtime/latency.h"

#include "server/runtime/counters.h"
#include "wire/status_counters.h"

namespace steward::runtime {
namespace {

// Marks without an end (a batch that another server led) are forgotten beyond this many.
constexpr std::size_t kMaxStarted = 1024;
constexpr std::size_t kMaxTimedUpdates = 4096;

std::uint64_t to_us(Latency::Clock::duration took) {
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(took).count());
}

}  // namespace

void Latency::on_update(const site::UpdateKey& key) {
  const std::lock_guard lock(mutex_);
  // Updates that are never answered would otherwise stay for ever.
  if (updates_arrived_.size() >= kMaxTimedUpdates) updates_arrived_.clear();
  updates_arrived_.try_emplace(key, Clock::now());
}

void Latency::on_answer(const site::UpdateKey& key, bool executed) {
  const std::lock_guard lock(mutex_);
  const auto arrived = updates_arrived_.extract(key);
  if (arrived && executed) updates_.observe(to_us(Clock::now() - arrived.mapped()));
}

void Latency::on_mark(const step::Mark& mark) {
  const std::lock_guard lock(mutex_);
  switch (mark.kind) {
    case step::Mark::Kind::kOrderingStarted:
      return start(ordering_started_, mark.number);
    case step::Mark::Kind::kOrdered:
      return finish(ordering_started_, mark.number, ordering_);
    case step::Mark::Kind::kSigningStarted:
      return start(signing_started_, mark.number);
    case step::Mark::Kind::kSigned:
      return finish(signing_started_, mark.number, signing_);
  }
}

void Latency::on_disk_write(Clock::duration took) {
  const std::lock_guard lock(mutex_);
  disk_.observe(to_us(took));
}

void Latency::forget_unfinished() {
  const std::lock_guard lock(mutex_);
  ordering_started_.clear();
  signing_started_.clear();
}

void Latency::start(Started& started, std::uint64_t number) {
  started[number] = Clock::now();
  if (started.size() > kMaxStarted) started.erase(started.begin());
}

void Latency::finish(Started& started, std::uint64_t number, metrics::Distribution& durations) {
  const auto begun = started.find(number);
  if (begun == started.end()) return;
  durations.observe(to_us(Clock::now() - begun->second));
  started.erase(begun);
}

void Latency::fill(wire::StatusReply& reply) const {
  const std::lock_guard lock(mutex_);
  wire::add_histogram(reply, counters::kClientUpdate, updates_);
  wire::add_histogram(reply, counters::kLocalOrdering, ordering_);
  wire::add_histogram(reply, counters::kSigning, signing_);
  wire::add_histogram(reply, counters::kDiskWrite, disk_);
}

metrics::Samples Latency::histograms() const {
  metrics::Samples samples;
  const std::lock_guard lock(mutex_);
  samples.add(counters::kLocalOrdering, ordering_);
  samples.add(counters::kSigning, signing_);
  samples.add(counters::kDiskWrite, disk_);
  samples.add(counters::kClientUpdate, updates_);
  return samples;
}

}  // namespace steward::runtime
