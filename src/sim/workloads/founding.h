// The operators who found a simulated cluster whose machines begin empty
// (WorldOptions::is_founded). No class here moves, and the world must not run after one of them is
// gone.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "sim/world.h"

namespace steward::sim {

// FoundingCommand does what `steward cluster found` does, from a machine in one site. It repeats
// its last request until it is stopped.
class FoundingCommand {
 public:
  FoundingCommand(World& world, SiteId site);

  void interrupt();  // The operator runs the command again, which then knows nothing.
  void stop() { has_stopped_ = true; }
  // Whether some store can never sign the command's list, so that the operator has to erase all.
  bool has_split() const;

 private:
  void tick();
  void decide();

  World& world_;
  const SiteId site_;
  bool has_stopped_ = false;
  std::uint64_t attempt_ = 0;
  wire::Founding list_;
  std::map<Bytes, wire::FoundingReply> replies_;
  std::map<Bytes, Bytes> signatures_;
};

// SlowFounding is a second command that collects tickets while the first one founds the cluster,
// and is held up. It then takes the new ticket of any store that has been wiped, and offers its
// list with the signatures that it can get. No store may be admitted by that.
class SlowFounding {
 public:
  explicit SlowFounding(World& world);

  void go_on() { is_held_up_ = false; }

 private:
  void tick();
  void ask(const Bytes& voter, const wire::Founding& list);
  void hear(const Bytes& voter, const wire::FoundingReply& reply);

  World& world_;
  bool is_held_up_ = true;
  Duration changed_at_{0};
  std::map<Bytes, wire::Ticket> tickets_;
  std::map<Bytes, Bytes> signatures_;
  std::set<Bytes> replaced_;
};

// Founders makes the first phase of a run. Servers start late, crash and lose a disk, commands are
// interrupted, and a second one may run at the same time.
class Founders {
 public:
  Founders(World& world, Random random);

  void found();  // It is a violation unless all voters vote in the end.

 private:
  void disturb();
  void wipe(ServerId server);
  void erase_all_stores();
  std::size_t admitted_stores() const;

  World& world_;
  Random random_;
  FoundingCommand command_;
  std::optional<FoundingCommand> rival_;
  SlowFounding slow_;
  bool has_wiped_ = false;
};

}  // namespace steward::sim
