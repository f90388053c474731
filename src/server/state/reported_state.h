// Keeps a state of other sites in the store from the moment at which the server reports that it
// holds it. The site may install that state at any later time, when no source has it any more
// (docs/protocols/catch-up.md).
//
// Most of its pages are in the store already, in the snapshot or among the fetched pages. Those two
// are its *base*, and only the differences from the base are written. Not thread-safe.
#pragma once

#include <memory>
#include <optional>

#include "server/state/stored_checkpoint.h"
#include "server/state/transfer/page_staging.h"
#include "server/step/outbox.h"

namespace steward::state {

class ReportedState {
 public:
  // All references outlive this object. `snapshot` has the pages of the stored snapshot.
  ReportedState(const Pages& snapshot, const PageStaging& staging,
                std::shared_ptr<records::Forest> forest, step::Outbox& box);

  // The base must be open. A state whose pages or trees are missing from the store is erased.
  void open(const step::layout::Differences& stored);
  bool has_holes() const;  // whether its records are known to be damaged
  const std::optional<Pages>& pages() const { return pages_; }
  Sequence sequence() const { return stored_.sequence(); }

  // The following methods add to the step's write, and do not sync it.
  void put(Sequence sequence, Pages pages);
  void erase();
  // One of these two must follow each change to the base, in the same step.
  void on_snapshot_stored();
  void on_staged(const PageMap& staged);

 private:
  Pages base() const;

  const Pages& snapshot_;
  const PageStaging& staging_;
  const std::shared_ptr<records::Forest> forest_;
  step::Outbox& box_;
  StoredCheckpoint stored_{step::layout::Beside::kReported};
  std::optional<Pages> pages_;
};

}  // namespace steward::state
