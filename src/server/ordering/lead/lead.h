// Lead says when a holder is to be replaced although no timeout has expired: because it is leaving
// or lost, because its site is unfit, or because an operator wants another
// (docs/protocols/lead.md). The ordering then complains of that holder in the usual way. It is not
// thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "server/ordering/lead/conditions.h"
#include "server/ordering/lead/fitness.h"
#include "server/ordering/lead/leader_silence.h"
#include "server/step/timer.h"
#include "server/verify/inbound.h"

namespace steward::ordering {

class Lead {
 public:
  struct Position {
    View local_view = 0;  // Both views are the last ones that were installed.
    View wide_view = 0;
    Sequence executed = 0;
    bool votes = false;
    bool is_current = false;  // Neither the server nor its site is catching up.
    bool waits = false;       // It expects the leader site to order something.
  };

  // All references outlive this object.
  Lead(const EpochConfig& epoch, Beats& beats, SiteEchoes& echoes, Conditions& conditions,
       step::Outbox& box);

  // Takes each message that has come directly from another server.
  void on_message(ServerId from, const verify::Inbound& message);
  void on_request(const wire::LeadRequest& request);
  // The server is about to stop. If this returns true, a later step reports the end of the
  // handover.
  bool hand_over();
  void on_handover_timer();
  void on_silence_timer() { silence_.on_timer(); }
  // A round of echoes to the other sites has ended.
  void on_round();

  // Call it at the end of each step, before any of the questions below.
  void follow(const Position& now);
  // Call it when the step's messages are complete.
  void watch_output();

  bool is_busy() const { return is_ordering() || now_.waits; }
  bool wants_other_server() const { return wants_other_server_; }
  bool wants_other_site() const { return wants_other_site_; }
  // Returns whether that site has replaced the leader of this local view for a reason of this
  // class.
  bool was_moved(SiteId site, View view) const;
  // Returns whether the local leader has been silent for that long.
  bool is_leader_silent_for(Duration time) const;
  // The server has waited for so long without progress, and without any message of the leader site.
  Duration silence_of_leader_site() const;
  void add_status(wire::PaceStatus& status) const;

 private:
  // An operator wants this server or site to lead.
  struct Wish {
    std::uint32_t holder = 0;
    Duration until{0};

    // Returns whether the wish is against this leader. It ends when it is met.
    bool opposes(std::uint32_t leader, Duration now);
  };

  ServerId local_leader() const;
  SiteId leader_site() const;
  bool is_ordering() const { return box_.now() < ordering_until_; }
  bool is_site_stopping() const { return conditions_.is_stopping(epoch_.self.site); }
  bool can_others_replace_site() const;
  bool has_leader_site_resigned() const;
  bool is_leader_site_lost() const;
  bool is_leader_site_silent() const;
  void lose_if_unheard(ServerId server);
  void follow_condition();
  void tell(bool other_sites_too);

  const EpochConfig& epoch_;
  Beats& beats_;
  SiteEchoes& echoes_;
  Conditions& conditions_;
  step::Outbox& box_;
  Fitness fitness_;
  LeaderSilence silence_;
  step::Timer handover_timer_;
  Position now_;
  wire::Condition own_;
  Wish local_wish_;
  Wish wide_wish_;
  bool wants_other_server_ = false;
  bool wants_other_site_ = false;
  std::optional<Duration> told_at_;
  Duration ordering_until_{0};
  Duration waits_since_{0};
  std::map<ServerId, Duration> heard_at_;
  std::set<ServerId> silent_;  // They count as lost until their next message.
  Duration round_at_{0};
  Duration steady_since_{0};  // The rounds of echoes have been punctual since then.
  View progressed_in_ = 0;    // The last batch was executed in this wide view.
  Duration had_role_at_{0};   // This server last led, or carried messages between sites, then.
};

}  // namespace steward::ordering
