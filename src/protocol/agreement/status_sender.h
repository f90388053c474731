// StatusSender builds and sends this peer's Status, which also asks its receiver for whatever this
// peer lacks. It remembers whose messages were dropped beyond the window, and asks those peers once
// the window has moved, which works without timers. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "protocol/agreement/core.h"
#include "protocol/agreement/current_view.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/peer_codec.h"
#include "protocol/agreement/reader.h"
#include "protocol/agreement/suspicion.h"
#include "protocol/agreement/view_change_store.h"

namespace steward::agreement {

class StatusSender {
 public:
  // All references outlive this object.
  StatusSender(const Options& options, const OrderedLog& log, const CurrentView& view,
               const ViewChangeStore& store, const Suspicion& suspicion,
               metrics::Counters& rejections)
      : options_(options),
        log_(log),
        view_(view),
        store_(store),
        suspicion_(suspicion),
        rejections_(rejections) {}

  void send(PeerId peer, Actions& actions) const {
    actions.sends.push_back({peer, body(), nullptr, suspicion_.is_agreement_binding()});
  }
  void broadcast(Actions& actions) const {
    actions.sends.push_back({std::nullopt, body(), nullptr, suspicion_.is_agreement_binding()});
  }

  // This returns true if `n` is inside the window. Otherwise it counts the message as dropped.
  bool admit_to_window(Sequence n, PeerId from);
  // This asks the peers whose messages were beyond the window.
  void on_window_moved(Actions& actions);

  // This asks a peer that has spoken of an upcoming view, at most once until forget_asked().
  void ask_about_view(PeerId peer, View seen, Actions& actions);
  bool has_asked() const { return !asked_.empty(); }
  void forget_asked() { asked_.clear(); }
  // This notes that a peer is changing to `view`, so that a Status does not confirm its older view
  // change.
  void note_claim(PeerId peer, View view) { claimed_[peer] = view; }

  void check_invariants() const;
  // A saved core holds these three fields in separate places.
  void encode_claimed(Bytes& out) const { encode_by_peer(claimed_, out); }
  void decode_claimed(Reader& in) { decode_by_peer(in, claimed_); }
  void encode_asked(Bytes& out) const { encode_peers(asked_, out); }
  void decode_asked(Reader& in) { decode_peers(in, asked_); }
  void encode_missed(Bytes& out) const { encode_peers(missed_, out); }
  void decode_missed(Reader& in) { decode_peers(in, missed_); }

 private:
  wire::AgreementMessage body() const;
  std::uint64_t held_view_changes() const;

  const Options& options_;
  const OrderedLog& log_;
  const CurrentView& view_;
  const ViewChangeStore& store_;
  const Suspicion& suspicion_;
  metrics::Counters& rejections_;
  std::map<PeerId, View> claimed_;
  std::set<PeerId> asked_;
  std::set<PeerId> missed_;  // These peers have sent messages beyond the window.
};

}  // namespace steward::agreement
