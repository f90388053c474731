// Passes the messages of state transfers between the executors and other sites, and stores none of
// them. It bounds what an executor can send over the wide area (docs/protocols/trusted-nodes.md).
// Not thread-safe.
#pragma once

#include <map>
#include <utility>

#include "server/step/relay_allowance.h"
#include "server/step/route.h"
#include "server/step/timer.h"

namespace steward::trusted {

class Relay {
 public:
  // An asker repeats a request that is late, and the answers to both may come.
  static constexpr int kMostUnanswered = 3;
  // A server that fetches repeats its wish on every route, several times within this time.
  static constexpr Duration kWishLasts{10'000'000};

  // Both outlive it.
  Relay(const ClusterConfig& config, step::Outbox& box)
      : config_(config), box_(box), timer_(step::TimerClass::kRelay, box) {}

  // The verifier has checked that this node is next on the route.
  void pass(const wire::StateRequest& request);
  void pass(const wire::StateAnswer& answer);
  void on_timer();
  // Whether so many servers of that site have lately wished for a state that one is correct.
  bool is_fetched_by(SiteId site) const;

 private:
  step::RelayAllowance& allowance_of(ServerIndex executor);

  const ClusterConfig& config_;
  step::Outbox& box_;
  step::Timer timer_;
  std::map<std::pair<ServerId, ServerId>, int> unanswered_;  // requests, by asker and source
  std::map<ServerIndex, step::RelayAllowance> allowances_;
  std::map<ServerId, Duration> wished_at_;
};

}  // namespace steward::trusted
