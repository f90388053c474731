// What must hold for a server that has started with today's program on the data of an older cluster
// version (docs/protocols/epochs.md#the-upgrade).
#pragma once

#include "common/ids.h"
#include "server/replica/server.h"
#include "server/step/output.h"
#include "sim/checks/checker.h"
#include "storage/store.h"

namespace steward::sim {

// Whether no earlier release would open this store.
bool is_marked(const storage::Store& store);

// It checks that the step answers no client before the raise, and that it executes nothing under
// the new version while an earlier release could open the store.
void check_upgrade(ServerId self, replica::Server& server, const storage::Store& store,
                   const step::Output& output, Checker& checker);

}  // namespace steward::sim
