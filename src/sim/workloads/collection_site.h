// What the writer and the workers of collections at one site share. All references outlive them.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "service/exchange/request_timing.h"
#include "sim/checks/collection_check.h"
#include "sim/workloads/site_clients.h"

namespace steward::sim {

class GatewayProcess;

struct CollectionSite {
  // A gateway may pause for a second before it repeats a registration, and may take another to
  // notice that an earlier waiter has gone. A move may also pause until agreed time has passed a
  // deadline.
  static constexpr Duration kLongestOversleep = 2500ms + kv::RequestTiming::kPatience;

  const Environment& env;
  SiteClients& clients;
  CollectionCheck& check;

  bool is_active() const {
    return clients.are_asking() && env.checker.rules().has(Feature::kCollections);
  }
  bool has_streams() const { return env.checker.rules().has(Feature::kStreams); }
  bool has_history() const { return env.checker.rules().has(Feature::kKeyHistory); }
  Duration draw_pause(Random& random) const;  // between the requests of a writer
  // Whether the gateway has heard of all changes, and awaits nothing else.
  bool is_settled_at(GatewayProcess& gateway) const;

  enum class Form { kPipeline, kTransaction, kQuery };
  // It gets the first reply, or nullopt if the outcome is unknown.
  using Answered = std::function<void(const std::optional<kv::Value>& reply)>;
  // A query sees all that any server has executed.
  void send(const std::vector<CommandWords>& commands, Form form, Answered answered) const;
};

}  // namespace steward::sim
