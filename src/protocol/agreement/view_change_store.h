// ViewChangeStore holds the ViewChange and NewView messages of views that are not installed here,
// at most one of each kind from each peer. It matches a NewView with the view changes that it
// names, in whichever order they arrive. It is not thread-safe.
#pragma once

#include <cstddef>
#include <map>

#include "protocol/agreement/core.h"
#include "protocol/agreement/current_view.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/peer_incarnations.h"
#include "protocol/agreement/reader.h"
#include "protocol/agreement/view_change.h"

namespace steward::agreement {

class ViewChangeStore {
 public:
  // All references outlive this object.
  ViewChangeStore(const Options& options, const OrderedLog& log,
                  const PeerIncarnations& incarnations, const CurrentView& view,
                  metrics::Counters& rejections)
      : options_(options),
        log_(log),
        incarnations_(incarnations),
        view_(view),
        rejections_(rejections) {}

  // This returns the highest view change of each peer.
  const std::map<PeerId, HeldViewChangePtr>& view_changes() const { return view_changes_; }
  // These count the peers whose view change is for exactly `view`, or for at least `view`.
  std::size_t count_for(View view) const;
  std::size_t count_from(View view) const;
  // This returns the highest NewView whose view changes are all here, or null.
  const HeldNewView* highest_complete() const;

  void add_view_change(const HeldViewChangePtr& held);
  // This takes a NewView of PBFT. It returns what is now held of it, or null if it was rejected.
  const HeldNewView* add_new_view(const Message& message);
  // This drops the messages of views that are no longer upcoming.
  void drop_past();
  // This drops the view changes that their senders no longer remember.
  void drop_forgotten();

  void check_invariants() const;
  void encode(Bytes& out) const;
  void decode(Reader& in);

 private:
  const Options& options_;
  const OrderedLog& log_;
  const PeerIncarnations& incarnations_;
  const CurrentView& view_;
  metrics::Counters& rejections_;
  std::map<PeerId, HeldViewChangePtr> view_changes_;
  std::map<PeerId, HeldNewView> announced_;  // The key is the leader that announced the view.
};

}  // namespace steward::agreement
