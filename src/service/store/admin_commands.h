// Serves a request that has no Redis commands, and instead changes or shows the memory limit, the
// work factor, the allowed scripts, the access rules, the history of keys, or the message log and
// its followers. One thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "service/request/kv.pb.h"
#include "service/store/store_parts.h"

namespace steward::kv {

class AdminCommands {
 public:
  struct Caller : Broker::Caller {
    bool is_operator = false;       // It may change settings.
    bool may_inspect = false;       // It may see them all.
    bool lacks_rights = false;      // It has no rule, and so no right to data.
    bool has_spent_budget = false;  // of this batch
  };

  // It serves one request. What the arguments refer to outlives it.
  AdminCommands(const Caller& caller, Response& response) : caller_(caller), response_(response) {}

  // These do nothing and return false if the cluster's version knows no such request.
  bool update(const Request& request, StoreParts& parts);
  bool query(const Request& request, const StoreParts& parts);
  // What an operator has changed, in a few words for the server's log.
  const std::optional<Bytes>& change() const { return change_; }

 private:
  void set_maxmemory(std::uint64_t bytes, Keyspace& keys);
  void set_work_factor(std::uint32_t factor, Keyspace& keys);
  void allow_scripts(const Bytes& encoded, ScriptStore& scripts);
  void edit_rules(const Bytes& encoded, StoreParts& parts);
  void show_rules();
  void edit_history(const Bytes& encoded, StoreParts& parts);
  void update_messages(const Bytes& encoded, Broker& broker, UnixMs now);
  void read_messages(const Bytes& encoded, const Broker& broker);
  void fail(std::string_view error);

  const Caller caller_;
  Response& response_;
  std::optional<Bytes> change_;
};

}  // namespace steward::kv
