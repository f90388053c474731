// Sessions decides which ordered updates are executed, records their results, and says what a
// client is told about its session (docs/protocols/clients.md). Servers and trusted nodes must
// decide alike, so both use this class. It is replicated state, and is not thread-safe.
#pragma once

#include <map>
#include <optional>

#include "common/bytes.h"
#include "common/features.h"
#include "protocol/site/application.h"
#include "server/state/client_table.h"
#include "server/state/execution_progress.h"
#include "wire/client.pb.h"

namespace steward::state {

class Sessions {
 public:
  using Verdict = ClientTable::Verdict;

  struct Decision {
    wire::SignedUpdate signed_update;
    wire::Update update;
    site::UpdateKey key;
    Bytes owner;  // It is empty while sessions have no owners.
    Verdict verdict = Verdict::kGap;
  };

  // `progress` outlives this object.
  Sessions(const ExecutionProgress& progress, const ClientTable::Limits& limits)
      : progress_(progress), table_(limits) {}

  // It decides on an item of an ordered batch. It returns nullopt if the item is malformed, or if
  // its session belongs to another process. `has_owners` says whether Feature::kSessionOwners
  // applies.
  std::optional<Decision> decide(BytesView item, bool has_owners) const;
  // It records the result of an update whose verdict was kExecute, at the current position.
  void record(const Decision& decision, Bytes result, UnixMs awaited_until = 0);
  // It does the same for a read, whose result would only displace those of writes.
  void record_read(const Decision& decision);
  // These two are as in ClientTable, for the process that has sent this update.
  void acknowledge(const Decision& decision) {
    table_.acknowledge(decision.key, decision.owner, decision.update.acknowledged());
  }
  bool make_room(const Decision& decision, UnixMs now) {
    return table_.make_room(decision.key.client, decision.owner, now);
  }

  // These two are as in step::OrderState.
  bool settled(const site::UpdateKey& key) const;
  bool due(const site::UpdateKey& key) const;
  // It says whether the session belongs to another process than the one with this origin.
  bool is_taken(const site::UpdateKey& key, BytesView origin) const;

  // It returns the reply to an update that is being executed, even if the table cannot keep
  // `result`.
  wire::Reply first_reply(const Decision& decision, const Bytes& result) const;
  // It returns a server's reply to the last executed update of a session, or to any update of a
  // session that has expired or is taken. Other updates have no reply.
  std::optional<wire::Reply> reply(const site::UpdateKey& key, BytesView origin) const;
  // It returns a trusted node's reply, which only says that the session has expired or is taken.
  std::optional<wire::Reply> refusal(const site::UpdateKey& key, BytesView origin) const;

  const ClientTable& table() const { return table_; }
  // The owner calls this whenever it sets the cluster version.
  void set_rules(Rules rules);
  // These two are as in steward::StateMachine. The progress must have been loaded first.
  PageChanges collect() { return table_.collect(); }
  bool load(const std::map<PageKey, Bytes>& pages) {
    return table_.load(pages, progress_.position());
  }

 private:
  const ExecutionProgress& progress_;
  ClientTable table_;
};

}  // namespace steward::state
