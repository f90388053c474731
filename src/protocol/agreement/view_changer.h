// ViewChanger replaces the leader (docs/protocols/agreement.md#view-changes). It leaves a view,
// makes or accepts the next one, and shows that view to peers that are behind. The rules for what a
// new view must propose are in view_change.h. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>

#include "protocol/agreement/batch_fetcher.h"
#include "protocol/agreement/checkpointing.h"
#include "protocol/agreement/core.h"
#include "protocol/agreement/current_view.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/peer_codec.h"
#include "protocol/agreement/peer_incarnations.h"
#include "protocol/agreement/reader.h"
#include "protocol/agreement/status_sender.h"
#include "protocol/agreement/suspicion.h"
#include "protocol/agreement/view_change.h"
#include "protocol/agreement/view_change_store.h"

namespace steward::agreement {

class ViewChanger {
 public:
  // All references outlive this object.
  ViewChanger(const Options& options, OrderedLog& log, PeerIncarnations& incarnations,
              CurrentView& view, ViewChangeStore& store, Suspicion& suspicion, StatusSender& status,
              Checkpointing& checkpoints, BatchFetcher& batches, metrics::Counters& rejections)
      : options_(options),
        log_(log),
        incarnations_(incarnations),
        view_(view),
        store_(store),
        suspicion_(suspicion),
        status_(status),
        checkpoints_(checkpoints),
        batches_(batches),
        rejections_(rejections) {}

  void carry_out(Suspicion::Verdict verdict, Actions& actions);
  void on_view_change(const Message& message, Actions& actions);
  void on_new_view(const Message& message, Actions& actions);
  // This records that a peer has lost its state, and drops the view changes that it has forgotten.
  void record_incarnation(PeerId peer, const Birth& birth);

  // The following two end each step. The first joins the lowest of the views that so many other
  // peers are changing to that one of them is correct.
  void follow_others(Actions& actions);
  // This installs and announces the view that this peer leads, once it can use a quorum of view
  // changes.
  void make_new_view(Actions& actions);
  // This returns true if this leader holds a quorum of view changes, but cannot use them all until
  // more ticks have passed.
  bool awaits_other_view_changes() const;

  // This sends this peer's ViewChange or NewView to all peers again.
  void resend(Actions& actions) const;
  // This answers a Status with the ViewChange or the installed view that its sender lacks. Unless
  // it `may_repeat` the ViewChange, it returns true instead.
  bool on_status(const Message& message, Actions& actions, bool may_repeat = true);
  // This returns true if the sender of a Status knows a view or a view change that is missing here.
  bool is_behind(PeerId peer, const wire::Status& status) const;

  bool needs_tick() const { return !shown_.empty(); }
  // This sends a Status to each peer that asked for the view too early, once it may ask again.
  void tick(Actions& actions);
  // This lets the peer be shown the installed view again at once.
  void forget_shown(PeerId peer) { shown_.erase(peer); }

  // A saved core holds these two fields in separate places.
  void encode_ticks(Bytes& out) const { append_u32(out, ticks_changing_); }
  void decode_ticks(Reader& in) { ticks_changing_ = in.u32(); }
  void encode_shown(Bytes& out) const { encode_by_peer(shown_, out); }
  void decode_shown(Reader& in) { decode_by_peer(in, shown_); }

 private:
  void change_view(View view, Actions& actions);
  // This returns at most a quorum. Peers that have ever lost their state count only if `from_all`
  // is set.
  HeldNewView choose_view_changes(bool from_all, Actions& actions);
  void install_highest_complete(Actions& actions);
  void install(HeldNewView new_view, Actions& actions);
  bool lacks_own_view_change(const Message& message) const;
  void show_installed_if_lacking(const Message& message, Actions& actions);  // It answers a Status.
  void show_installed(PeerId peer, Actions& actions) const;

  const Options& options_;
  OrderedLog& log_;
  PeerIncarnations& incarnations_;
  CurrentView& view_;
  ViewChangeStore& store_;
  Suspicion& suspicion_;
  StatusSender& status_;
  Checkpointing& checkpoints_;
  BatchFetcher& batches_;
  metrics::Counters& rejections_;
  std::uint32_t ticks_changing_ = 0;  // So many ticks have passed since this peer last left a view.
  // These peers have been shown the installed view, and must wait so many ticks to see it again.
  // The highest bit marks those that have asked again meanwhile.
  std::map<PeerId, std::uint32_t> shown_;
};

}  // namespace steward::agreement
