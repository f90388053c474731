// The key-value service as a server of a new cluster has it, for tests.
#pragma once

#include "service/store/kv_store.h"
#include "service/testing/as_a_server.h"

namespace steward::kv {

inline KvStore new_store(Rules rules = Rules::newest(), const HashKey& hash_key = {}) {
  KvStore store(hash_key);
  follow_rules(store, rules);
  return store;
}

// An operator's request.
inline Request allowing_all_scripts() {
  ScriptOrder order;
  order.mutable_allow()->set_all(true);
  Request request;
  request.set_script_order(order.SerializeAsString());
  return request;
}

}  // namespace steward::kv
