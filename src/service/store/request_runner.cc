#include "service/store/request_runner.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "service/access/refusals.h"
#include "service/commands/recorded_write.h"
#include "service/commands/request_trace.h"
#include "service/request/reply.h"
#include "service/request/watch.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

constexpr std::uint64_t kAnyWork = std::numeric_limits<std::uint64_t>::max();
// An ordered KEYS of a client that cannot continue with SCAN: about a million keys.
constexpr std::uint64_t kMaxUnreservedWork = 1 << 30;
// A pipeline that is out of work goes on in another request if it has come one part in so many of
// its way. Otherwise sending the rest again and again would cost more than the searches.
constexpr int kMostPipelineParts = 32;

// Kept free for each command of a transaction still to come, so that it can be told an error.
constexpr std::size_t kReservePerCommand = 64;
// No write replies with more than one value or a short list. A script or a command on collections
// changes nothing if its reply does not fit.
constexpr std::size_t kMaxWriteReply = limits::kMaxValueBytes + 1024;
constexpr std::size_t kShortReplyBytes = 128;
// A search stops when its reply is too large, so the whole size is a guess.
constexpr std::size_t kSearchGrowth = 8;
constexpr std::size_t kFramingBytes = 8;  // tag and length of a value within a response

// An upper bound of the room that the reply would take now, unless the command searches or runs a
// script.
std::size_t room_for(const Keyspace& map, const CheckedCommand& checked) {
  std::size_t bytes = kShortReplyBytes;
  if (!checked.is_valid()) return bytes;
  const ReplySize reply = checked.form().reply;
  bytes += reply.bytes_per_argument * static_cast<std::size_t>(checked.command().args_size());
  if (reply.kind != ReplySize::Kind::kValueOfEachKey) return bytes;
  checked.for_each_key([&](const Bytes& key, const Use& /*use*/) {
    bytes += map.length(key).value_or(0) + 2 * kFramingBytes;
  });
  return bytes;
}

// Gateways of all releases add this command to a request that needs one only for its other fields.
bool is_filler(const Request& request, const Command& command) {
  return (request.wants_memory() || !request.watches().empty()) && command.args_size() == 2 &&
         command.args(0) == "exists" && command.args(1).empty();
}

struct Budget {
  std::uint64_t request = kAnyWork;  // no search begins beyond this
  std::uint64_t search = kAnyWork;   // of one KEYS
  bool batch_is_spent = false;
  Access access = Access::kReadWrite;
  std::uint64_t spent = 0;  // by the client's key in this batch
};

// `Map` is a const Keyspace for queries.
template <class Map>
class Runner {
 public:
  Runner(Map& map, const CheckedRequest& checked, const Setting& setting, Budget budget,
         Response& response)
      : map_(map),
        request_(checked.request),
        commands_(checked.commands),
        response_(response),
        setting_(setting),
        budget_(budget),
        is_whole_(request_.atomic() && setting.rules.has(Feature::kReservedResults)),
        reserves_(request_.reserved_bytes() > 0 && setting.rules.has(Feature::kReservedResults) &&
                  !setting.is_replay) {}

  // False means that a limit has struck inside a transaction, which the caller has to undo.
  bool run() {
    if (has_conflict()) {
      probe<"transaction meets a changed key">();
      response_.set_conflict(true);
      return true;
    }
    for (const CheckedCommand& command : commands_) {
      if (!request_.atomic() && room_ < kReservePerCommand) return true;
      const std::uint64_t changes = map_.changes();
      const Outcome outcome = try_command(command);
      if (setting_.trace != nullptr)
        setting_.trace->has_changed.push_back(map_.changes() != changes);
      if (outcome != Outcome::kDone && !goes_on_after(outcome)) return !is_whole_;
      room_ -= response_.values().rbegin()->ByteSizeLong() + kFramingBytes;
    }
    return true;
  }

  Cost cost() const {
    return {work_ + (setting_.trace != nullptr ? setting_.trace->erasing_work : 0), has_searched_};
  }

 private:
  // Unless a command is done, it has changed nothing.
  enum class Outcome {
    kDone,
    kNoRoom,
    kBeyondReservation,
    kNoWork,
    kSearchTooLong,
    kNoRoomInStore,
    kForbidden,  // only within a transaction
    kAwaitsTime
  };

  // An overdue key is a conflict at once. Waiting would end in its expiry or in a write to it.
  bool has_conflict() const {
    const Keyspace::OwnTimeScope scope(map_, setting_.own_time);
    const auto has_changed = [this](BytesView entry) {
      const Watch watch = Watch::decode(entry);
      if (watch.version == 0 || watch.key.size() > limits::kMaxKeyBytes) return true;
      // Versions can be guessed, and would tell whether a forbidden key exists.
      const auto refusal = setting_.permit.check_key(watch.key, {});
      if (refusal) setting_.refusals->add(*refusal);
      return refusal || !map_.has_version(watch.key, watch.version);
    };
    return setting_.rules.has(Feature::kConditionalWrites) && !setting_.is_replay &&
           std::ranges::any_of(request_.watches(), has_changed);
  }

