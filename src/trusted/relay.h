// Passes the messages of state transfers between the executors and other sites, and stores none of
// them. It bounds what an executor can send over the wide area (docs/protocols/trusted-nodes.md).
// Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "step/route.h"
#include "step/timer.h"

namespace steward::trusted {

class Relay {
 public:
  static constexpr std::int64_t kRequestBytesInSecond = 64 << 10;
  // An asker repeats a request that is late, and the answers to both may come.
  static constexpr int kMostUnanswered = 3;

  // Both outlive it.
  Relay(const ClusterConfig& config, step::Outbox& box)
      : config_(config), box_(box), timer_(step::TimerClass::kRelay, box) {}

  // The verifier has checked that this node is next on the route.
  void pass(const wire::StateRequest& request);
  void pass(const wire::StateAnswer& answer);
  void on_timer();

 private:
  std::int64_t answer_bytes_in_second() const;
  bool charge_source(const wire::StateAnswer& answer);

  const ClusterConfig& config_;
  step::Outbox& box_;
  step::Timer timer_;
  std::map<std::pair<ServerId, ServerId>, int> unanswered_;  // requests, by asker and source
  // The bytes of each executor's requests that neither time nor answers have paid for.
  std::map<ServerIndex, std::int64_t> debts_;
  // The bytes of each executor's answers that time has not paid for.
  std::map<ServerIndex, std::int64_t> answer_debts_;
};

}  // namespace steward::trusted
