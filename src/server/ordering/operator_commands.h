// The operators' commands that a server passes to its ordering.
#pragma once

#include "server/ordering/ordering.h"

namespace steward::ordering {

// Answers on `connection` with the present epoch of the key shares.
void renew_keys(step::ConnectionId connection, const verify::RefreshOrdered& command,
                Ordering& ordering, step::Outbox& box);

// A statement counts only for the incarnations that it names.
void declare_gone(const verify::DeclaredGone& statement, const EpochConfig& epoch,
                  Ordering& ordering, step::Outbox& box);

}  // namespace steward::ordering
