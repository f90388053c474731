#include "service/commands/call.h"

#include <algorithm>
#include <array>

#include "service/commands/collection_call.h"
#include "service/commands/recorded_write.h"
#include "service/messages/publisher.h"
#include "service/request/reply.h"

namespace steward::kv {
namespace {

void run_handler_of_write(Keyspace& map, const Call& call, Value& reply) {
  const CommandSpec& spec = call.checked.spec();
  if (spec.is_on_collections()) {
    CollectionCall::write(std::get<CollectionHandler>(spec.handler), map, call, reply);
  } else {
    std::get<WriteHandler>(spec.handler)(map, call, reply);
  }
}

}  // namespace

void Call::meet(Limit limit, Value& reply) const {
  constexpr std::array kErrors = {kOutOfMemory,   kPageFull,        kStillMoving,
                                  kValueTooLarge, kPatternTooLarge, kReplyTooLarge,
                                  kSearchTooLong, kTooManyMembers,  kFullShareOfHistory,
                                  kHistoryIsKept, kTooMuchToRecord};
  set_error(reply, kErrors.at(static_cast<std::size_t>(limit)));
  limit_met = limit;
}

UnixMs own_time_of(const Keyspace& map, const Request& request, Rules rules) {
  if (!heeds_own_time(request, rules) || !map.has_deadlines()) return 0;
  // Agreed time makes no key overdue. In a busy store it always stands at some key's deadline.
  const UnixMs own = std::min<UnixMs>(request.client_time_ms(), kLatestTime);
  const auto expiry = map.deadlines().next_expiry(map.time());  // one after the next deadline
  return expiry && *expiry <= own + 1 ? own : 0;
}

UnixMs read_at_own_time(const Keyspace& map, const Call& call, Value& reply) {
  const CommandSpec& spec = call.checked.spec();
  STEWARD_CHECK(call.checked.is_valid() && !spec.writes());
  const Keyspace::OwnTimeScope scope(map, call.setting.own_time);
  if (spec.is_on_collections()) {
    CollectionCall::read(std::get<CollectionHandler>(spec.handler), map, call, reply);
  } else {
    std::get<ReadHandler>(spec.handler)(map, call, reply);
  }
  return scope.latest_hidden();
}

// A blind write has the same effect and reply whether the key has expired or not.
UnixMs awaited_by_write(const Keyspace& map, const Call& call) {
  const Setting& setting = call.setting;
  if (setting.own_time == 0 || call.checked.form().of_first_key.effect == Effect::kOverwrites)
    return 0;
  const Keyspace::OwnTimeScope scope(map, setting.own_time);
  call.checked.for_each_key(
      [&map](const Bytes& key, const Use& /*use*/) { (void)map.has_expired(key); });
  return scope.latest_hidden();
}

void run_write(Keyspace& map, const Call& call, Value& reply) {
  const CommandSpec& spec = call.checked.spec();
  STEWARD_CHECK(call.checked.writes());
  if (call.setting.publisher != nullptr) call.setting.publisher->begin_command(spec.event);
  if (needs_recording(map, call.checked)) {
    run_recorded(run_handler_of_write, map, call, reply);
  } else {
    run_handler_of_write(map, call, reply);
  }
}

}  // namespace steward::kv
