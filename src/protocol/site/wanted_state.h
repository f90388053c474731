// A site takes the state of other sites when they have discarded the batches that it lacks, or when
// it begins an epoch with none (docs/protocols/catch-up.md).
// WantedState decides which state that is, and keeps the votes on it open. Their place in the order
// of events decides when it is installed. The servers fetch it meanwhile
// (server/ordering/composed/site_catch_up.h).
//
// The class is not thread-safe.
#pragma once

#include <optional>

#include "common/ids.h"
#include "common/metrics.h"
#include "protocol/agreement/core.h"
#include "protocol/site/application.h"
#include "protocol/site/machine_outputs.h"
#include "protocol/site/machine_timers.h"
#include "wire/site.pb.h"

namespace steward::site {

class WantedState {
 public:
  struct Target {
    wire::StableCheckpoint certificate;
    SiteId from = 0;
  };

  // The references outlive this object.
  WantedState(SiteId self, Sequence checkpoint_interval, const Application& application,
              MachineTimers& timers, metrics::Counters& rejections)
      : self_(self),
        checkpoint_interval_(checkpoint_interval),
        application_(application),
        timers_(timers),
        rejections_(rejections) {}

  const std::optional<Target>& target() const { return target_; }
  // While the site has no state at all, its wide-area core hears nothing.
  bool lacks_state() const { return lacks_state_; }

  // The site wants one state at a time, so this does nothing until forget() is called.
  void want(const agreement::FetchSnapshot& fetch, LmOutputs& out);
  // The application must have an initial state. The site lacks state from now on.
  void want_initial_state(LmOutputs& out);
  // Takes a message that arrives while the site lacks state.
  void on_message(const agreement::Message& message, LmOutputs& out);
  // The state is about to be installed, or nobody gives it, or batches have brought the site there.
  void forget(LmOutputs& out);
  void on_installed() { lacks_state_ = false; }

  void collect(wire::MachinePage& page) const;
  bool load(const wire::MachinePage& page);
  void check_invariants() const;

 private:
  const SiteId self_;
  const Sequence checkpoint_interval_;
  const Application& application_;
  MachineTimers& timers_;
  metrics::Counters& rejections_;

  std::optional<Target> target_;
  bool lacks_state_ = false;
};

}  // namespace steward::site
