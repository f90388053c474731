// Amnesia: may this server vote? A server that lost its disk, or runs on an old copy of it, has
// forgotten what it promised. It finds out before it votes, learns without voting, and votes again
// once no vote of its can contradict a forgotten one. docs/protocols/state-loss.md
// has the whole argument; in short:
//
// Lives. Each run of a server on its disk is a *life*: an incarnation number that grows with each
// start, a nonce that its world draws, and a count of the durable steps made while it voted. A life
// is durable here before the server says anything, and durable at a quorum (itself included) before
// its first vote. With each vote travel life and count, and whoever hears them keeps the highest.
//
// Lines. Runs up to one that `Quorums::knowers` others have on record are of one *line*. A server
// says which run came before its line, and how far the count was then. So it can be told whether
// its disk remembers the run that is on record, and all that was heard of it, however often that
// disk was started meanwhile.
//
// Asking. A server that starts asks all others. Each has the asker's life put on record, durably,
// and says so, or refuses it, since what stands on record was forgotten. It votes once so many
// admitted peers know nothing against it that one of them would. A quorum is enough if the run is
// confirmed already, or if an operator has declared the others gone, but never because time has
// passed. After as many refusals that one is by a correct peer it is *amnesiac*, as it is when its
// store has left quarantine, or when a quorum votes without confirming it.
//
// Learning. An amnesiac server takes a new life whose memory begins now (`since`). Every peer that
// answers it has this on record durably, counts no older view change of it any more, and says which
// view it has installed and which checkpoint is stable there; the answers of those that vote count.
// An answer is *complete* once the server itself has got that far, so that liars cannot make it
// wait. With a quorum of complete answers the bounds are: views from the highest, sequences above
// the highest checkpoint + 4 intervals. It votes when its own stable checkpoint and installed view
// have reached them; until then it tells the others what it waits for, and they bring the site
// there (awaited.h).
//
// Reach. How far a server may have voted follows there from what its site certifies. In the
// integrated protocol it does not, so a server says beforehand how far it is going to, and promises
// nothing beyond what a quorum of its site, itself included, has on record. Records of it stay
// through all lives: of so many witnesses one has the highest. A server that forgot votes again
// when it stands beyond the reach that enough of them tell. It has also forgotten how far others
// said that they would go, and is no witness of theirs until they vote and so tell it again.
//
// Pure; not thread-safe. Peer messages are bounded by their types and may all be lies.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/quorum.h"
#include "common/time.h"
#include "protocol/agreement/core.h"
#include "server/ordering/recovery/confirmation.h"
#include "server/ordering/recovery/peer_records.h"
#include "server/verify/inbound.h"
#include "wire/envelope.pb.h"

namespace steward::ordering {

class Readmission {
 public:
  enum class State { kAsking, kVoting, kLearning };

  // Checkpoint intervals from the stable checkpoint of one that shared a quorum with the forgotten
  // life to the last sequence that this can have voted for: two windows of two.
  static constexpr Sequence kIntervals = 4;

  struct Options {
    ServerIndex self = 0;
    Quorums quorums;
    std::uint64_t nonce = 0;  // drawn for this run
    Sequence checkpoint_interval = 1;
    bool by_reach = false;
    Duration patience{0};  // with silent peers, before the server recovers if a quorum votes
    Confirmation confirmation = Confirmation::kNeeded;
  };

  using Reach = ordering::Reach;

  struct Stored {
    std::optional<wire::OwnLife> own;
    std::map<ServerIndex, wire::Life> peers;
    std::map<ServerIndex, Bytes> said;
  };

  // Where this server's local protocol stands.
  struct Standing {
    View view = 0;
    View installed = 0;
    bool changing = false;
    Sequence stable = 0;
  };

  // `durable` covers own_record(), and `reborn` may name this server.
  struct Actions : PeerRecords::Changes {
    std::vector<std::pair<ServerIndex, wire::Introduction>> sends;
    std::optional<Duration> timer;
    bool memory_lost = false;  // promise nothing until `admitted`
    bool admitted = false;     // vote from now on
  };

  Readmission(const Options& options, Stored stored);

