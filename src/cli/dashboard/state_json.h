// Writes /state.json, whose shape web/state.d.ts declares. Only the page reads it, so it may change
// with any release.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "cli/client/witnesses.h"
#include "cli/dashboard/action_watcher.h"
#include "cli/dashboard/cluster_view.h"
#include "cli/dashboard/event_log.h"
#include "cli/dashboard/rates.h"
#include "cli/dashboard/taint_watcher.h"

namespace steward::cli::dashboard {

// Each server is in one of the two maps.
struct Poll {
  Statuses statuses;                         // They are presentable (presentable.h).
  std::map<ServerId, std::string> failures;  // They say why there is no status.
  RoundTrips round_trips;                    // There is one for each status.
};

struct State {
  std::int64_t unix_ms = 0;
  const epochs::Epoch& epoch;
  const Poll& poll;
  const ClusterView& view;
  const Rates& rates;
  const EventLog& log;
  const std::optional<TaintReport>& accountability;  // empty if the cluster keeps no graph
  const std::optional<ActionReport>& actions;        // empty if the key may not read them
};

std::string state_json(const State& state);

// Takes the place of the state when the cluster can no longer be watched.
std::string stopped_json(const std::string& reason);

}  // namespace steward::cli::dashboard
