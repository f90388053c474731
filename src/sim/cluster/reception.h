// Runs a replica::Admission for the client frames of one machine, on its modelled core and in
// virtual time. It also checks, by a count of its own, that the limits on memory hold.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "server/replica/admission.h"
#include "sim/cluster/cpu.h"

namespace steward::sim {

class Reception {
 public:
  using Admission = replica::Admission;
  using Stage = Admission::Stage;
  using Violation = std::function<void(const std::string&)>;

  // `events` and `cpu` outlive it. Whoever destroys it also resets the core.
  Reception(const Admission::Limits& limits, EventQueue& events, Cpu& cpu, Violation violation);
  ~Reception();
  Reception(const Reception&) = delete;
  Reception& operator=(const Reception&) = delete;

  [[nodiscard]] bool admit(const Bytes& client, std::size_t frame_bytes);
  void release(const Bytes& client, std::size_t frame_bytes);
  // Runs `start` and `finish` as Cpu::run does, when the lane has its turn.
  void post(Stage stage, const Admission::Lane& lane, std::function<Duration()> start,
            std::function<void()> finish);
  void opened(const site::UpdateKey& key, std::size_t bytes);
  void answered(const site::UpdateKey& key, bool executed);

 private:
  struct Worker {
    std::size_t posted = 0;  // jobs at the core, each of which takes the next task
    std::optional<EventQueue::EventId> resume;
    // The task that runs:
    std::optional<Admission::Lane> lane;
    Duration begun{0};
    Duration cost{0};
    std::function<void()> finish;
  };

  Worker& worker(Stage stage) { return workers_.at(static_cast<std::size_t>(stage)); }
  void wake(Stage stage);
  Duration begin_task(Stage stage);
  void end_task(Stage stage);

  const Admission::Limits limits_;
  EventQueue& events_;
  Cpu& cpu_;
  const Violation violation_;
  Admission admission_;
  std::array<Worker, 2> workers_;
  std::map<Bytes, std::size_t> held_;  // bytes, by client key
};

}  // namespace steward::sim
