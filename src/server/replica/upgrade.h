// What a server may do while its state is of an older cluster version
// (docs/protocols/epochs.md#the-upgrade). It serves no client until that version is raised. It also
// ignores other servers until it has heard a quorum, so that its store gets nothing that the
// previous release would misread, and it then has the store marked. Servers and trusted nodes both
// use it. It is not thread-safe.
#pragma once

#include <set>

#include "common/features.h"
#include "common/ids.h"
#include "server/ordering/epoch_config.h"
#include "server/step/outbox.h"
#include "storage/store.h"

namespace steward::replica {

class Upgrade {
 public:
  // The references outlive it. `is_held_back` is Server::Options::serves_old_version.
  Upgrade(const ordering::EpochConfig& epoch, bool is_held_back, step::Outbox& box)
      : epoch_(epoch), is_held_back_(is_held_back), box_(box) {}

  void open(const storage::Store& store);
  void start() { (void)admits(epoch_.self); }
  // Notes the sender of a message, and returns false if that message has to be dropped.
  bool admits(ServerId from);

  // The oldest version of a state from which the server answers clients.
  Rules oldest_served() const { return is_held_back_ ? Rules::oldest() : Rules::newest(); }
  bool serves(Rules of_state) const { return of_state.includes(oldest_served()); }
  // Whether the server has to ask for the raise of a state of this version.
  bool owes_raise(Rules of_state) const { return is_marked_ && !serves(of_state); }

 private:
  bool has_met_quorum() const;

  const ordering::EpochConfig& epoch_;
  const bool is_held_back_;
  step::Outbox& box_;
  bool is_marked_ = false;    // No earlier release opens the store.
  std::set<ServerId> heard_;  // until then
};

}  // namespace steward::replica
