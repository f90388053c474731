// A server's one core, shared fairly among the protocol thread and the crypto pool.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <optional>

#include "sim/event_queue.h"

namespace steward::sim {

// The cores of one machine on which all servers run. They go to the servers in turn, in slices.
class SharedCores {
 public:
  explicit SharedCores(std::uint32_t cores) : free_(cores) {}

  void request(std::function<void()> granted);  // may call it at once
  void release();

 private:
  std::uint32_t free_;
  std::deque<std::function<void()>> waiting_;
};

class Cpu {
 public:
  // A real server signs and sends a message as soon as its step or sync has ended, so sending has a
  // lane of its own, and waits neither for verifications nor for later steps.
  enum class Lane { kProtocol, kVerify, kSigning, kSend };

  // `cores` outlives it; null if the server has a core of its own.
  explicit Cpu(EventQueue& events, SharedCores* cores = nullptr) : events_(events), cores_(cores) {}

  // When its turn comes `start` runs and says what it cost; `finish` runs when that time has
  // passed. Work of one lane is done in order; between lanes the core goes to who used it least,
  // in slices.
  void run(Lane lane, std::function<Duration()> start, std::function<void()> finish);

  void reset();  // forgets all work

  void set_slowness(std::uint32_t times) { times_ = times; }  // for work not yet begun
  void pause(bool paused);  // at the end of a slice of work; what is asked for waits
  bool paused() const { return paused_; }

  std::size_t queued() const;
  Duration busy() const { return busy_; }

 private:
  struct Job {
    std::function<Duration()> start;
    std::function<void()> finish;
    std::optional<Duration> left;  // once started
    Hops hops;
  };
  struct Queue {
    std::deque<Job> jobs;
    Duration used{0};
  };

  std::optional<std::size_t> next_lane() const;
  void next();
  void start_slice(std::size_t lane);
  void slice_done(std::size_t lane);

  EventQueue& events_;
  SharedCores* const cores_;
  std::array<Queue, 4> lanes_;
  std::uint32_t times_ = 1;
  bool paused_ = false;
  bool waits_for_core_ = false;
  Duration busy_{0};
  std::optional<EventQueue::EventId> running_;
};

}  // namespace steward::sim
