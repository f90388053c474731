// RepresentativePace times updates and Accepts under the Steward protocol, and decides which site
// is to replace its representative when they are late
// (docs/protocols/pace.md#the-steward-protocol). All times are real. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "server/ordering/pace/debt.h"
#include "server/ordering/pace/offer_credit.h"
#include "server/ordering/shared_parts.h"
#include "server/ordering/steward/batch_executor.h"
#include "server/ordering/steward/update_waits.h"
#include "server/step/timer.h"

namespace steward::ordering {

class RepresentativePace {
 public:
  static constexpr SiteEchoes::Steps kUpdateAllowance{1, 48};
  static constexpr SiteEchoes::Steps kAcceptAllowance{1, 24};

  struct Position {
    hierarchy::Progress core;
    bool votes = false;
    bool awaits_state = false;  // The representative delivers, but the server cannot execute.
  };

  // All references outlive this object.
  RepresentativePace(const EpochConfig& epoch, UpdateWaits& waits, SharedParts& shared,
                     step::Outbox& box);

  void on_client_update(const verify::CheckedUpdate& update);
  void on_site_message(const hierarchy::SiteWord& message, const hierarchy::Progress& now);
  void on_standing(ServerId from, Sequence aru);
  void on_message(ServerId from, const wire::PaceMessage& message, const hierarchy::Progress& now);
  void on_executed(const BatchExecutor::NewUpdates& executed);
  void on_timer(const Position& now);  // TimerClass::kLeaderPace
  // Returns whether this server asks for the next representative at present.
  [[nodiscard]] bool finish_step(const Position& now);
  void add_status(wire::PaceStatus& status) const;

 private:
  struct Account {
    Debt debt;
    Duration charged{0};                    // since the last new update
    std::optional<Duration> punctual = {};  // This time has passed since something was overdue.
    OfferCredit offers = {};

    void pass(Duration time, bool is_overdue, Duration allowance, Duration for_offers);
    void on_replaced(bool for_slowness);
  };
  struct OtherSite {
    Account account;  // Its representative is charged for late Accepts.
    View view = 0;
    // These two concern the present term of this site's representative.
    std::optional<Duration> answers_since = {};
    std::uint32_t replacements = 0;
    Duration replaced_at{0};
    Duration complained_at{0};
  };
  struct Round {
    std::optional<Duration> proposed_at;
    std::size_t bytes = 0;
    Duration travel{0};  // of its batch, and of those before it that were still under way
    std::set<SiteId> accepted;
  };
  // The bytes of new updates in one allowance are about those that are in flight on a link.
  struct Traffic {
    Duration since{0};
    std::uint64_t bytes = 0;
    std::uint64_t most_bytes = 0;  // in any allowance of the present term
  };
  struct Undelivered {
    Sequence sequence = 0;
    Duration since{0};
  };

  bool leads() const { return leader_.site == epoch_.self.site; }
  bool judges(const Position& now) const;
  std::optional<Duration> update_allowance() const;
  void follow_views(const Position& now);
  void follow_deliveries(Sequence aru);
  bool lacks_delivery(Duration before, Duration allowance);
  Duration excused_pause(Duration allowance) const;
  Duration time_for_offers_with(SiteId site) const;
  void follow_load(Duration allowance);
  void on_site_view(SiteId site, View view);
  // Returns whether a Proposal has waited too long for that site, or for any if none is given.
  bool lacks_accept(std::optional<SiteId> site, Duration allowance) const;
  void judge_own_site(Duration allowance, Duration passed);
  void judge_other_site(SiteId site, OtherSite& other, Duration passed);
  bool has_rotated_in_vain(const hierarchy::Progress& now) const;
  void complain();

  const EpochConfig& epoch_;
  UpdateWaits& waits_;
  SharedParts& shared_;
  step::Outbox& box_;
  step::Timer timer_;
  Duration period_{0};  // of the timer
  Duration look_is_due_{0};

  hierarchy::ViewPair views_;
  ServerId leader_;
  Sequence aru_before_term_ = 0;
  // The server's own representative has one account for each kind of site.
  Account as_leader_;
  Account as_follower_;
  Duration excused_at_{0};          // All waits began anew then.
  BatchExecutor::NewUpdates load_;  // since the cluster was last found saturated
  Traffic traffic_;
  Duration complaints_end_{0};

  // The highest Proposal and Accept that have arrived other than by reconciliation.
  Sequence delivered_proposal_ = 0;
  Sequence delivered_accept_ = 0;
  std::optional<Sequence> aru_;  // at the end of the last step
  std::optional<Undelivered> undelivered_;

  std::map<SiteId, OtherSite> others_;
  std::map<Sequence, Round> rounds_;  // of the leader site, within its window
  std::map<ServerIndex, Sequence> peer_arus_;
  std::map<ServerIndex, Duration> heard_from_leader_site_;  // when each server last complained
};

}  // namespace steward::ordering
