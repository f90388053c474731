#include "service/commands/call.h"

#include <array>

#include "service/commands/collection_call.h"
#include "service/messages/publisher.h"
#include "service/request/reply.h"

namespace steward::kv {

void Call::meet(Limit limit, Value& reply) const {
  constexpr std::array kErrors = {kOutOfMemory,   kPageFull,        kStillMoving,
                                  kValueTooLarge, kPatternTooLarge, kReplyTooLarge,
                                  kSearchTooLong, kTooManyMembers};
  set_error(reply, kErrors.at(static_cast<std::size_t>(limit)));
  limit_met = limit;
}

void run_read(const Keyspace& map, const Call& call, Value& reply) {
  const CommandSpec& spec = call.checked.spec();
  STEWARD_CHECK(call.checked.is_valid() && !spec.writes());
  if (spec.is_on_collections()) {
    CollectionCall::read(std::get<CollectionHandler>(spec.handler), map, call, reply);
  } else {
    std::get<ReadHandler>(spec.handler)(map, call, reply);
  }
}

void run_write(Keyspace& map, const Call& call, Value& reply) {
  const CommandSpec& spec = call.checked.spec();
  STEWARD_CHECK(call.checked.writes());
  if (call.setting.publisher != nullptr) call.setting.publisher->begin_command(spec.event);
  if (spec.is_on_collections()) {
    CollectionCall::write(std::get<CollectionHandler>(spec.handler), map, call, reply);
  } else {
    std::get<WriteHandler>(spec.handler)(map, call, reply);
  }
}

}  // namespace steward::kv
