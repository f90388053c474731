// The access rules and the message log of an audited service. Only the live key-value store has
// them, and any other service behaves as if both were empty. Clients are public keys. Not
// thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "service/audit/account.h"
#include "service/audit/touched.h"
#include "service/guarded.h"
#include "wire/signals.h"

namespace steward::kv {
class KvStore;
}

namespace steward::audit {

class LiveStore {
 public:
  LiveStore() = default;
  explicit LiveStore(TraceableService& live);  // It outlives this object.

  // These are as in kv::KvStore.
  std::uint64_t signal(wire::Signal which) const;
  void name_clients(ClientNames names);
  std::uint64_t refusals() const;
  std::optional<Bytes> without_forbidden(BytesView client, BytesView payload) const;
  Messages last_messages() const;

  // The graph tells of all keys, and an adoption can change any.
  std::optional<std::string> why_forbidden(BytesView client, bool adopts) const;
  // Reads the live state or a regenerated one, under the live rules.
  Bytes query(const TraceableService& data, BytesView client, BytesView payload,
              bool& took_long) const;
  // Makes the receivers of these messages depend on `updates`.
  void set_source(Messages messages, const std::vector<Node>& updates, const Account& account);

 private:
  kv::KvStore* store_ = nullptr;
};

}  // namespace steward::audit
