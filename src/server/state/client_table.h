// Exactly-once execution (PROTOCOLS 2.1): what the last update of each session was, and what it
// answered. Replicated state: every decision is a function of the ordered history.
//
// Timestamps of a session are consecutive from 1. A client keeps at most
// limits::kMaxSessionsPerClient sessions; more expires the one used longest ago, and sessions with
// ids up to the highest expired one cannot be opened again, so an old update cannot come back to
// life. An awaited result is kept until its process acknowledges it or its time is over
// (docs/protocols/clients.md#awaited-results). Other large results are forgotten beyond
// limits::kMaxClientResultBytes, and below rules 3 whole sessions are.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "common/bytes.h"
#include "common/ids.h"
#include "common/time.h"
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
    std::size_t awaited_bytes = limits::kMaxAwaitedResultBytes;
  };

  ClientTable() = default;
  explicit ClientTable(const Limits& limits) : limits_(limits) {}

  struct Session {
    std::uint64_t timestamp = 0;  // of the last executed update
    Sequence sequence = 0;        // where it was executed
    Bytes result;
    Bytes owner;  // wire::owner_of; empty: not used since rules 3
    bool result_gone = false;
    UnixMs awaited_until = 0;  // It is 0 unless the result is awaited.
  };
  enum class Verdict { kExecute, kDuplicate, kGap, kExpired };

  // May this update be executed now? kExecute only for the next timestamp of a session.
  Verdict judge(const site::UpdateKey& key) const;

  // Records the outcome of an update that judge() allowed; opens the session if it is new.
  // `owner`: from rules 3 on, and only then. Without a result, the session says that it is gone.
  // With `awaited_until`, a large result is awaited if the client has room for that.
  void record(const site::UpdateKey& key, Sequence sequence, std::optional<Bytes> result,
              BytesView owner = {}, UnixMs awaited_until = 0);

  // The sender of this update needs neither its session's last result, nor any of its own up to
  // the sequence number `last`.
  void acknowledge(const site::UpdateKey& key, BytesView owner, Sequence last);
  // Returns whether that process may add an awaited result. If there is little room, it first
  // forgets those whose time is over.
  bool make_room(const Bytes& client, BytesView owner, UnixMs now);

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
  struct Awaited {
    std::set<std::pair<Sequence, std::uint64_t>> sessions;  // The oldest come first.
    std::size_t bytes = 0;
  };
  struct Client {
    std::map<std::uint64_t, Session> sessions;
    std::uint64_t expired_up_to = 0;
    // Not in the pages: what this server has seen expire. Of others, no update was executed later.
    std::map<std::uint64_t, Last> expired;
    Sequence others_executed_by = 0;
    std::size_t result_bytes = 0;  // These leave out the awaited results.
    std::size_t awaited_bytes = 0;
    std::map<Bytes, Awaited, std::less<>> awaited;  // Each of these owners has some.

    void count_result(std::uint64_t id);
    void drop_result(std::uint64_t id);
  };

  // Of all but `kept`.
  void expire_oldest(const Bytes& client, Client& state, std::uint64_t kept);
  void forget_results(const Bytes& name, Client& client);
  void forget_result(const Bytes& name, Client& client, std::uint64_t id);
  void touch(const Bytes& client, std::uint64_t session);
  Bytes encode(PageKey key);
  bool decode(PageKey key, const Bytes& content, Sequence sequence);

  Limits limits_;
  bool bounds_pages_ = false;
  std::map<Bytes, Client> clients_;
  std::map<PageKey, std::set<std::pair<Bytes, std::uint64_t>>> pages_;  // sessions by page
  std::set<PageKey> dirty_;
  std::map<PageKey, PageKey> pieces_;  // in how many each page was last stored
};

}  // namespace steward::state
