// Decides what `--restored` and `recovery = "strict"` mean for each run of one process. Both are
// about what may have happened to the store before the process began. The process itself opens the
// store again at each switch of epochs and after damage, and neither is a restart
// (docs/protocols/state-loss.md#waiting-after-a-start). A plain value.
#pragma once

#include <set>

#include "protocol/epochs/chain.h"
#include "server/replica/server.h"
#include "storage/store.h"

namespace steward::replica {

class StartConditions {
 public:
  explicit StartConditions(bool is_restored = false, bool hears_convicted = false)
      : is_restored_(is_restored), hears_convicted_(hears_convicted) {}

  // The host calls it before each run, in place of replica::enter_newest_epoch.
  Result<epochs::Chain> enter(storage::Store& store, epochs::Chain known, BytesView identity);
  void apply_to(Server::Options& options) const;
  // The server's ordering has started, and has recorded in the store why it waits.
  void on_started() {
    has_started_ = true;
    has_started_strictly_ |= is_strict_;
  }

 private:
  bool is_restored_;
  bool hears_convicted_;  // `--hear-convicted` holds for every run of the process.
  bool has_entered_ = false;
  bool has_started_ = false;
  bool is_strict_ = false;  // in this run
  bool has_started_strictly_ = false;
  std::set<Bytes> witnessed_before_;  // changes that the store had noted when the process began
  bool has_ended_wait_ = false;
};

}  // namespace steward::replica
