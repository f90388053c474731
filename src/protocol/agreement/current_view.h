// CurrentView holds the view that this peer is in or is changing to, the proof of the last
// installed view, and the plan that follows from that proof. It keeps the log's votes and records
// in step with each change. It is not thread-safe.
#pragma once

#include "protocol/agreement/core.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/peer_incarnations.h"
#include "protocol/agreement/reader.h"
#include "protocol/agreement/slot.h"
#include "protocol/agreement/view_change.h"

namespace steward::agreement {

class CurrentView {
 public:
  // All references outlive this object.
  CurrentView(const Options& options, OrderedLog& log, const PeerIncarnations& incarnations)
      : options_(options), log_(log), incarnations_(incarnations) {}

  // This takes the view from the loaded log. It fails with kCorrupt.
  Status load();

  View number() const { return number_; }
  // While this is false, the peer is changing to number() and votes for nothing.
  bool installed() const { return installed_; }
  // This returns true if `view` is neither installed here nor left behind.
  bool is_upcoming(View view) const { return view > number_ || (view == number_ && !installed_); }
  PeerId leader_of(View view) const { return static_cast<PeerId>(view % options_.quorums.peers); }
  PeerId leader() const { return leader_of(number_); }
  bool is_leader() const { return leader() == options_.self; }
  // This returns the NewView of the last installed view. It is empty for view 0, which needs none.
  const HeldNewView& proof() const { return proof_; }
  const Plan& plan() const { return plan_; }
  // This returns the NewView message that announces the installed view.
  wire::AgreementMessage announcement() const;

  // This returns true if the slot has a proposal of this view, or is decided and needs none.
  bool is_filled(const Slot& slot) const {
    return slot.chosen || (slot.proposal && slot.proposal->view == number_);
  }
  bool is_filled(Sequence n) const;
  bool has_batches_in_flight() const;

  // This stops voting, and begins to wait for `view`.
  void leave_for(View view, Actions& actions);
  void install(HeldNewView new_view, Actions& actions);
  // This abandons a view change that a state loss has made void.
  void return_to_installed();
  // This adds the signed header to the proof, which a leader gets only when its NewView comes back.
  void keep_header(const Bytes& header) {
    if (proof_.header.empty()) proof_.header = header;
  }

  void check_invariants() const;
  // These cover the proof and this peer's last view change. A saved core holds number() and
  // installed() in earlier places, so the caller reads them.
  void encode(Bytes& out) const;
  bool decode(View number, bool installed, Reader& in);

 private:
  void release_unbound(Actions& actions) const;

  const Options& options_;
  OrderedLog& log_;
  const PeerIncarnations& incarnations_;
  View number_ = 0;
  bool installed_ = true;
  HeldNewView proof_;
  Plan plan_;  // It is empty while the view is not installed.
};

}  // namespace steward::agreement
