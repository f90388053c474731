// One process of a server. It runs the real prepare_store, Quarantine, Founder, Readmission and
// StartWait, in the order in which a host, server/replica/server.cc and the orderings call them.
// Its log is abstract. A copy continues independently. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "deployment.h"
#include "server/ordering/recovery/readmission.h"
#include "server/ordering/recovery/start_wait.h"
#include "server/replica/epoch/quarantine.h"
#include "storage/testing/memory_store.h"

namespace steward::schedules::state_loss {

using hierarchy::Position;

inline constexpr Sequence kFinalBatch = 7;

// What a server knows of the order in its epoch. One batch stands for a whole window of them.
struct Log {
  Position known;  // It keeps its promises up to this view and this batch.
  Sequence executed = 0;
  std::array<Position, kMostSites> heard{};  // These are the last votes of the other sites.
};

struct Disk {
  std::map<Bytes, Bytes> pairs;
  Log log;
  Id chain = 0;

  std::string key() const;
};

enum class Phase : std::uint8_t {
  kOutside,  // It is no member of the epoch that it knows.
  kInQuarantine,
  kLeaving,  // It has left quarantine, and has yet to begin its recovery.
  kRecovering,
  kAsking,
  kVoting,  // Its peers have confirmed it. Its site may still be unconfirmed.
};

// What the search needs to know about a process.
struct Summary {
  unsigned member = 0;
  unsigned epoch = 0;
  Phase phase = Phase::kOutside;
  Log log;
  Ticket ticket;
  bool is_unused = false;
  bool has_waited = false;  // Its timeouts have expired.
  bool has_reach = true;    // Its peers have its reach on record, or it needs none.
  bool is_sure = false;     // It needs no start event.
  Set awaited_sites = 0;    // It insists on the confirmations of these sites.
  bool waits_for_sites = false;
};

class Process {
 public:
  using Messages = std::vector<wire::Introduction>;

  // `deployment` outlives it. The `number` is new for this member, and gives it new nonces.
  Process(const Deployment& deployment, unsigned member, Disk disk, unsigned number,
          bool is_restored);

  Disk disk() const { return {store_.pairs, log_, chain_}; }
  Summary summary() const;
  // What it would ask at its next timers. Each question is for this server of its site.
  std::map<ServerIndex, wire::Introduction> questions() const;
  std::optional<wire::Introduction> start_question() const;
  wire::Life life() const { return readmission_ ? readmission_->life() : wire::Life(); }
  // Processes with equal keys and disks are expected to behave alike. The parts cannot save their
  // memory, so the key has the answers that they keep there instead.
  std::string key() const;

  void enter(Id chain);
  Messages receive(ServerId from, const wire::Introduction& message);
  wire::FoundingReply found(const wire::Founding& founding);
  void wait();
  void declare_all_gone();

  void extend_reach(Position position);
  // It votes with these sites. `previous` is the last batch before this vote.
  void vote(Position position, Sequence previous, Set sites);
  // Returns false if it drops the vote of this peer.
  bool hear(ServerIndex from, const wire::Life& life);
  void sync();

  // These two tell it what the logical machine of its site has done.
  void follow_site(unsigned starts, bool asks, bool has_own_report);
  void contradict();

 private:
  struct Opening;
  using Actions = ordering::Readmission::Actions;

  const Bounds& bounds() const { return deployment_.bounds(); }
  Phase phase() const;
  step::Output& output() const;
  void open();
  ordering::Confirmation as_mistaken(ordering::Confirmation confirmation) const;
  void start_ordering(const step::layout::Stored& stored);
  ordering::Ordering::Memory memory() const;
  ordering::Readmission::Standing standing(Sequence batch) const;
  ordering::StartWait::Here here() const;
  void on_hello_answer(ServerIndex from, const verify::Introduced& in);
  void on_start_answer(ServerId from, const wire::StartAnswer& answer);
  void catch_up(View view, Sequence batch);
  void perform(const Actions& actions);
  step::Output finish_step(bool is_contradicted = false);

  const Deployment& deployment_;
  const unsigned member_;
  const unsigned number_;
  storage::testing::MemoryStore store_;
  Log log_;
  Id chain_;
  replica::ProcessMemory memory_;
  unsigned openings_ = 0;  // This counts them in the present epoch.

  std::shared_ptr<Opening> opening_;
  std::optional<replica::Quarantine> quarantine_;
  std::optional<ordering::Readmission> readmission_;
  std::optional<ordering::StartWait> start_wait_;
  ordering::Confirmation confirmation_ = ordering::Confirmation::kNeeded;
  bool has_waited_ = false;
  bool is_sure_ = false;
  bool site_asks_ = false;
  unsigned starts_ = 0;
  // These two only serve the key.
  std::set<std::string> of_peers_;
  std::set<std::string> of_start_wait_;
};

}  // namespace steward::schedules::state_loss
