// The parts of the store's replicated state. One thread.
#pragma once

#include <optional>

#include "service/access/rule_table.h"
#include "service/commands/script_store.h"
#include "service/data/keyspace.h"
#include "service/messages/broker.h"
#include "service/store/sender_times.h"

namespace steward::kv {

struct StoreParts {
  Keyspace keys;
  ScriptStore scripts = {};
  SenderTimes senders = {};
  RuleTable access = {};
  std::optional<Broker> broker = {};  // It needs records.
};

// Visits each StorePart. Given several stores, it passes the same part of all of them together.
template <class Visit, class... Stores>
void for_each_part(Visit visit, Stores&... stores) {
  visit(stores.keys...);
  visit(stores.scripts...);
  visit(stores.senders...);
  visit(stores.access...);
  if ((stores.broker.has_value() && ...)) visit(*stores.broker...);
}

}  // namespace steward::kv
