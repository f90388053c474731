#include "sim/cluster/reception.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace steward::sim {
namespace {

constexpr std::size_t kMostPostedJobs = 1024;

}  // namespace

Reception::Reception(const Admission::Limits& limits, EventQueue& events, Cpu& cpu,
                     Violation violation)
    : limits_(limits),
      events_(events),
      cpu_(cpu),
      violation_(std::move(violation)),
      admission_(limits) {}

Reception::~Reception() {
  for (const Worker& one : workers_) {
    if (one.resume) events_.cancel(*one.resume);
  }
}

bool Reception::admit(const Bytes& client, std::size_t frame_bytes) {
  if (!admission_.admit(client, frame_bytes)) return false;
  const std::size_t bytes = frame_bytes + Admission::kFrameOverhead;
  const std::size_t own = held_[client] += bytes;
  std::size_t total = 0;
  for (const auto& [key, held] : held_) total += held;
  const bool is_bounded =
      own <= std::max(bytes, limits_.source_bytes) && total + own <= limits_.total_bytes;
  if (!is_bounded || total != admission_.bytes()) {
    violation_(fmt::format("holds {} bytes of one key and {} in all, and counts {}", own, total,
                           admission_.bytes()));
  }
  return true;
}

void Reception::release(const Bytes& client, std::size_t frame_bytes) {
  admission_.release(client, frame_bytes);
  held_.at(client) -= frame_bytes + Admission::kFrameOverhead;
}

void Reception::post(Stage stage, const Admission::Lane& lane, std::function<Duration()> start,
                     std::function<void()> finish) {
  admission_.add(stage, lane, [this, stage, start = std::move(start), finish = std::move(finish)] {
    worker(stage).cost = start();
    worker(stage).finish = finish;
  });
  wake(stage);
}

void Reception::opened(const site::UpdateKey& key, std::size_t bytes) {
  admission_.opened(key, bytes, events_.now());
}

void Reception::answered(const site::UpdateKey& key, bool executed) {
  admission_.answered(key, executed, events_.now());
  wake(Stage::kVerify);
}

// One job for each ready task lets clients and servers share the core by their arrivals.
void Reception::wake(Stage stage) {
  Worker& one = worker(stage);
  const Admission::Backlog backlog = admission_.backlog(stage, events_.now());
  if (one.resume) events_.cancel(*std::exchange(one.resume, std::nullopt));
  if (backlog.resume) {
    one.resume = events_.at(*backlog.resume, [this, stage] {
      worker(stage).resume.reset();
      wake(stage);
    });
  }
  const std::size_t wanted = std::min(backlog.ready, kMostPostedJobs);
  for (std::size_t jobs = one.posted; jobs < wanted; ++jobs) {
    ++one.posted;
    cpu_.run(
        stage == Stage::kVerify ? Cpu::Lane::kVerify : Cpu::Lane::kProtocol,
        [this, stage] { return begin_task(stage); }, [this, stage] { end_task(stage); });
  }
}

Duration Reception::begin_task(Stage stage) {
  Worker& one = worker(stage);
  --one.posted;
  const auto turn = admission_.take(stage, events_.now());
  if (!turn) return Duration(0);
  one.lane = turn->lane;
  one.begun = events_.now();
  turn->task();
  return one.cost;
}

void Reception::end_task(Stage stage) {
  Worker& one = worker(stage);
  if (const auto lane = std::exchange(one.lane, std::nullopt)) {
    admission_.finished(stage, *lane, one.begun, events_.now());
    std::exchange(one.finish, nullptr)();
  }
  wake(stage);
}

}  // namespace steward::sim
