// One interface for the protocols that order batches among peers: PBFT (pbft.h) and Paxos
// (paxos.h). A core is a deterministic state machine: events in, actions out; it does no I/O and
// reads no clock. It does not know whether a peer is a server or a site: its host authenticates
// what comes in, signs and carries what goes out, and keeps what is to be durable.
//
// A core's own messages come back to it like any peer's (`Send` to all includes the sender), after
// the host has made durable what must be and has signed them. So an own vote counts only once it
// may be relied upon, and an own signed message is at hand for certificates.
//
// Not thread-safe; one thread drives a core.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "common/features.h"
#include "common/ids.h"
#include "common/metrics.h"
#include "common/quorum.h"
#include "common/time.h"
#include "crypto/sha256.h"
#include "wire/agreement.pb.h"
#include "wire/batch.h"
#include "wire/verified.h"

namespace steward::agreement {

using PeerId = std::uint32_t;  // 0 … n-1

// Where a peer's memory begins. What it promised before `since` it no longer knows, but never votes
// below `view`: so its older view changes for views up to that one still hold.
struct Birth {
  std::uint64_t since = 0;
  View view = 0;
  Bytes said = {};  // the signed bytes with which the peer said so, where peers sign
};

// A message as its verifier passes it on. `batch` is there for PrePrepare, Proposal and Committed,
// with its digest already compared to the one in `body`, and its items found acceptable
// (external validity), and for BatchShown, with its digest compared. `header` is the signed bytes
// (a wire::SignedHeader), kept for certificates; empty in protocols without signatures. The proofs
// inside Committed, StableCheckpoint and ViewChange are verified too: a quorum of distinct peers.
// Evidence has been unwrapped: it comes as what the signer of its header said.
struct Message {
  PeerId from = 0;
  wire::AgreementMessage body;
  wire::BatchPtr batch;
  Bytes header;
  std::map<PeerId, Birth> births = {};  // that a ViewChange shows, without the bytes that say so
  // If this is false, the host would drop whatever is sent to `from` alone, so nothing large is
  // made for it. The core's state depends on this only together with `pursues_view`.
  bool answerable = true;
  // True: a Status is answered without batches if the first one that `from` lacks is discarded.
  bool stops_at_gap = false;
  // If this is true, every vote of an upcoming view makes the core ask for that view, and a peer
  // that asks again too early is reminded later. Sites need this, because they do not speak
  // unasked.
  bool pursues_view = false;
};

struct Received {
  wire::Verified<std::shared_ptr<const Message>> message;
};

// The host offers a batch to order; only when can_propose().
struct Propose {
  wire::BatchPtr batch;
};

using TimerId = std::uint32_t;
struct TimerFired {
  TimerId timer = 0;
};

// The host has executed up to `sequence` (a multiple of the checkpoint interval); its state there
// has this digest and is durable. After start() a host that came back from its own checkpoint says
// so again: its state may be ahead of the commits that the records still show.
struct CheckpointTaken {
  Sequence sequence = 0;
  crypto::Digest digest;
};

// The host has replaced its state by a snapshot that it checked against `certificate`; everything
// up to its sequence counts as committed and executed.
struct SnapshotInstalled {
  wire::StableCheckpoint certificate;
};

// Nobody gives the host a snapshot that it was asked to fetch, up to this sequence: who held it may
// have lost it. One that others still have is as good as any.
struct SnapshotGone {
  Sequence sequence = 0;
};

// The host knows of requests that are not executed yet, or it does not any more. While it does, a
// leader that gets nothing done is replaced.
struct WorkExpected {
  bool expected = false;
};

// Messages from or to this peer may be missing: they were too much to keep, or had no connection.
struct LinkSkipped {
  PeerId peer = 0;
};

// The host holds that the leader of this view does not serve all alike.
struct SuspectLeader {
  View view = 0;
  // The peer gives up even a view that it has not installed, once a quorum has left the last.
  bool skips = false;
};

// The host has executed this batch, and has not yet reported a checkpoint that includes it. The
// core may pass it on to peers that suspect the leader, because the leader may neglect them.
struct RelayCommit {
  Sequence sequence = 0;
  std::vector<PeerId> askers;  // These peers want it although they may suspect nobody.
};

// A core opened with `voting` off may vote from now on; its records are all that it ever promised,
// or it has left behind what it has forgotten.
struct StartVoting {};

// The host has found that the records are not all that this core promised: no votes until
// StartVoting, and what was promised before `since` is no longer this core's.
struct MemoryLost {
  std::uint64_t since = 0;
};

// A peer, or this core itself, has lost its memory: its view changes of before count no more.
struct PeerReborn {
  PeerId peer = 0;
  Birth birth;
};

// The host says whether this peer is to reserve sequence numbers, for which it then proposes and
// prepares without a sync. This needs Options::may_reserve.
struct ReserveNumbers {
  bool is_wanted = false;
};

using Event = std::variant<Received, Propose, TimerFired, CheckpointTaken, SnapshotInstalled,
                           SnapshotGone, WorkExpected, LinkSkipped, SuspectLeader, RelayCommit,
                           StartVoting, MemoryLost, PeerReborn, ReserveNumbers>;

// Durable state of a core: records under (sequence, kind), a later one replacing an earlier one.
struct Record {
  Sequence sequence = 0;  // 0: not bound to a sequence
  std::uint8_t kind = 0;
  Bytes data;
};

struct Append {
  Record record;
  // It may reach the disk later, because losing it in a crash breaks no promise. It is durable at
  // the latest when a later append is.
  bool lazy = false;
};

struct Send {
  std::optional<PeerId> to;  // nullopt: all peers, and back to the core itself
  wire::AgreementMessage body;
  wire::BatchPtr batch;  // attached to PrePrepare, Proposal, Committed, BatchShown
  // A promise leaves only when every append of this and earlier steps is durable or lazy.
  bool promise = true;
};

struct TimerChange {
  TimerId timer = 0;
  std::optional<Duration> after;  // nullopt: cancel
};

// Final and in order: sequences never repeat, skip or change. Only start() repeats commits of an
// earlier run (the host passes over those its durable state covers), and only a checkpoint or
// snapshot of the host's own skips those up to it.
struct Commit {
  Sequence sequence = 0;
  wire::BatchPtr batch;
};

// Batches that were proposed, by the host or others, and in whose place another one is committed,
// or which the view now installed does not bind: as far as this core can tell, so that some may be
// committed all the same.
using Released = std::vector<wire::BatchPtr>;

// A peer shows a stable checkpoint beyond what this core can catch up with from batches: the host
// is to fetch the snapshot and answer with SnapshotInstalled or SnapshotGone. Asked again while
// nothing changes, perhaps of another peer; a host that is fetching already may pass over it.
struct FetchSnapshot {
  PeerId from = 0;
  wire::StableCheckpoint certificate;
};

// What a step asks for, each list in order. The host drains it and hands it in empty again.
struct Actions {
  std::vector<Append> appends;
  std::vector<Send> sends;
  std::vector<TimerChange> timers;
  std::vector<Commit> commits;
  Released released;
  std::optional<FetchSnapshot> fetch;
  // After the appends: forget the records of sequences 1 up to and including this one. Those of
  // sequence 0 stay.
  std::optional<Sequence> truncate;
};

struct Options {
  PeerId self = 0;
  Quorums quorums;           // sizes, faults
  std::uint32_t window = 4;  // batches in flight from the leader
  std::uint32_t checkpoint_interval = 128;
  // Retransmission by status exchange; zero: no such timer.
  Duration status_interval{100'000};
  Duration idle_status_interval{1'000'000};
  // Peers are far away, over links that lose nothing unless they say so (BLink). Statuses are then
  // for what else keeps a peer behind: only while work is unfinished, and less and less often.
  bool reliable = false;
  // A Status is first answered with an offer, and batches follow only if its sender takes that
  // (docs/protocols/repeats.md#status). A saved core does not remember the offers.
  bool offers_first = false;
  // The host of this PBFT peer may send ReserveNumbers, and a saved core includes the reservation.
  bool may_reserve = false;
  // A peer only reports a suspicion until enough others share it. Feature::kJointViewChanges makes
  // that the rule for timeouts, and this option extends it to SuspectLeader and to all versions.
  bool asks_first = false;
  // A leader that gets nothing done for so long is replaced; zero: never. Doubles with each change
  // of view without progress, up to the cap.
  Duration view_change_timeout{0};
  Duration view_change_cap{0};
  // The host judges the leader's speed, so the core does not time single proposals. A change of
  // view then doubles the timeout only if that has expired, and otherwise halves it after progress.
  bool host_judges_speed = false;
  // Readmission (server/ordering/recovery/readmission.h): may this core vote at once, when did its
  // memory begin, and that of the peers that ever lost theirs.
  bool voting = true;
  std::uint64_t since = 0;
  std::map<PeerId, Birth> born;
  // The host may never get the digest of a checkpoint by itself, so a missing one is a reason to
  // ask the peers where they stand.
  bool may_miss_checkpoints = false;
  // The host skips leaders while at most so many batches are committed. Until each peer has had one
  // view, those changes do not double the timeout.
  std::optional<Sequence> skips_leaders_until;
};

// For status displays and tests.
struct Progress {
  View view = 0;
  bool changing = false;  // to `view`, which is not installed yet
  View installed = 0;     // the last that was
  PeerId leader = 0;
  Sequence committed = 0;  // contiguous, all handed to the host
  Sequence stable = 0;     // last stable checkpoint
  std::size_t slots = 0;   // sequences held in memory
  Sequence bound = 0;      // up to here the installed view says what is proposed
  bool suspects = false;   // This peer waits for others to suspect the leader too.
};

class Core {
 public:
  virtual ~Core() = default;

