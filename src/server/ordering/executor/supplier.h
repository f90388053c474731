// Sends executors the batches that they have missed, each executor at a bounded rate. Trusted nodes
// and executors both do that. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "server/step/timer.h"
#include "steward/cluster_config.h"
#include "wire/trusted.pb.h"

namespace steward::delivery {

// What a supplier can give. The messages have no receiver yet.
class Stock {
 public:
  virtual ~Stock() = default;

  virtual Sequence last() const = 0;
  // The batch with its receipt, or nullopt if it is no longer held.
  virtual std::optional<step::Outgoing> batch_message(Sequence sequence) const = 0;
  // A receipt that names the newest confirmed checkpoint, or nullopt if there is none.
  virtual std::optional<step::Outgoing> state_message() const = 0;
};

class Supplier {
 public:
  static constexpr Duration kTick{100'000};
  static constexpr std::int64_t kMessagesInTick = 128;

  // `stock` and `box` outlive it.
  Supplier(const ClusterConfig& config, const Stock& stock, step::Outbox& box);

  // A request replaces the asker's last one.
  void on_request(ServerIndex from, const wire::BatchRequest& request);
  void on_timer();  // TimerClass::kSupply

 private:
  struct Asker {
    std::optional<Sequence> next;  // 0 asks for the state, and nullopt for nothing
    Sequence last = 0;
    std::int64_t spent = 0;  // bytes that the passing of time has not paid for yet
  };

  void serve(ServerIndex index, Asker& asker);

  const std::int64_t bytes_in_tick_;
  const Stock& stock_;
  step::Outbox& box_;
  step::Timer timer_;
  std::map<ServerIndex, Asker> askers_;
};

}  // namespace steward::delivery
