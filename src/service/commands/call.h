// What a handler is given, how it is run, and how it reports that it has met a limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "common/time.h"
#include "service/access/permit.h"
#include "service/history/history_entry.h"
#include "service/request/checked_command.h"
#include "service/request/reply.h"

namespace steward::kv {

class Broker;
class Publisher;
class ScriptStore;
class Refusals;
struct RequestTrace;

// What all commands of one request share. A query has neither scripts nor a trace.
struct Setting {
  Rules rules;
  UnixMs client_time = 0;  // 0 if the client has sent none
  ScriptStore* scripts = nullptr;
  RequestTrace* trace = nullptr;
  bool is_replay = false;  // The provenance log executes the request again.
  UnixMs own_time = 0;     // from own_time_of()
  UnixMs sender_time = 0;  // TIME returns at least this.
  Permit permit = {};
  Refusals* refusals = nullptr;  // It is there whenever the permit can refuse.
  const Broker* broker = nullptr;
  Publisher* publisher = nullptr;                         // only in an update that is not a replay
  std::span<const std::uint64_t> earlier_receivers = {};  // A replay's PUBLISH returns these.
  std::span<const std::uint32_t> earlier_positions = {};  // A replay's commands once had these.
  std::uint32_t work_factor = 1;
  Writer writer = {};  // It is known if the store keeps a history.
};

// One command to run and the bytes its reply may have. A handler whose reply could grow without
// bound stops soon after the budget is passed, or says kReplyTooLarge before it copies anything.
struct Call {
  // Makes the error of this limit the reply.
  void meet(Limit limit, Value& reply) const;

  const CheckedCommand& checked;
  const Command& command = checked.command();
  std::size_t reply_budget;
  std::uint64_t& work;          // of the request so far; searches and metered commands add theirs
  std::uint64_t search_budget;  // KEYS says kSearchTooLong rather than cost more
  const Setting& setting;
  std::uint64_t ordinal = 0;            // It varies the random choices within a request.
  std::uint64_t collection_budget = 0;  // Beyond it, a command says kTooManyMembers.
  bool is_in_script = false;
  std::uint64_t memory_reserve = 0;  // A collection may grow so many bytes beyond maxmemory.
  mutable std::optional<Limit> limit_met = {};  // It is the outcome, beside the reply.
};

// A key is overdue if the request's own time has reached its deadline, but agreed time has not
// passed it (docs/protocols/time-and-scripts.md#the-senders-time).
inline bool heeds_own_time(const Request& request, Rules rules) {
  return request.heeds_own_time() && rules.has(Feature::kOwnTime);
}

// Returns 0 if the request does not heed its own time or no key is overdue, so that its commands
// then pay nothing. No command makes a key overdue, so the answer holds for the whole request.
UnixMs own_time_of(const Keyspace& map, const Request& request, Rules rules);

// Both return the latest deadline among the overdue keys that the command meets, or 0. The first
// runs a read for which those keys are missing. The second does not run its write.
UnixMs read_at_own_time(const Keyspace& map, const Call& call, Value& reply);
UnixMs awaited_by_write(const Keyspace& map, const Call& call);

// Runs the handler of a command that writes. A call serves only once, also for a read.
void run_write(Keyspace& map, const Call& call, Value& reply);

}  // namespace steward::kv