  // The room for the reply that was added last: in the largest result, and in the reservation.
  std::size_t room_in_result() const {
    const auto left = static_cast<std::size_t>(request_.commands_size() - response_.values_size());
    return room_ - (request_.atomic() ? left * kReservePerCommand : 0) - kFramingBytes;
  }
  std::size_t used() const { return limits::kMaxServiceResultBytes - room_ + kFramingBytes; }
  std::size_t room_in_reservation() const {
    if (!reserves_) return room_;
    return request_.reserved_bytes() - std::min<std::size_t>(used(), request_.reserved_bytes());
  }

  bool work_is_spent() const { return work_ >= budget_.request || budget_.batch_is_spent; }

  // Random choices depend on it. The history omits some commands, but no SPOP that took a member.
  std::uint64_t ordinal_of(const CheckedCommand& command) const {
    const auto begun = static_cast<std::size_t>(response_.values_size());
    const std::uint64_t ordinal = command.writes() ? random_pops_ : begun;
    if (!setting_.rules.has(Feature::kVariedRandomChoices)) return ordinal;
    const bool is_script = command.is_valid() && command.spec().runs_script();
    return request_.random_seed() + (is_script ? original_position(begun - 1) : ordinal);
  }

  std::uint64_t original_position(std::size_t position) const {
    const auto earlier = setting_.earlier_positions;
    return position < earlier.size() ? earlier[position] : position;
  }

  std::uint64_t most_collection_work() const { return kMaxCollectionWork * setting_.work_factor; }

  // Once it is 0, only those commands succeed whose work is in proportion to their arguments.
  std::uint64_t collection_budget() const {
    const std::uint64_t most = request_.atomic() ? most_collection_work() : budget_.request;
    return work_ >= most || budget_.batch_is_spent ? 0 : most_collection_work();
  }

  std::uint64_t memory_reserve() const {
    const bool returns =
        request_.returns_elements() && setting_.rules.has(Feature::kReturnedElements);
    return returns ? kReserveForReturns : 0;
  }

  // Returns false if the command draws on a budget that is spent.
  bool admit(const CheckedCommand& command) {
    const bool is_recorded = needs_recording(map_, command);
    is_metered_ = is_recorded || (command.is_valid() && command.spec().is_metered());
    if (!command.is_valid()) return true;
    // The attempts that fail for a spent budget are bounded too.
    if (command.spec().is_on_collections() || (is_recorded && !command.spec().is_metered()))
      return budget_.spent + work_ < 2 * most_collection_work();
    if (command.spec().runs_script() && setting_.trace != nullptr &&
        setting_.trace->source_bytes > kMaxKeptSourceBytes) {
      return false;
    }
    const bool is_search = command.spec().searches();
    if ((is_search || is_metered_) && work_is_spent()) return false;
    has_searched_ |= is_search;
    return true;
  }

  Outcome try_command(const CheckedCommand& command) {
    Value& reply = *response_.add_values();
    if (!admit(command)) return Outcome::kNoWork;
    const std::size_t in_result = room_in_result();
    const std::size_t in_reservation = room_in_reservation();
    const Outcome too_large =
        in_reservation < in_result ? Outcome::kBeyondReservation : Outcome::kNoRoom;
    const Call call{.checked = command,
                    .reply_budget = std::min(in_result, in_reservation),
                    .work = work_,
                    .search_budget = budget_.search,
                    .setting = setting_,
                    .ordinal = ordinal_of(command),
                    .collection_budget = collection_budget(),
                    .memory_reserve = memory_reserve()};
    if (!command.is_valid()) {
      set_error(reply, command.error());
    } else if (const auto refusal = check_permit(command)) {
      if (refuse(*refusal, command.command(), reply) && is_whole_) return Outcome::kForbidden;
    } else if (const auto end = try_permitted(call, too_large, reply)) {
      return *end;
    }
    return reply.ByteSizeLong() <= call.reply_budget ? Outcome::kDone : too_large;
  }

  // Returns nullopt if the outcome depends on whether the reply fits.
  std::optional<Outcome> try_permitted(const Call& call, Outcome too_large, Value& reply) {
    const CommandSpec& spec = call.checked.spec();
    Outcome end = Outcome::kDone;
    if (!spec.writes()) {
      end = try_read(call, reply);
      if (end == Outcome::kDone && call.limit_met == Limit::kReplyTooLarge) return too_large;
    } else if constexpr (std::is_const_v<Map>) {
      set_error(reply, "ERR this query contains a command that writes");
    } else if (budget_.access == Access::kReadOnly) {
      set_error(reply, "NOPERM this client's key is read-only");
    } else if (spec.runs_script()) {
      end = try_script(call, reply);
    } else {
      end = try_write(call, reply);
      if (!spec.is_on_collections()) return end;
    }
    return end == Outcome::kDone ? std::nullopt : std::optional(end);
  }

