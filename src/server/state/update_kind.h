// What an ordered update is for. Servers and trusted nodes have to decide that alike.
#pragma once

#include "common/features.h"
#include "crypto/key_directory.h"
#include "wire/sessions.h"

namespace steward::state {

enum class UpdateKind { kForService, kRestoreStep, kChangeStep, kRaise };

// Below its cluster version it is an empty update, as it would be to an older program that trusts
// the site that has ordered it. An empty update changes no service (StateMachine::apply).
inline bool is_clock_report(const wire::Update& update, const crypto::KeyDirectory& keys,
                            Rules rules) {
  return update.clock_ms() > 0 && rules.has(Feature::kAgreedTime) &&
         !keys.is_client(update.client());
}

// The ordering executes it (server/ordering/steward/global_renewals.h). Below its cluster version
// it is an empty update too.
inline bool is_renewal_step(const wire::Update& update, const crypto::KeyDirectory& keys,
                            Rules rules) {
  return update.session() == wire::kRenewalSession && rules.has(Feature::kRenewalInGlobalOrder) &&
         !keys.is_client(update.client());
}

// The first release may have ordered updates with any fields, and they are executed again.
inline UpdateKind kind_of(const wire::Update& update, bool is_operator, Rules rules) {
  if (!is_operator) return UpdateKind::kForService;
  if (update.restores() && !wire::raises_rules(update) && rules.has(Feature::kRestore)) {
    return UpdateKind::kRestoreStep;
  }
  if (update.reconfigures() && rules.has(Feature::kReconfiguration)) return UpdateKind::kChangeStep;
  return wire::raises_rules(update) ? UpdateKind::kRaise : UpdateKind::kForService;
}

}  // namespace steward::state
