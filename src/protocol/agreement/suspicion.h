// Suspicion decides when this peer gives up on its leader
// (docs/protocols/agreement.md#when-a-peer-suspects-the-leader). It owns the timers for that, and
// returns a verdict for its caller to carry out. A peer reports its suspicion, and keeps voting
// until enough others share it (docs/protocols/agreement.md#leaving-a-view-together). It is not
// thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "common/complaints.h"
#include "protocol/agreement/core.h"
#include "protocol/agreement/current_view.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/peer_incarnations.h"
#include "protocol/agreement/progress_watch.h"
#include "protocol/agreement/reader.h"
#include "protocol/agreement/status_exchange.h"
#include "protocol/agreement/view_change_store.h"

namespace steward::agreement {

class Suspicion {
 public:
  enum class Verdict : std::uint8_t {
    kNothing,
    kSendStatus,  // All peers are to be sent a Status.
    kLeaveView,   // This peer is to change to next_view().
  };

  // All references outlive this object.
  Suspicion(const Options& options, const OrderedLog& log, StatusExchange& exchange,
            const PeerIncarnations& incarnations, const CurrentView& view,
            const ViewChangeStore& store)
      : options_(options),
        log_(log),
        exchange_(exchange),
        incarnations_(incarnations),
        view_(view),
        store_(store),
        watch_(options) {}

  // This returns false if the leader is never replaced.
  bool enabled() const { return watch_.enabled(); }
  // This returns true if this peer suspects its leader and waits for others to do so too.
  bool suspects() const { return suspects_until_.has_value(); }
  // This returns true if that peer last said that it suspects the present leader.
  bool is_suspected_by(PeerId peer) const;
  bool expects_work() const { return expects_work_; }
  ProgressWatch::Waiting waiting() const;
  // This peer agrees to leave all views below this one. It is 0 if the peer agrees to nothing.
  View agreed_view() const;
  // This returns true if agreed_view() must be durable before a Status names it. Another PBFT
  // server may leave its view on that word, and could not bring the others along alone.
  bool is_agreement_binding() const;
  View next_view() const;
  // This returns false if the view changes of other peers are no reason to leave the view yet.
  bool follows_others() const;
  // This returns true if the sender may have missed what this peer thinks of the leader.
  bool is_news_to(const wire::Status& status) const;

  void load();  // It takes the agreement from the log, after the view has been loaded.
  void set_rules(Rules rules);
  void expect_work(bool expected) { expects_work_ = expected; }
  void on_proposal() { leader_is_slow_ = watch_.proposal_came(); }
  void on_status(PeerId peer, const wire::Status& status);
  void on_late_timer() { watch_.late_timer_fired(); }
  void on_calm_timer() { watch_.calm_timer_fired(); }
  [[nodiscard]] Verdict on_progress_timer();
  [[nodiscard]] Verdict on_host_suspects(View view, bool skips = false);

  // This peer has left its view, has installed one, or has lost its state.
  void on_view_left();
  void on_view_installed();
  void withdraw() { suspects_until_.reset(); }

  // The following four end each step. The first suspects a leader whose proposal in this step was
  // late once too often.
  [[nodiscard]] Verdict judge_lateness();
  // A peer that must abstain from the next batch is of more use in the next view. If f+1 peers
  // abstain, the present one cannot go on.
  [[nodiscard]] Verdict judge_abstention();
  // This withdraws a suspicion that progress has refuted, or leaves the view once enough peers
  // suspect the leader or have left.
  [[nodiscard]] Verdict review();
  void rearm(Actions& actions);

  // These leave out expects_work(), which a saved core holds in an earlier place.
  void encode(Bytes& out) const;
  void decode(Reader& in);

 private:
  // A suspicion that progress does not refute lasts for so many batches. After that, its reason
  // must occur again.
  static constexpr Sequence kSuspicionLasts = 1024;

  Verdict suspect(Sequence until);
  Verdict suspect_slow_leader();
  Verdict review_agreement();
  // A server that only crashes is believed, because it may be alone in knowing of some work.
  bool believes_peers() const { return !options_.quorums.byzantine && !options_.asks_first; }
  bool is_any_suspecting() const;
  Complaints complaints() const;
  View decided_view() const;
  void forget_past_views();

  const Options& options_;
  const OrderedLog& log_;
  StatusExchange& exchange_;
  const PeerIncarnations& incarnations_;
  const CurrentView& view_;
  const ViewChangeStore& store_;
  ProgressWatch watch_;
  bool expects_work_ = false;    // The host knows of requests that are not executed yet.
  bool leader_is_slow_ = false;  // This holds only within one step.
  // This peer suspects its leader until a higher sequence number than this is committed.
  std::optional<Sequence> suspects_until_;
  // Each of these peers last said that it suspects the leader of that view.
  std::map<PeerId, View> suspecting_;
  // These peers, which include this one, agree to change to a view above the present one.
  std::map<PeerId, View> agreed_;
  bool leaves_jointly_ = false;  // Feature::kJointViewChanges
};

}  // namespace steward::agreement
