// SiteChoice decides when a gateway moves to another site because its own cannot order, and when it
// returns (docs/protocols/clients.md#moving-to-another-site). A second client, the scout, tries a
// site first, so that the gateway keeps its local reads if no site can order. It is not
// thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "common/ids.h"
#include "common/time.h"
#include "steward/cluster_config.h"

namespace steward::client {

class SiteChoice {
 public:
  static constexpr Duration kTick = 1s;
  // It outlasts a failover.
  static constexpr Duration kPatience = 10s;

  struct Place {
    const ClusterConfig& config;  // as the chain has it
    SiteId site = 0;              // The gateway talks to this site's servers.
    Duration unconfirmed_for{0};  // as in Client
  };
  // Each action ends the present scout, whose answer must then not be reported.
  struct Action {
    enum class Kind : std::uint8_t { kRecallScout, kSendScout, kMove };
    Kind kind = Kind::kRecallScout;
    std::string site = {};
    // The gateway's users have chosen to trust its own site, but no other that may be Byzantine.
    bool needs_several_sites = false;
  };

  // `home` names the gateway's own site.
  SiteChoice(std::string home, bool may_move, Duration patience = kPatience)
      : home_(std::move(home)), may_move_(may_move), patience_(patience) {}

  bool is_stalled(const Place& place) const { return place.unconfirmed_for >= patience_; }
  bool is_away(const Place& place) const;

  [[nodiscard]] std::optional<Action> on_tick(const Place& place);
  // The scout's barrier has been ordered, or has failed.
  [[nodiscard]] std::optional<Action> on_scouted(bool has_ordered);
  [[nodiscard]] std::optional<Action> recall_scout();

 private:
  struct Scout {
    std::string site;
    Duration age{0};
    std::optional<Duration> succeeded_at = {};  // It had this age then.
  };

  Action send_scout(const std::string& site);
  Action follow_scout();

  std::string home_;
  bool may_move_;
  Duration patience_;
  std::optional<Scout> scout_;
  std::size_t turn_ = 0;
};

}  // namespace steward::client