  State state() const { return state_; }
  bool voting() const { return state_ == State::kVoting; }
  // Whether it has left quarantine or noticed a loss, and does not vote yet.
  bool has_lost_state() const { return state_ == State::kLearning || must_recover(); }
  const wire::Life& life() const { return own_.life(); }
  // When the memory of each began, where not at first. Without the own one while it learns.
  std::map<ServerIndex, agreement::Birth> births() const;

  void start(Actions& actions);
  void on_timer(Actions& actions);
  // An operator attests that this server runs on no old copy, so that it need not await the peer.
  void declare_gone(ServerIndex peer, Actions& actions);
  // The peers for which this server waits even if the others are a quorum.
  std::vector<ServerIndex> awaited_peers() const;
  // Whether the site has no quorum without peers that vote on old copies.
  bool is_outvoted() const;
  void receive(ServerIndex from, const verify::Introduced& in, const Standing& standing,
               Actions& actions);
  // The life with which a vote came. False: of an earlier one, or of a copy.
  bool heard(ServerIndex from, const wire::Life& life, Actions& actions);
  // What this server signed when its memory began, as a peer shows it.
  void shown(const agreement::Birth& birth, const Standing& standing, Actions& actions);
  // The local protocol may have moved on.
  void observe(const Standing& standing, Actions& actions);

  // Wants to promise up to here; has asked the others for so much; has it on record at a quorum.
  void extend(const Reach& reach, Actions& actions);
  Reach asked() const;
  bool granted(const Reach& reach) const { return granted_.covers(reach); }

  // One more durable step of this server, which the record goes with. Of what is done before it
  // votes nobody hears, so that would hide what it has forgotten.
  void count_step() {
    if (voting()) own_.mutable_life()->set_count(own_.life().count() + 1);
  }
  const wire::OwnLife& own_record() const { return own_; }
  const PeerRecords& peers() const { return peers_; }
  PeerRecords& peers() { return peers_; }  // to be written with own_record()

 private:
  struct Answer {
    View view = 0;
    Sequence stable = 0;
  };

  void on_hello(ServerIndex from, const verify::Introduced& in, const Standing& standing,
                Actions& actions);
  void on_answer(ServerIndex from, const wire::HelloAnswer& answer, const Standing& standing,
                 Actions& actions);
  void learn_from(ServerIndex from, const wire::HelloAnswer& answer, const Standing& standing,
                  Actions& actions);
  bool recognised() const;
  void admit_if_recognised(Actions& actions);
  bool must_recover() const {
    return state_ == State::kAsking && options_.confirmation == Confirmation::kByRecovery;
  }
  void prepare_recovery(ServerIndex from, const wire::HelloAnswer& answer, Actions& actions);
  bool is_tired_of_waiting() const { return waited_ >= options_.patience; }
  void on_refusal(ServerIndex from, const wire::HelloAnswer& answer, const Standing& standing,
                  Actions& actions);
  bool outgrow(std::uint64_t known, const Standing& standing, Actions& actions);
  bool exceed(std::uint64_t known, Actions& actions);
  void lose_memory(Actions& actions);
  void set_bounds(const Standing& standing, Actions& actions);
  bool stands_beyond(const Standing& standing, Actions& actions);
  std::optional<Sequence> awaited() const;
  void ask(ServerIndex peer, Actions& actions) const;
  void ask_all(Actions& actions) const;
  void tell_bounds(Sequence awaited, Actions& actions) const;
  bool answered(ServerIndex peer) const;

  const Options options_;
  State state_ = State::kAsking;
  wire::OwnLife own_;
  std::uint64_t asked_since_ = 0;  // answers about an earlier memory do not count
  PeerRecords peers_;
  std::set<ServerIndex> confirmed_;            // have this life on record
  std::set<ServerIndex> admitted_;             // of these, who have not lost their own state
  std::set<ServerIndex> voters_;               // of these, who voted at their last answer
  std::set<ServerIndex> gone_;                 // by an operator's statement
  Duration waited_{0};                         // for them
  std::map<ServerIndex, wire::Life> refused_;  // the life that they hold against us
  std::set<ServerIndex> heeded_;               // whose refusal cost a number since we asked
  std::map<ServerIndex, Answer> answers_;      // while it learns
  std::set<ServerIndex> granters_;             // that have all that was asked for on record
  Reach granted_;
};

const char* to_string(Readmission::State state);

}  // namespace steward::ordering
