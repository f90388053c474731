// Each epoch begins in view 0, whose leader may be dead or may have been replaced. This class
// stores who leads, and the store carries that into the next epoch
// (server/replica/epoch/renumbering.h). There it says whose timeouts the ordering need not wait
// for. It is a hint that affects only when views change (docs/protocols/epochs.md). Not
// thread-safe.
#pragma once

#include "server/ordering/epoch_config.h"
#include "server/step/outbox.h"
#include "server/step/store_layout.h"

namespace steward::ordering {

class LastLeaders {
 public:
  // A server stops skipping leaders after so many batches of the epoch.
  static constexpr Sequence kMostBatches = 16;

  // Where one level of agreement stands.
  struct Level {
    View view = 0;
    bool is_changing = false;
    Sequence committed = 0;
  };

  // `epoch` and `box` outlive it.
  LastLeaders(const EpochConfig& epoch, step::layout::Leaders stored, step::Outbox& box);

  void follow(const Level& local, const Level& wide);
  void stop_skipping() { first_local_ = first_wide_ = 0; }

  // Whether the leader of the view that `follow` was last given is to be replaced at once.
  bool skips_server() const { return first_local_ > 0; }
  bool skips_site() const { return first_wide_ > 0; }

 private:
  const EpochConfig& epoch_;
  step::Outbox& box_;
  step::layout::Leaders stored_;
  // The first views of the leaders to return to, or 0 once no leader is skipped.
  View first_local_;
  View first_wide_;
};

}  // namespace steward::ordering