  // The history holds only commands that have passed, and has EVAL in place of EVALSHA.
  std::optional<Refusal> check_permit(const CheckedCommand& command) const {
    return setting_.is_replay ? std::nullopt : setting_.permit.check(command);
  }

  // Returns false if the command has a harmless reply instead.
  bool refuse(const Refusal& refusal, const Command& command, Value& reply) {
    if (is_filler(request_, command)) return set_integer(reply, 0), false;
    set_error(reply, setting_.refusals->add(refusal));
    return true;
  }

  Outcome try_read(const Call& call, Value& reply) {
    awaited_ = read_at_own_time(map_, call, reply);
    if (awaited_ != 0 && waits_for_overdue_key()) return Outcome::kAwaitsTime;
    if (call.limit_met == Limit::kSearchTooLong) return Outcome::kSearchTooLong;
    return call.limit_met == Limit::kTooManyMembers ? after_too_many_members(call) : Outcome::kDone;
  }

  Outcome after_too_many_members(const Call& call) const {
    if (call.collection_budget == 0) return Outcome::kNoWork;
    return is_whole_ ? Outcome::kNoRoomInStore : Outcome::kDone;
  }

  // A read waits only in a transaction that writes.
  bool waits_for_overdue_key() {
    probe<"read misses an overdue key">();
    if (!reads_wait_) {
      reads_wait_ = !std::is_const_v<Map> && budget_.access == Access::kReadWrite && is_whole_ &&
                    !setting_.is_replay && std::ranges::any_of(commands_, &CheckedCommand::writes);
    }
    return *reads_wait_;
  }

  Outcome try_script(const Call& call, Value& reply) {
    run_write(map_, call, reply);
    const bool met_limit = std::exchange(setting_.trace->script_met_limit, false);
    awaited_ = std::exchange(setting_.trace->script_awaits, 0);
    if (awaited_ != 0) return Outcome::kAwaitsTime;
    return met_limit && is_whole_ ? Outcome::kNoRoomInStore : Outcome::kDone;
  }

  Outcome try_write(const Call& call, Value& reply) {
    awaited_ = awaited_by_write(map_, call);
    if (awaited_ != 0 && !setting_.is_replay) return Outcome::kAwaitsTime;
    // The accountability history is executed under the oldest rules, which know only this test.
    if (room_in_result() < kMaxWriteReply) return Outcome::kNoRoom;
    if (call.reply_budget < kMaxWriteReply && call.reply_budget < room_for(map_, call.checked)) {
      return Outcome::kBeyondReservation;
    }
    const std::uint64_t changes = map_.changes();
    run_write(map_, call, reply);
    if (call.checked.spec().work == Work::kRandomPop && map_.changes() != changes) ++random_pops_;
    if (call.limit_met == Limit::kTooManyMembers) return after_too_many_members(call);
    // Whether a transaction fits into maxmemory is judged at its end.
    const bool has_failed = call.limit_met && call.limit_met != Limit::kOutOfMemory;
    return is_whole_ && has_failed ? Outcome::kNoRoomInStore : Outcome::kDone;
  }

  // The last command was not done. It either gets an error, or the request ends before it.
  bool goes_on_after(Outcome outcome) {
    if (outcome == Outcome::kNoRoomInStore || outcome == Outcome::kForbidden) return false;
    if (const Stop reason = stop_for(outcome); reason != STOP_NONE) {
      stop(reason);
      return false;
    }
    Value& reply = *response_.mutable_values()->rbegin();
    set_error(reply, outcome == Outcome::kNoWork          ? kTooMuchWork
                     : outcome == Outcome::kSearchTooLong ? kSearchTooLong
                                                          : kReplyTooLarge);
    if (is_whole_) return false;
    if (outcome == Outcome::kNoWork && pauses_for_work()) return end_before_last();
    const bool fits = outcome != Outcome::kNoRoom && reply.ByteSizeLong() <= room_in_result();
    if (fits && reply.ByteSizeLong() > room_in_reservation()) {
      stop(STOP_NEEDS_ROOM);
      return false;
    }
    if (fits) return true;
    if (!request_.atomic() && response_.values_size() > 1) return end_before_last();
    set_error(reply, kReplyTooLarge);
    return true;
  }

