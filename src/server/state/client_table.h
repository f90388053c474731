// Exactly-once execution (PROTOCOLS 2.1): what the last update of each session was, and what it
// answered. Replicated state: every decision is a function of the ordered history.
//
// Timestamps of a session are consecutive from 1. A client keeps at most
// limits::kMaxSessionsPerClient sessions; more expires the one used longest ago, and sessions with
// ids up to the highest expired one cannot be opened again, so an old update cannot come back to
// life. Large results are forgotten beyond limits::kMaxClientResultBytes for each process, and
// beyond limits::kMaxKeyResultBytes in all. Below rules 3, whole sessions are.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "common/bytes.h"
#include "common/ids.h"
#include "protocol/site/application.h"
#include "steward/state_machine.h"
#include "wire/limits.h"

namespace steward::state {

class ClientTable {
 public:
  // Equal on all servers of a cluster. Only the simulator chooses smaller ones.
  struct Limits {
    std::size_t sessions = limits::kMaxSessionsPerClient;
    std::size_t page_bytes = 256 << 10;
  };

  ClientTable() = default;
  explicit ClientTable(const Limits& limits) : limits_(limits) {}

  struct Session {
    std::uint64_t timestamp = 0;  // of the last executed update
    Sequence sequence = 0;        // where it was executed
    Bytes result;
    Bytes owner;  // wire::owner_of; empty: not used since rules 3
    bool result_gone = false;
  };
  enum class Verdict { kExecute, kDuplicate, kGap, kExpired };

  // May this update be executed now? kExecute only for the next timestamp of a session.
  Verdict judge(const site::UpdateKey& key) const;

  // Records the outcome of an update that judge() allowed; opens the session if it is new.
  // `owner`: from rules 3 on, and only then. Without a result, the session says that it is gone.
  void record(const site::UpdateKey& key, Sequence sequence, std::optional<Bytes> result,
              BytesView owner = {});

  // Is the session another's? Then the update is never executed, whatever judge() says.
  bool taken(const site::UpdateKey& key, BytesView owner) const;

  // Null when the session is not known.
  const Session* find(const Bytes& client, std::uint64_t session) const;

  // If this update of an expired session was ever executed, then here or before: as exactly as this
  // server remembers.
  Sequence executed_by(const site::UpdateKey& key) const;
  // An id above those that this client has used.
  std::uint64_t next_session(const Bytes& client) const;

  std::size_t sessions() const;
  const Limits& limits() const { return limits_; }

  // From now on no page exceeds its limit (Feature::kBoundedTablePages).
  void bound_pages();
  // From now on each owner has its own room for results (Feature::kResultsOfProcesses).
  void separate_owners() { separates_owners_ = true; }
  // Leaves the table that a trusted node has, and counts all its pages as changed.
  void drop_results();
  PageChanges collect();
  // `sequence`: of this state.
  bool load(const std::map<PageKey, Bytes>& pages, Sequence sequence);

 private:
  struct Last {
    std::uint64_t timestamp = 0;
    Sequence sequence = 0;
  };
  struct Client {
    std::map<std::uint64_t, Session> sessions;
    std::uint64_t expired_up_to = 0;
    // Not in the pages: what this server has seen expire. Of others, no update was executed later.
    std::map<std::uint64_t, Last> expired;
    Sequence others_executed_by = 0;
    std::size_t result_bytes = 0;
    std::map<Bytes, std::size_t> bytes_by_owner;  // No entry is 0.

    void count(const Session& session);
    void drop_result(Session& session);
    std::size_t bytes_of(const std::optional<Bytes>& owner) const;
  };

  // Of all but `kept`.
  void expire_oldest(const Bytes& client, Client& state, std::uint64_t kept);
  // It forgets those of one owner, or of all, until they take at most so many bytes.
  void forget_results(const Bytes& name, const std::optional<Bytes>& owner, std::size_t most);
  void touch(const Bytes& client, std::uint64_t session);
  Bytes encode(PageKey key);
  bool decode(PageKey key, const Bytes& content, Sequence sequence);

  Limits limits_;
  bool bounds_pages_ = false;
  bool separates_owners_ = false;
  std::map<Bytes, Client> clients_;
  std::map<PageKey, std::set<std::pair<Bytes, std::uint64_t>>> pages_;  // sessions by page
  std::set<PageKey> dirty_;
  std::map<PageKey, PageKey> pieces_;  // in how many each page was last stored
};

}  // namespace steward::state
