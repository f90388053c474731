// The state of the whole cluster, and all that can happen to it. Agreement, the restart handshake
// and the logical machines are abstract, and each takes a step with a whole quorum at once. Not
// thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "machines.h"

namespace steward::schedules::state_loss {

struct World {
  // The logical machine of a site in one epoch (protocol/site/site_memory.h).
  struct Site {
    std::uint8_t starts = 0;
    Set silent = 0;  // It asks while these sites have not confirmed it.
  };
  struct Epoch {
    Id chain = 0;
    // This is what has really been decided.
    std::uint8_t view = 0;
    std::uint8_t batch = 0;
    std::array<Site, kMostSites> sites{};
  };

  std::array<Id, kMostMembers> machines{};  // A Byzantine server has none.
  std::array<Id, kMostMembers> copies{};    // These disks are all from one moment.
  std::array<Epoch, kMostEpochs> epochs{};
  std::array<Id, 2> foundings{};
  std::array<std::uint8_t, kMostMembers> processes{};
  std::uint8_t faults_left = 0;
  std::uint8_t has_unused_copies = 0;  // A fault has made them.
  std::uint8_t newest = 0;
  // Only the checks know these. A member or site leaves them when it votes in the newest epoch.
  Set lost = 0;
  Set on_copies = 0;  // These are undeclared.
  Set copied_sites = 0;
};

class Moves {
 public:
  explicit Moves(const Bounds& bounds);

  const Deployment& deployment() const { return deployment_; }
  const Bounds& bounds() const { return deployment_.bounds(); }
  const Machines& machines() const { return machines_; }
  const Machine& of(const World& world, unsigned member) const {
    return machines_[world.machines.at(member)];
  }
  unsigned site_of(unsigned member) const { return deployment_[member].id.site; }
  bool is_composed() const { return deployment_.sites() > 1 && !bounds().is_steward; }

  Set correct() const { return correct_; }  // These are neither Byzantine nor dead.
  template <class Predicate>
  Set select(const World& world, unsigned epoch, const Predicate& predicate) const {
    Set selected = 0;
    for (const unsigned member : Members(correct_ & deployment_.of_epoch(epoch))) {
      const Machine& machine = of(world, member);
      if (machine.epoch == epoch && predicate(machine)) selected |= only(member);
    }
    return selected;
  }
  Set voters(const World& world, unsigned epoch) const;
  // Returns the sites in which these members are a quorum.
  Set sites_with_quorum(Set members) const;
  // These are the correct members of all smallest quorums of the cluster.
  const std::vector<Set>& quorums() const { return quorums_; }

  // Every member runs on an empty disk.
  World unfounded();
  void continue_founding(World& world, unsigned command);
  bool is_complete(Id founding) const;
  void deliver_founding(World& world, unsigned command, unsigned member);

  void restart(World& world, unsigned member, Loss loss);
  void copy_disks(World& world) const;
  void enter(World& world, unsigned member, unsigned epoch);
  // The first asks a peer, and the second asks any server whether the site may vote.
  void ask(World& world, unsigned member, unsigned peer);
  void ask_about_site(World& world, unsigned member, unsigned other);
  void wait(World& world, unsigned site);
  // The statement names those waiting servers of the site for which it is true.
  void declare_gone(World& world, unsigned site);

  // Returns false if a member drops a vote, or lacks its reach.
  bool decide(World& world, Set quorum, Position position);
  void add_link(World& world, Set listed);

  // In the composable architecture, these act if they can. `liars` are the Byzantine servers that
  // help.
  void assure(World& world, unsigned member, Set liars);
  void start_site(World& world, unsigned site, unsigned epoch, Set liars);
  void ask_site(World& world, unsigned site, unsigned epoch, unsigned other, Set liars);
  void give_up_on_sites(World& world, unsigned site, unsigned epoch, Set liars);

  // This follows each move, and updates what only the checks know.
  void note_voters(World& world) const;
  std::string describe(const World& world) const;

 private:
  const Transition& give(World& world, unsigned member, const Input& input);
  void exchange(World& world, unsigned member, unsigned other, Id question);
  bool register_reach(World& world, unsigned member, Set quorum, Position position);
  Set running_site(const World& world, unsigned site, unsigned epoch, Set liars) const;
  void follow_site(World& world, unsigned site, unsigned epoch, Set reporters);

  Deployment deployment_;
  Machines machines_;
  const Set correct_;
  std::vector<Set> quorums_;
};

}  // namespace steward::schedules::state_loss
