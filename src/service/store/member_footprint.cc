#include "service/store/member_footprint.h"

#include <map>
#include <set>

#include "service/data/keyspace.h"
#include "service/request/watch.h"
#include "wire/sessions.h"

namespace steward::kv {
namespace {

// An option of ZADD may be taken for a member, which only adds a dependency.
void add_named_members(const CheckedCommand& checked, audit::MemberUse& use) {
  const Command& command = checked.command();
  const Members members = checked.spec().keys.members;
  const int first = members == Members::kAfterScores ? 3 + command.args_size() % 2 : 2;
  const int end = members == Members::kOne ? 3 : command.args_size();
  const bool reads = !is_blind(checked.form().on_members);
  for (int i = first; i < end; i += members == Members::kAll ? 1 : 2) {
    const Bytes name = wire::brief_of(command.args(i));
    if (reads) use.reads.insert(name);
    if (checked.writes()) use.writes.insert(name);
  }
}

void widen_use(audit::MemberUses& uses, BytesView key, bool writes) {
  const auto use = uses.find(key);
  if (use == uses.end()) return;
  use->second.reads_whole = true;
  use->second.writes_whole |= writes;
}

void add_whole_uses(const CheckedRequest& checked, audit::MemberUses& uses) {
  for (const CheckedCommand& command : checked.commands) {
    if (!command.is_valid()) continue;
    const CommandSpec& spec = command.spec();
    const bool writes = spec.writes();
    if (spec.runs_script() || (writes && spec.is_on(Target::kAllKeys))) return uses.clear();
    if (!spec.uses_values() || spec.names_members()) continue;
    command.for_each_key(
        [&](const Bytes& key, const Use& /*use*/) { widen_use(uses, key, writes); });
  }
  for (const Bytes& entry : checked.request.watches())
    widen_use(uses, Watch::decode(entry).key, false);
}

}  // namespace

audit::MemberUses member_uses(const Keyspace& map, const CheckedRequest& checked) {
  audit::MemberUses uses;
  std::map<BytesView, KeyType> types;
  std::set<BytesView> shrunk;

  for (const CheckedCommand& command : checked.commands) {
    if (!command.is_valid()) continue;
    const CommandSpec& spec = command.spec();
    if (!spec.names_members()) continue;
    const Bytes& key = command.command().args(1);
    add_named_members(command, uses[key]);
    // All members together decide whether a key keeps its type, its deadline and its tag.
    const auto stored = map.type(key);
    const KeyType type = types.try_emplace(key, stored.value_or(spec.type)).first->second;
    const bool removes = command.form().on_members == Effect::kDeletes;
    if (removes) shrunk.insert(key);
    const bool may_lose_deadline = removes && stored && map.deadline(key);
    const bool may_recreate = !removes && spec.writes() && shrunk.contains(key);
    if (type != spec.type || may_lose_deadline || may_recreate) widen_use(uses, key, true);
  }
  add_whole_uses(checked, uses);
  return uses;
}

}  // namespace steward::kv
