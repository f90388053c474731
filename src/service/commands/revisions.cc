#include "service/commands/revisions.h"

#include "common/probe.h"
#include "service/commands/storing.h"
#include "service/history/history_edit.h"

namespace steward::kv {

// A key that has expired has changed, although its entry is made only when it is removed.
std::optional<StreamId> revision_of(const Keyspace& map, BytesView key) {
  const KeptPrefix* const kept = map.history_of(key);
  if (kept == nullptr) return std::nullopt;
  if (map.has_expired(key)) return StreamId();
  Draft draft(map.history().nodes(), kUnboundedWork);
  return PrefixHistory(draft, *kept).revision(key, map.length(key).has_value());
}

bool has_revision(const Keyspace& map, const Call& call, BytesView revision, Value& reply) {
  const auto wanted = StreamId::parse(revision);
  if (!wanted) return set_error(reply, "ERR invalid revision: REVISION returns a key's own"), false;
  // The graph keeps only commands that have passed, and executes them without any history.
  if (call.setting.is_replay) return true;
  const auto present = revision_of(map, key_of(call));
  if (!present) return set_error(reply, kNoHistory), false;
  const bool holds = *wanted == StreamId() ? !map.length(key_of(call)) : wanted == present;
  if (!holds) probe<"write meets another revision">();
  return holds;
}

}  // namespace steward::kv
