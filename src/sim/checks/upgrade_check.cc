#include "sim/checks/upgrade_check.h"

#include <algorithm>

#include "common/features.h"
#include "wire/sessions.h"
#include "wire/signals.h"

namespace steward::sim {
namespace {

bool lets_client_begin(const step::ToClient& answer) {
  const auto id = answer.message.query_reply().id();
  return answer.message.has_query_reply() && id != wire::kEpochProbeId && !wire::SignalWait::of(id);
}

}  // namespace

bool is_marked(const storage::Store& store) {
  return Rules(store.required_rules()).is(Rules::newest());
}

void check_upgrade(ServerId self, replica::Server& server, const storage::Store& store,
                   const step::Output& output, Checker& checker) {
  const auto is_raised = [&server] { return Rules(server.status().rules()).is(Rules::newest()); };
  if (!output.marks_store && !is_marked(store) && !output.executed.empty() && is_raised()) {
    checker.violation("upgrade: server " + to_string(self) + " is raised on an unmarked store");
  }
  // The checker hears of a raise from the first server that executes it.
  if (!checker.rules().is(Rules::newest()) &&
      std::ranges::any_of(output.to_clients, lets_client_begin) && !is_raised()) {
    checker.violation("upgrade: server " + to_string(self) + " answers a client before the raise");
  }
}

}  // namespace steward::sim
