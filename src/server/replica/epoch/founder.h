// A voter's part in the founding of its cluster (docs/protocols/state-loss.md#founding). It signs
// one list of tickets in the life of its store, and keeps the list once all voters have signed it.
// Lists from other servers may be forged. Not thread-safe.
#pragma once

#include <optional>
#include <set>

#include "server/replica/epoch/epoch_exchange.h"
#include "server/step/outbox.h"
#include "server/verify/inbound.h"

namespace steward::replica {

class Founder {
 public:
  // Both outlive this object.
  Founder(const EpochExchange& exchange, step::Outbox& box) : exchange_(exchange), box_(box) {}

  // An unused store has never been admitted, and holds neither a batch nor a chain link.
  void open(std::optional<wire::Founding> stored, bool is_unused);
  bool is_unused() const { return is_unused_; }
  bool awaits_signatures() const { return is_unused_ && list_.has_value(); }
  // The list with all signatures, or null.
  const wire::Founding* complete_list() const;

  // These two return true if the list admits the store, which the caller records in the same step.
  [[nodiscard]] bool on_request(step::ConnectionId connection, const verify::FoundingAsked& asked);
  [[nodiscard]] bool take(const wire::Founding& founding);
  void on_durable() { is_durable_ = true; }  // TimerClass::kFoundingStored

 private:
  void sign(const wire::Founding& proposed, const Bytes& client);
  void store(const wire::Founding& founding);

  const EpochExchange& exchange_;
  step::Outbox& box_;
  std::optional<wire::Founding> list_;
  std::set<Bytes> founders_;  // These operators have proposed a list to this process.
  bool is_durable_ = false;
  bool is_unused_ = false;
};

}  // namespace steward::replica
