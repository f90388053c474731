// What an ordered update is for. Servers and trusted nodes have to decide that alike.
#pragma once

#include "common/features.h"
#include "wire/sessions.h"

namespace steward::state {

enum class UpdateKind { kForService, kRestoreStep, kChangeStep, kRaise };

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
