// Steward, the integrated hierarchical protocol (journal paper): one server's part in it.
// Each site acts as one through threshold signatures; a Paxos-like protocol runs among the sites.
// The protocols by name, each in a file of its own:
//   assign_sequence.h           ASSIGN-SEQUENCE, in the leader site
//   assign_global_order.h       ASSIGN-GLOBAL-ORDER
//   local_view_change.h         LOCAL-VIEW-CHANGE
//   construct_local_constraint.h
//   global_leader_election.h    GLOBAL-LEADER-ELECTION
//   global_view_change.h        CONSTRUCT-ARU and CONSTRUCT-GLOBAL-CONSTRAINT
//   reconciliation.h            local and global
//   time_outs.h                 T1 to T3
// They share context.h, and look after each step at what is due: nothing hangs on one message
// having come at the right moment.
//
// A deterministic state machine: events in, actions out; no I/O, no clock. What a server sends to
// all of its site comes back to it once durable and signed, like any peer's. THRESHOLD-SIGN is the
// host's (protocol/signing/threshold_sign.h): the core says what it signs, and gets the site's word
// when enough others did so too.
//
// Not thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "protocol/agreement/core.h"
#include "protocol/steward/last_votes.h"
#include "protocol/steward/messages.h"

namespace steward::hierarchy {

struct Options {
  ServerId self;
  std::vector<Quorums> sites;         // the servers of each
  std::uint32_t local_window = 16;    // W_l: sequences between pre-prepared and proposed
  std::uint32_t global_window = 128;  // W_g: beyond what is ordered
  std::uint32_t checkpoint_interval = 128;
  Duration t1{1'000'000};  // T1 in the first global views; doubles with each round of sites …
  Duration t1_cap{16'000'000};        // … up to this
  Duration status_interval{100'000};  // while something is unfinished
  Duration idle_status_interval{1'000'000};
  Duration retransmit{500'000};
  // May the leader's copy of this ordered batch still be travelling? Then no other is given.
  std::function<bool(const wire::Batch&, SiteId to)> is_on_its_way = [](const wire::Batch&,
                                                                        SiteId) { return false; };
  // May a local round cover several sequence numbers?
  bool aggregates = false;
  // Sequence number 1 is an empty batch in every view, and a server promises nothing else until it
  // is ordered. A site that loses its disks before others have heard of it can thus start anew.
  bool opens_with_empty_batch = false;
};

struct Received {
  wire::Verified<std::shared_ptr<const Message>> message;
};
// A site's word, whoever brings it; or that of the own site, signed just now.
struct Heard {
  ServerId from;
  wire::Verified<SiteWordPtr> word;
};
// The host offers batches to order, at most as many as room().
struct Propose {
  std::vector<wire::BatchPtr> batches;
};
using TimerId = agreement::TimerId;
struct TimerFired {
  TimerId timer = 0;
};
// The host knows of updates that are not executed yet, or it does not any more.
struct WorkExpected {
  bool expected = false;
};
// The host has executed so many updates, not counting repetitions: as many wherever the same was
// ordered. Told once after start(), and with each change.
struct Progressed {
  std::uint64_t updates = 0;
  // An update that the host waited for has been ordered, and could not be executed.
  bool served = false;
};
// The representative passes over somebody while it serves others: as if its time were up, and for
// as long as it represents the site.
struct SuspectRepresentative {};
// Whether the term of the present representative is over. Unlike a suspicion, it can be withdrawn.
struct TermOver {
  bool is_over = false;
};
// The same for the present leader site, whether or not it makes progress.
struct SiteTermOver {
  bool is_over = false;
};
using agreement::ReserveNumbers;
// The host's state at this sequence has this digest and is durable.
struct CheckpointTaken {
  Sequence sequence = 0;
  crypto::Digest digest;
};
// The host has replaced its state by a snapshot that a SiteCheckpoint certifies.
struct SnapshotInstalled {
  SiteWordPtr checkpoint;
};

// Nobody gives the snapshot of this checkpoint.
struct SnapshotGone {
  Sequence sequence = 0;
};

// The next batch, from the host's backlog. Its votes were verified when they arrived.
struct Recalled {
  std::vector<SiteWordPtr> votes;  // the Proposal, and then the Accepts that order it
  wire::BatchPtr batch;
};

using Event = std::variant<Received, Heard, Propose, TimerFired, WorkExpected, Progressed,
                           SuspectRepresentative, TermOver, SiteTermOver, CheckpointTaken,
                           SnapshotInstalled, SnapshotGone, Recalled, ReserveNumbers>;

// To servers of the own site or another one; `to` may hold the sender itself.
struct Send {
  std::vector<ServerId> to;
  proto::ServerMessage body;
  wire::BatchPtr batch;
  bool promise = false;  // It leaves once the syncs of this and earlier steps have ended.
};
// A site's word to servers of any site.
struct SendWord {
  std::vector<ServerId> to;
  SiteWordPtr word;
};
// THRESHOLD-SIGN this, a promise; the word comes back as Heard to whom it is signed at.
struct Sign {
  Sequence sequence = 0;  // that it is about; 0: views
  proto::SiteMessage body;
  wire::BatchPtr batch;
  bool wanted = false;  // this server is one that needs the word at once
};
// The host is to fetch the snapshot and answer with SnapshotInstalled or SnapshotGone; asked again
// while nothing changes.
struct FetchSnapshot {
  SiteWordPtr checkpoint;
};

struct Actions {
  std::vector<agreement::Append> appends;
  bool sync = false;  // A promise of this step may rest on the lazy appends of earlier ones.
  std::vector<Send> sends;
  std::vector<SendWord> words;
  std::vector<Sign> signs;
  std::vector<agreement::TimerChange> timers;
  std::vector<agreement::Commit> commits;
  std::optional<FetchSnapshot> fetch;
  std::optional<Sequence> truncate;  // after the appends
};

struct Progress {
  ViewPair view;
  bool global_installed = false;
  bool constrained = false;       // in `view`; matters in the leader site
  bool waits_for_local = false;   // no patience with the representative …
  bool waits_for_global = false;  // … or the leader site any more, until others have none either
  SiteId leader_site = 0;
  ServerIndex representative = 0;
  ServerId leader;    // the representative of the leader site, as far as this server has heard
  bool busy = false;  // as that one: a sequence is given out, and the site has not signed it yet
  Sequence aru = 0;
  Sequence stable = 0;
  std::size_t slots = 0;
  bool is_opening = false;  // The host may propose only an empty batch.
};

class Core {
 public:
  virtual ~Core() = default;
  // First call, once; commits again what is ordered above what the host's state holds.
  virtual void start(Actions& actions) = 0;
  virtual void step(Event event, Actions& actions) = 0;
  // How many batches the windows allow now. It is 0 unless this server represents the leader site.
  virtual std::size_t room() const = 0;
  virtual Progress progress() const = 0;
  virtual const LastVotes& last_votes() const = 0;
  virtual Position last_possible_vote() const = 0;  // of this server
  virtual const metrics::Counters& rejections() const = 0;
  virtual void check_invariants() const = 0;
};

// From its durable records, in order of sequence and kind (none for a new one); `executed`: what
// the host's own durable state holds.
Result<std::unique_ptr<Core>> open_core(const Options& options,
                                        std::span<const agreement::Record> records,
                                        Sequence executed);

}  // namespace steward::hierarchy