  // First call, once: arms timers; after a restart re-issues the commits above the last
  // checkpoint (`commits` start at stable + 1 of the records the core was opened with).
  virtual void start(Actions& actions) = 0;

  // Bad, stale or contradictory input from a peer is dropped and counted, never fatal.
  virtual void step(Event event, Actions& actions) = 0;

  // The following steps are under this cluster version. A saved core does not remember it.
  virtual void set_rules(Rules rules) = 0;

  // Is this peer the leader with room in its window?
  virtual bool can_propose() const = 0;
  // A vote for what this core has a certificate of already: whoever said it, it changes nothing.
  virtual bool is_spare(const wire::AgreementMessage& /*body*/) const { return false; }

  virtual Progress progress() const = 0;
  // The highest sequence at which this peer's vote in any view can have helped to commit a batch,
  // or the committed one if that is higher. A quorum has reached every committed sequence here.
  virtual Sequence highest_prepared() const = 0;
  // The highest sequence for which this peer has made or accepted a proposal, or the committed one
  // if that is higher.
  virtual Sequence highest_proposed() const = 0;
  // Of the batches that were committed since the last sequence at which a checkpoint was due.
  virtual std::size_t bytes_since_checkpoint() const = 0;
  // Of the proposals that this peer has made or accepted above the committed sequence.
  virtual std::size_t bytes_in_flight() const = 0;

  // The batch that was committed at this sequence, or null if the core does not hold it.
  virtual wire::BatchPtr committed_batch(Sequence sequence) const = 0;
  // The host's last checkpoint, or the stable one if that is newer. It has no proofs.
  virtual wire::StableCheckpoint newest_checkpoint() const = 0;

  // Why inputs were dropped, by reason code.
  virtual const metrics::Counters& rejections() const = 0;

  // Aborts if an invariant of docs/architecture.md#invariants does not hold.
  virtual void check_invariants() const = 0;

  // Whole state in canonical bytes, and back: used where the core is itself replicated state (the
  // wide protocol inside a logical machine). Equal histories give equal bytes.
  virtual Bytes save() const = 0;
  virtual bool restore(BytesView saved) = 0;
};

enum class Protocol { kPaxos, kPbft };

// Rebuilds a core from its durable records (in order of sequence and kind; none for a fresh one).
Result<std::unique_ptr<Core>> open_core(Protocol protocol, const Options& options,
                                        std::span<const Record> records);

}  // namespace steward::agreement
