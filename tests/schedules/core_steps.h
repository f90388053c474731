// Numbers the peers and the letters of an enumeration, and remembers what each peer does with each
// list of inputs. Most schedules share their steps, so few of them run a real core.
#pragma once

#include <unordered_map>

#include "core_host.h"
#include "search.h"

namespace steward::schedules {

// An input is the number of a letter, or one of these. Further numbers follow the last two.
enum CoreInput : Id {
  kRestartInput = 1U << 30U,
  kPowerLossInput,
  kTimeoutInput,
  kTickInput,
  kSkippedLinksInput,
  kTargetInput,    // The target follows.
  kDiskLossInput,  // The fields of a DiskLoss follow.
};

class CoreSteps {
 public:
  struct Peer {
    const HostState* host = nullptr;
    BytesView saved;
    agreement::Progress progress;
    Sequence highest_prepared = 0;
  };
  struct Step {
    Id peer = 0;
    State letters;
    unsigned reached = 0;
  };

  explicit CoreSteps(const CoreBounds& bounds) : bounds_(bounds) {}

  // Returns a peer with an empty disk, which has not started yet.
  Id new_peer(unsigned place);
  // `call` is the number of a peer, followed by letters or by one other input.
  const Step& step(const State& call);

  const Peer& peer(Id id) const { return peers_[id]; }
  const CoreLetter& letter(Id id) const { return letters_[id]; }

 private:
  void give(CoreHost& host, const State& call) const;
  Id number_peer(const CoreHost& host);
  Id number_letter(const CoreLetter& letter);

  const CoreBounds bounds_;
  HostPool pool_;
  std::unordered_map<Bytes, HostState> hosts_;
  Numbering<Peer> peers_;
  Numbering<CoreLetter> letters_;
  std::unordered_map<State, Step> steps_;
};

}  // namespace steward::schedules
