// Runs a replica::Admission with real threads and the real clock. Thread-safe.
#pragma once

#include <array>
#include <memory>
#include <mutex>

#include "server/replica/admission.h"
#include "server/runtime/protocol_loop.h"
#include "server/runtime/thread_team.h"

namespace steward::runtime {

class Inbox {
 public:
  using Admission = replica::Admission;
  using Stage = Admission::Stage;
  // A frame counts against its source until its ticket is destroyed.
  using Ticket = std::shared_ptr<const void>;

  // `pool` verifies and `loop` steps. The owner stops both before it destroys the inbox, and
  // destroys their tasks first too. It calls `resume` when the loop fires `timer`.
  Inbox(const Admission::Limits& limits, ThreadTeam::Queue& pool, ProtocolLoop& loop,
        ProtocolLoop::TimerId timer)
      : pool_(pool), loop_(loop), timer_(timer), admission_(limits) {}

  Ticket admit(const Bytes& source, std::size_t frame_bytes);  // null if the frame is refused
  void post(Stage stage, const Admission::Lane& lane, Admission::Task task);
  void opened(const site::UpdateKey& key, std::size_t bytes);
  void answered(const site::UpdateKey& key, bool executed);
  void resume();

  std::size_t bytes();
  std::size_t bytes_of(const Bytes& source);

 private:
  void wake(Stage stage);  // with the mutex held
  void serve(Stage stage);

  ThreadTeam::Queue& pool_;
  ProtocolLoop& loop_;
  const ProtocolLoop::TimerId timer_;
  std::mutex mutex_;                      // guards what follows
  std::array<std::size_t, 2> serving_{};  // calls of serve() that are posted or running, by stage
  Duration resumes_at_ = Duration::max();
  Admission admission_;
};

}  // namespace steward::runtime
