// Gives a number to each state of a process, to each disk and to each message. Each step runs the
// product's code once, and then serves all states of the cluster in which it occurs. Not
// thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "process.h"

namespace steward::schedules::state_loss {

// These numbers stand for the empty message and the empty disk.
inline constexpr Id kNoMessage = 0;
inline constexpr Id kEmptyDisk = 0;

struct Machine : Summary {
  Id disk = kEmptyDisk;
  std::array<Id, kMostMembers> questions{};  // The index is a server of its site.
  Id start_question = kNoMessage;
  Id life = kNoMessage;  // This is a Hello with the incarnation that its votes carry.
};

// Each kind calls the method of Process that has its name.
struct Input {
  enum class Kind : std::uint8_t {
    kEnter,    // `id` is a chain.
    kReceive,  // `number` is a member, and `id` a message.
    kFound,    // `id` is a message with a founding.
    kWait,
    kDeclareAllGone,
    kExtendReach,
    kVote,  // `number` is a set of sites.
    kHear,  // `number` is a member, and `id` its life.
    kSync,
    kFollowSite,  // `id` counts the start events, and `number` has the flags below.
    kContradict,
  };
  static constexpr unsigned kAsks = 1;
  static constexpr unsigned kHasOwnReport = 2;

  Kind kind;
  unsigned number = 0;
  Id id = 0;
  Position position = {};
  Sequence previous = 0;
};

struct Transition {
  Id next = 0;
  std::vector<Id> replies;
  bool is_dropped = false;  // The process has dropped a vote.
};

class Machines {
 public:
  // `deployment` outlives it.
  explicit Machines(const Deployment& deployment);

  // References stay valid.
  const Machine& operator[](Id machine) const { return entries_[machine].machine; }
  std::size_t size() const { return entries_.size(); }
  Id start(unsigned member, Id disk, unsigned number, bool is_restored);
  const Transition& step(Id machine, const Input& input);
  // A Byzantine server confirms everybody, and reports that nothing has happened.
  Id lie_to(Id question);

  // A command is a message with the tickets and signatures that it has. It asks the voters for
  // each in their order, and is complete when the result of the first function is no voter.
  unsigned next_voter(Id command) const;
  // Returns the command and the voter's machine after that. A Byzantine voter has none.
  std::pair<Id, Id> continue_founding(Id command, Id machine);

 private:
  struct Entry {
    Process process;
    Machine machine;
  };

  Id number(const wire::Introduction& message);
  Id number(Process process);
  void take(Process& process, const Input& input, Transition& result);
  Id ask_voter(wire::Founding& founding, unsigned voter, Id machine);

  const Deployment& deployment_;
  Numbering<wire::Introduction> messages_;
  Numbering<Disk> disks_;
  Numbering<Entry> entries_;
  std::map<std::tuple<unsigned, Id, unsigned, bool>, Id> starts_;
  std::unordered_map<std::uint64_t, Transition> transitions_;
  std::unordered_map<Id, Id> lies_;
  std::map<std::pair<Id, Id>, std::pair<Id, Id>> foundings_;
};

}  // namespace steward::schedules::state_loss
