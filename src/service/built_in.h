// What a server asks of the key-value store beyond StateMachine. The store inherits from both. A
// user's service gets the defaults below, through built_in_of(). One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "common/bytes.h"
#include "common/result.h"
#include "common/time.h"
#include "crypto/key_directory.h"
#include "steward/state_machine.h"
#include "wire/signals.h"

namespace steward {

// It is part of Feature::kExpiry.
inline constexpr std::size_t kRemovedEachBatch = 1024;

// The names of the clients, by their public keys. A key never changes its name.
using ClientNames = std::map<Bytes, std::string, std::less<>>;

// The public keys that have a role in this epoch.
struct ClientRoles {
  std::set<Bytes, std::less<>> inspectors = {};       // operators and auditors
  std::set<Bytes, std::less<>> joint_operators = {};  // all operators, if several are required
};

inline ClientRoles roles_in(const crypto::KeyDirectory& keys) {
  ClientRoles roles;
  roles.inspectors.insert_range(keys.operators);
  roles.inspectors.insert_range(keys.auditors);
  if (keys.operators_needed > 1) roles.joint_operators.insert_range(keys.operators);
  return roles;
}

// Whose access rules are in force after a restore. Before Feature::kChosenRestoreRules it is always
// kClusterIfAny: a cluster without any rule takes the snapshot's.
enum class RulesOf : std::uint8_t { kCluster, kSnapshot, kClusterIfAny };

struct RulesChoice {
  std::optional<RulesOf> chosen = {};
  std::uint64_t seen_version = 0;  // The choice holds only for this version of the cluster's rules.
  bool is_own_snapshot = false;    // The snapshot was taken of this cluster.
};

// Where a graph begins. Both numbers are 0 if it is as old as its cluster.
struct GraphStart {
  std::uint32_t epoch = 0;
  std::uint64_t update = 0;  // No earlier graph has used this number or a later one.
};

struct TimeStep {
  UnixMs now = 0;
  // Updates with this agreed time or a later one may really have been executed as late as `now`.
  UnixMs unsettled = now;
};

class BuiltInService {
 public:
  using Visit = std::function<void(Records&, std::uint64_t position)>;
  // It returns the pages of the initial state from `first` up to `end`, with keys relative to
  // `first`.
  using ReadPages = std::function<std::map<PageKey, Bytes>(PageKey first, PageKey end)>;

  // A whole state. Collections of records are numbered as in StateMachine::records_of_state.
  struct Converted {
    std::map<PageKey, Bytes> pages;
    // Each key is a new collection that begins as a copy of the old one in its value. All others
    // begin empty.
    std::map<std::size_t, std::size_t> records;
  };

  virtual ~BuiltInService() = default;

  // Only the store predicts its reads, and takes a restore after it has executed updates.
  virtual bool is_store() const { return false; }
  // Renews the budgets of work. Snapshots are taken between batches, and so omit the budgets.
  virtual void begin_batch() {}
  // Names records that the server can read early (docs/protocols/storage.md#reading-ahead). The
  // payload may be malformed, and may never be executed. It reads no records and changes nothing.
  virtual void predict_reads(BytesView /*payload*/, const Visit& /*visit*/) {}
  // Servers ask after every step, so it has to be cheap.
  virtual std::uint64_t signal(wire::Signal /*which*/) const { return 0; }

  // --- Deadlines (docs/protocols/time-and-scripts.md)

  // Called between updates. The service keeps the latest time as part of its state.
  virtual void advance_time(TimeStep /*step*/) {}
  // Called after each batch. It removes a part of what has expired, which is bounded by
  // kRemovedEachBatch and a multiple of what the batch has added.
  virtual void remove_expired() {}
  // Servers ask after every step, so it has to be cheap.
  virtual bool has_deadlines() const { return false; }
  // The first time later than `after` at which something expires. What has expired counts until it
  // is removed.
  virtual std::optional<UnixMs> next_expiry(UnixMs /*after*/) const { return std::nullopt; }
  // Whether deleted data, or the upkeep of a history, is left for remove_expired().
  // has_deadlines() is then true too.
  virtual bool has_garbage() const { return false; }

  // --- Access rules (docs/protocols/permissions.md)

  // Servers call it before any request.
  virtual void name_clients(const ClientNames& /*names*/) {}
  virtual void set_roles(const ClientRoles& /*roles*/) {}  // The same holds here.
  // Whether the key's rule allows it to see all that a snapshot or the graph would show.
  virtual bool may_read_everything(BytesView /*client*/) const { return true; }
  // How many commands and subscriptions this instance has refused. It is no part of the state.
  virtual std::uint64_t refusals() const { return 0; }

  // --- These two describe the update that has just returned `result`.

  // Its first error, for the log of actions. It is part of Feature::kApprovals.
  virtual Bytes error_in(BytesView /*payload*/, BytesView /*result*/) const { return {}; }
  // It is empty unless the update is a read that can be proved (docs/protocols/proofs.md).
  virtual Bytes claim_of(BytesView /*nonce*/, BytesView /*payload*/, BytesView /*result*/) const {
    return {};
  }

  // --- Restores (docs/protocols/storage.md#restoring). Every answer depends on the replicated
  // state alone, and its words are part of Feature::kRestoreIntoEmptyStore.

  // The positions of records depend on this key, so a restored cluster goes on with the old one's.
  // StateMachine::load follows. An empty key selects the one with which the service was made.
  virtual void adopt_hash_key(BytesView /*key*/) {}
  // What a restore would destroy, in words for the operator, or nullopt if the store is empty.
  // Servers ask after every update during a restore, so it has to be cheap.
  virtual std::optional<std::string> why_not_empty() const { return std::nullopt; }
  // What operators have set and a restore replaces, in words for them.
  virtual std::string settings() const { return {}; }
  // These two are part of Feature::kChosenRestoreRules. The first is encoded for the operator's
  // command. The second is given the snapshot's pages, and fails if the operator has to choose.
  virtual Bytes access_rules() const { return {}; }
  virtual Result<RulesOf> settle_rules(const std::map<PageKey, Bytes>& /*snapshot*/,
                                       const RulesChoice& /*choice*/) const {
    return RulesOf::kClusterIfAny;
  }
  // What must not go back in a restore, such as clocks and counters. Servers take it before they
  // load the snapshot, and pass it to continue_after_restore() afterwards.
  virtual Bytes lasting_state() const { return {}; }
  virtual void continue_after_restore(BytesView /*lasting*/, RulesOf /*kept*/) {}

  // --- Starting and stopping the graph (docs/protocols/graph.md#starting-and-stopping)

  // If so, an epoch's initial state may be in the form that the epoch before has asked for.
  virtual bool changes_accountability() const { return false; }
  // It returns the initial state in this service's form, or nullopt if it has that form already.
  // The result depends only on the pages and the epoch. It reads no records.
  virtual std::optional<Converted> convert(const ReadPages& /*read*/) const { return std::nullopt; }
  virtual GraphStart graph_start() const { return {}; }
};

// Adapts any service. The defaults have no state, so all users' services can share one object.
inline BuiltInService& built_in_of(StateMachine& service) {
  static BuiltInService defaults;
  auto* const own = dynamic_cast<BuiltInService*>(&service);
  return own != nullptr ? *own : defaults;
}

}  // namespace steward
