// What an ordered update is for. Servers and trusted nodes have to decide that alike.
#pragma once

#include "common/features.h"
#include "crypto/key_directory.h"
#include "wire/sessions.h"

namespace steward::state {

enum class UpdateKind { kForService, kRestoreStep, kChangeStep, kActionStep, kRaise };

// A server's report that names a later cluster version is a raise, and no reading of its clock.
inline bool is_raise_by_server(const wire::Update& update, const crypto::KeyDirectory& keys,
                               Rules rules) {
  return !rules.includes(Rules(update.raise_rules())) && !keys.is_client(update.client());
}

// Below its cluster version it is an empty update, which changes no service (StateMachine::apply).
inline bool is_clock_report(const wire::Update& update, const crypto::KeyDirectory& keys,
                            Rules rules) {
  return update.clock_ms() > 0 && rules.has(Feature::kAgreedTime) &&
         !keys.is_client(update.client()) && !is_raise_by_server(update, keys, rules);
}

// The ordering executes it (server/ordering/steward/global_renewals.h). Below its cluster version
// it is an empty update too.
inline bool is_renewal_step(const wire::Update& update, const crypto::KeyDirectory& keys,
                            Rules rules) {
  return update.session() == wire::kRenewalSession && rules.has(Feature::kRenewalInGlobalOrder) &&
         !keys.is_client(update.client());
}

// The first release may have ordered updates with any fields, and they are executed again. In the
// logs of releases before 0.6, operators raise the cluster version.
inline UpdateKind kind_of(const wire::Update& update, const crypto::KeyDirectory& keys,
                          Rules rules) {
  if (is_raise_by_server(update, keys, rules)) return UpdateKind::kRaise;
  if (!keys.may_inspect(update.client())) return UpdateKind::kForService;
  if (update.approves() && rules.has(Feature::kApprovals)) return UpdateKind::kActionStep;
  if (update.restores() && !wire::raises_rules(update) && rules.has(Feature::kRestore)) {
    return UpdateKind::kRestoreStep;
  }
  if (!keys.is_operator(update.client())) return UpdateKind::kForService;
  if (update.reconfigures() && rules.has(Feature::kReconfiguration)) return UpdateKind::kChangeStep;
  return wire::raises_rules(update) ? UpdateKind::kRaise : UpdateKind::kForService;
}

}  // namespace steward::state
