// The operators' commands that a server passes to its ordering.
#pragma once

#include <map>
#include <set>
#include <string>

#include "server/ordering/ordering.h"

namespace steward::ordering {

// Answers on `connection` with the present epoch of the key shares.
void renew_keys(step::ConnectionId connection, const verify::RefreshOrdered& command,
                Ordering& ordering, step::Outbox& box);

// Such statements cannot be ordered, so each server counts their signers. It stores none of them,
// because a statement counts only for the incarnations that it names.
class GoneStatements {
 public:
  // Both outlive this object.
  GoneStatements(const EpochConfig& epoch, step::Outbox& box) : epoch_(epoch), box_(box) {}

  void take(const verify::DeclaredGone& statement, Ordering& ordering);

 private:
  const EpochConfig& epoch_;
  step::Outbox& box_;
  std::map<std::string, std::set<Bytes>> signers_;  // by peer, while they are too few
};

}  // namespace steward::ordering
