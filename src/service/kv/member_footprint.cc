#include "service/kv/member_footprint.h"

#include <map>
#include <set>

#include "service/collections/scores.h"
#include "service/kv/command_table.h"
#include "service/kv/keyspace.h"
#include "service/kv/watch.h"
#include "wire/sessions.h"

namespace steward::kv {
namespace {

bool removes_members(const CommandSpec& spec) { return has_word("hdel srem zrem", spec.name); }

// An option of ZADD may be taken for a member, which only adds a dependency.
void add_named_members(const CommandSpec& spec, const Command& command, audit::MemberUse& use) {
  const int first = spec.members == Members::kAfterScores ? 3 + command.args_size() % 2 : 2;
  const int end = spec.members == Members::kOne ? 3 : command.args_size();
  const bool reads = !overwrites_members(spec, command);
  for (int i = first; i < end; i += spec.members == Members::kAll ? 1 : 2) {
    const Bytes name = wire::brief_of(command.args(i));
    if (reads) use.reads.insert(name);
    if (spec.write != nullptr) use.writes.insert(name);
  }
}

void widen_use(audit::MemberUses& uses, BytesView key, bool writes) {
  const auto use = uses.find(key);
  if (use == uses.end()) return;
  use->second.reads_whole = true;
  use->second.writes_whole |= writes;
}

void add_whole_uses(const Request& request, audit::MemberUses& uses) {
  for (const Command& command : request.commands()) {
    if (check_call(command, Rules::newest())) continue;
    const CommandSpec& spec = *find_command(command.args(0));
    if (spec.has_no_data || spec.members != Members::kUnnamed) continue;
    const bool writes = spec.write != nullptr;
    if (writes && !spec.has_keys()) return uses.clear();  // a script, or FLUSHALL
    for_each_key(spec, command, [&](const Bytes& key) { widen_use(uses, key, writes); });
  }
  for (const Bytes& entry : request.watches()) widen_use(uses, Watch::decode(entry).key, false);
}

}  // namespace

bool overwrites_members(const CommandSpec& spec, const Command& command) {
  if (spec.name == "zadd") return parse_score(command.args(2)).has_value();
  return has_word("hset hmset sadd", spec.name) || removes_members(spec);
}

audit::MemberUses member_uses(const Keyspace& map, const Request& request) {
  audit::MemberUses uses;
  std::map<BytesView, KeyType> types;
  std::set<BytesView> shrunk;

  for (const Command& command : request.commands()) {
    if (check_call(command, Rules::newest())) continue;
    const CommandSpec& spec = *find_command(command.args(0));
    if (spec.members == Members::kUnnamed) continue;
    const Bytes& key = command.args(1);
    add_named_members(spec, command, uses[key]);
    // All members together decide whether a key keeps its type, its deadline and its tag.
    const auto stored = map.type(key);
    const KeyType type = types.try_emplace(key, stored.value_or(spec.type)).first->second;
    const bool removes = removes_members(spec);
    if (removes) shrunk.insert(key);
    const bool may_lose_deadline = removes && stored && map.deadline(key);
    const bool may_recreate = !removes && spec.write != nullptr && shrunk.contains(key);
    if (type != spec.type || may_lose_deadline || may_recreate) widen_use(uses, key, true);
  }
  add_whole_uses(request, uses);
  return uses;
}

}  // namespace steward::kv