  Stop stop_for(Outcome outcome) const {
    if (outcome == Outcome::kBeyondReservation) return STOP_NEEDS_ROOM;
    if (outcome == Outcome::kAwaitsTime) return STOP_AWAITS_TIME;
    if (!reserves_) return STOP_NONE;
    if (outcome == Outcome::kNoWork && budget_.batch_is_spent) return STOP_BUDGET_SPENT;
    return outcome == Outcome::kSearchTooLong && !request_.atomic() ? STOP_NEEDS_SCAN : STOP_NONE;
  }

  void stop(Stop reason) {
    const int stopped = response_.values_size() - 1;
    response_.set_stop(reason);
    if (reason == STOP_AWAITS_TIME) {
      probe<"request awaits agreed time">();
      response_.set_awaited_ms(awaited_);
    }
    if (reason == STOP_NEEDS_ROOM) {
      probe<"result outgrows its reservation">();
      std::size_t needed = request_.atomic() ? used() : kFramingBytes;
      needed += kSearchGrowth * response_.values(stopped).ByteSizeLong();
      const int end = request_.atomic() ? request_.commands_size() : stopped + 1;
      for (int i = stopped; i < end && needed < limits::kMaxResultBytes; ++i) {
        needed += room_for(map_, commands_[static_cast<std::size_t>(i)]);
      }
      response_.set_needed_bytes(
          static_cast<std::uint32_t>(std::min(needed, limits::kMaxResultBytes)));
    }
    response_.mutable_values()->RemoveLast();
  }

  bool pauses_for_work() {
    const int done = response_.values_size() - 1;
    if (is_metered_ && !request_.atomic() && done > 0) return true;
    return !request_.atomic() && std::exchange(may_pause_, false) &&
           done * kMostPipelineParts >= request_.commands_size();
  }

  bool end_before_last() {
    response_.mutable_values()->RemoveLast();
    return false;
  }

  Map& map_;
  const Request& request_;
  const std::vector<CheckedCommand>& commands_;
  Response& response_;
  const Setting& setting_;
  const Budget budget_;
  const bool is_whole_;  // a transaction that no limit may split
  const bool reserves_;
  std::size_t room_ = limits::kMaxServiceResultBytes;
  std::uint64_t work_ = 0;
  std::uint64_t random_pops_ = 0;
  bool may_pause_ = true;
  bool is_metered_ = false;  // the last command
  bool has_searched_ = false;
  UnixMs awaited_ = 0;              // the deadline of an overdue key that the last command has met
  std::optional<bool> reads_wait_;  // It is found out when a read first meets such a key.
};

Budget budget_of(const Request& request, const Setting& setting) {
  if (!setting.rules.has(Feature::kReservedResults)) return {kMaxRequestWork};
  // A pipeline can go on in another request, so the factor leaves its budgets alone.
  const std::uint64_t large = kMaxBatchWork * (request.atomic() ? setting.work_factor : 1);
  return {request.atomic() ? large : kMaxRequestWork,
          request.reserved_bytes() > 0 ? large : kAnyWork};
}

// The response of a transaction of which nothing was done. Its last value says why, unless it has a
// stop.
void discard(Response& response) {
  response.set_discarded(true);
  if (response.stop() != STOP_NONE) return response.clear_values();
  response.mutable_values()->DeleteSubrange(0, response.values_size() - 1);
}

}  // namespace

Cost run_update(Keyspace& map, const CheckedRequest& checked, const Setting& setting,
                std::uint64_t spent, Response& response, Access access) {
  STEWARD_CHECK(checked.rules.is(setting.rules));
  const Request& request = checked.request;
  const Rules rules = setting.rules;
  const bool has_budgets = rules.has(Feature::kWorkBudget);
  Budget budget = has_budgets ? budget_of(request, setting) : Budget();
  budget.access = access;
  budget.spent = spent;
  const bool undoes = rules.has(Feature::kReservedResults);
  if (undoes) {
    budget.search = std::min(budget.search, kMaxUnreservedWork);
    budget.batch_is_spent = spent >= kMaxBatchWork;
  }
  Runner runner(map, checked, setting, budget, response);
  const bool is_transaction = request.atomic() && has_budgets && (undoes || map.memory().limit > 0);
  if (is_transaction) map.begin_transaction();
  const bool is_done = runner.run();
  if (!is_transaction || map.end_transaction(is_done)) return runner.cost();
  setting.trace->forget_writes();
  if (is_done) {
    response.set_discarded(true);
    for (Value& reply : *response.mutable_values()) set_error(reply, kOutOfMemory);
  } else {
    probe<"transaction undone by a limit">();
    discard(response);
  }
  return runner.cost();
}

Cost run_query(const Keyspace& map, const CheckedRequest& checked, const Setting& setting,
               Response& response) {
  Runner runner(map, checked, setting, budget_of(checked.request, setting), response);
  if (!runner.run()) discard(response);
  return runner.cost();
}

}  // namespace steward::kv
