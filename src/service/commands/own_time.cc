#include "service/commands/own_time.h"

#include <algorithm>

namespace steward::kv {

UnixMs own_time_of(const Keyspace& map, const Request& request, Rules rules) {
  if (!heeds_own_time(request, rules) || !map.has_deadlines()) return 0;
  // Agreed time makes no key overdue. In a busy store it always stands at some key's deadline.
  const UnixMs own = std::min<UnixMs>(request.client_time_ms(), kLatestTime);
  const auto expiry = map.deadlines().next_expiry(map.time());  // one after the next deadline
  return expiry && *expiry <= own + 1 ? own : 0;
}

UnixMs read_at_own_time(const Keyspace& map, const Call& call, Value& reply) {
  const Keyspace::OwnTimeScope scope(map, call.setting.own_time);
  run_read(map, call, reply);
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

}  // namespace steward::kv
