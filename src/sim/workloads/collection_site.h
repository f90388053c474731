// What the writer and the workers of collections at one site share. All references outlive them.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "sim/checks/collection_check.h"
#include "sim/workloads/site_clients.h"

namespace steward::sim {

struct CollectionSite {
  const Environment& env;
  SiteClients& clients;
  CollectionCheck& check;

  bool is_active() const {
    return clients.are_asking() && env.checker.rules().has(Feature::kCollections);
  }

  enum class Form { kPipeline, kTransaction, kQuery };
  // It gets the first reply, or nullopt if the outcome is unknown.
  using Answered = std::function<void(const std::optional<kv::Value>& reply)>;
  // A query sees all that any server has executed.
  void send(const std::vector<CommandWords>& commands, Form form, Answered answered) const;
};

}  // namespace steward::sim
