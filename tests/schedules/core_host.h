// A minimal host for one real agreement core. It keeps the disk, executes batches, takes
// checkpoints, and throws a Violation if the core breaks a promise of its own.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "core_bounds.h"
#include "protocol/agreement/core.h"

namespace steward::schedules {

// The replicated state is the list of the names of the executed batches.
using BatchNames = std::vector<std::string>;

// What all hosts of an enumeration share.
struct HostPool {
  // Equal bytes are stored once, so the address identifies them.
  const Bytes* intern(const Bytes& bytes) { return &*strings.insert(bytes).first; }

  std::unordered_set<Bytes> strings;
  // This holds every checkpoint that any host has taken, by its digest.
  std::map<Bytes, BatchNames> snapshots;
};

// Everything that a host knows, apart from its core. The pointers come from HostPool::intern.
struct HostState {
  using Disk = std::map<std::pair<Sequence, std::uint8_t>, const Bytes*>;
  struct DiskLoss {
    agreement::PeerId peer = 0;
    // The peer votes again when it has installed this view and has this stable checkpoint.
    View view = 0;
    Sequence stable = 0;
  };

  // Two states have the same key only if they are equal.
  Bytes key() const;

  // These survive a loss of power.
  unsigned place = 0;
  Sequence target = 0;
  Disk disk;
  BatchNames checkpoint;
  std::optional<DiskLoss> loss;
  bool is_voting = true;
  // These records survive only a restart of the process.
  Disk lazy;
  // These survive no restart. `timers` has a bit for each timer that is set.
  BatchNames executed;
  unsigned timers = 0;
  std::pair<View, Sequence> proposed;
  // Only the checks know these, so they survive even a lost disk. `votes` holds the digests of the
  // promised view above the promised checkpoint, by sequence number and kind of message.
  BatchNames decided;
  View promised_view = 0;
  Sequence promised_stable = 0;
  std::map<std::pair<Sequence, int>, const Bytes*> votes;
};

struct CoreLetter {
  unsigned place = 0;
  std::optional<agreement::PeerId> to;
  // A snapshot travels as the StableCheckpoint that certifies it.
  bool is_snapshot = false;
  // This is zero unless the message is a proposal or a vote for one.
  Sequence sequence = 0;
  agreement::Received received;
};

class CoreHost {
 public:
  // `saved` comes from Core::save. If it is empty, the first call must be `restart`.
  CoreHost(const CoreBounds& bounds, HostPool& pool, HostState state, BytesView saved);

  void restart(bool loses_power);
  void receive(const CoreLetter& letter);
  // This does nothing unless the timer is set.
  void fire(agreement::TimerId timer);
  void order_up_to(Sequence target);
  void report_skipped_links();
  // The peer that has lost its disk starts again, and any other records the loss.
  void on_disk_loss(const HostState::DiskLoss& loss);
  void check_that_disk_opens() const { open(state_.disk); }

  const HostState& state() const { return state_; }
  const agreement::Core& core() const { return *core_; }
  const std::vector<CoreLetter>& sent() const { return sent_; }
  // Returns bits of CorePremise.
  unsigned reached() const { return reached_; }

 private:
  agreement::Options options() const;
  std::unique_ptr<agreement::Core> open(const HostState::Disk& disk) const;
  void step(agreement::Event event);
  void add_own_events();
  void perform(const agreement::Actions& actions);
  void write(const agreement::Actions& actions);
  void sync_votes();
  void execute(const agreement::Commit& commit);
  void check_executed();
  void take_checkpoint();
  void send(const agreement::Send& send);
  Sequence check_promise(const agreement::Send& send);
  void record_vote(const agreement::Send& send, View view, Sequence n, const Bytes& digest);
  [[noreturn]] void fail(const std::string& what) const;

  const CoreBounds& bounds_;
  HostPool& pool_;
  HostState state_;
  const agreement::PeerId self_;
  std::unique_ptr<agreement::Core> core_;
  std::deque<agreement::Event> events_;
  std::vector<CoreLetter> sent_;
  unsigned reached_ = 0;
};

}  // namespace steward::schedules
