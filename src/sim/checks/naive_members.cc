#include "sim/checks/naive_members.h"

#include <algorithm>
#include <ranges>

#include "service/request/key_hash.h"
#include "wire/sessions.h"

namespace steward::sim {
namespace {

using CheckedStep = CollectionCheck::Step;

std::uint64_t naive_group_of(BytesView member) {
  return kv::hash_of({}, wire::brief_of(member)) % 256;
}

auto entries_under(const auto& multimap, const Bytes& key) {
  return std::views::values(
      std::ranges::subrange(multimap.lower_bound(key), multimap.upper_bound(key)));
}

std::set<Bytes> keys_in_step(const CheckedStep& step) {
  const Bytes& name = step.command[0];
  const bool has_target = name == "RENAME" || name == "COPY" || name.ends_with("MOVE");
  return {step.command[1], step.command[has_target ? 2 : 1]};
}

enum class Extent { kMembers, kReadsWhole, kWritesWhole };

Extent extent_of(const NaiveMembers::Steps& steps, const Bytes& key, bool is_written) {
  std::set<char> types;
  bool reads_whole = false;
  bool writes_whole = false;
  bool has_removed = false;
  for (const CheckedStep& step : steps) {
    const Bytes& name = step.command[0];
    writes_whole |= step.is_script;
    if (!keys_in_step(step).contains(key)) continue;
    if (members_named_by(step.command).empty()) {
      (may_write(name) ? writes_whole : reads_whole) = true;
      continue;
    }
    types.insert({type_needed_by(name), step.type_before.value_or(type_needed_by(name))});
    const bool removes = name == "HDEL" || name.ends_with("REM");
    writes_whole |= (removes && step.had_deadline) || (is_written && !step.exists_after);
    writes_whole |= has_removed && !removes && may_write(name);
    has_removed |= removes;
  }
  if (writes_whole || types.size() != 1) return Extent::kWritesWhole;
  return reads_whole ? Extent::kReadsWhole : Extent::kMembers;
}

}  // namespace

void NaiveMembers::add_keys(const Steps& steps, std::set<Bytes>& reads, std::set<Bytes>& writes) {
  for (const CheckedStep& step : steps) {
    if (step.is_script) continue;
    if (step.command[0] != "DEL") reads.merge(keys_in_step(step));
    if (!step.has_written) continue;
    writes.merge(step.command[0] == "COPY" ? std::set{step.command[2]} : keys_in_step(step));
  }
}

NaiveMembers::Updates NaiveMembers::read_by(const Steps& steps, const std::set<Bytes>& reads,
                                            const std::set<Bytes>& writes) const {
  Updates found;
  for (const Bytes& key : reads) {
    if (extent_of(steps, key, writes.contains(key)) != Extent::kMembers)
      add_all_writers(key, found);
  }
  for (const CheckedStep& step : steps) {
    const bool overwrites = may_write(step.command[0]);
    if (step.is_script || (overwrites && writes.empty())) continue;
    add_named_writers(step.command, overwrites, found);
  }
  return found;
}

// A request with a script depends on these writers of members instead.
NaiveMembers::Updates NaiveMembers::told_of(const Steps& steps, const KeyWriters& of_keys) const {
  const bool has_script = std::ranges::any_of(steps, &CheckedStep::is_script);
  Updates found;
  for (const CheckedStep& step : steps) {
    if (may_write(step.command[0]) && !has_script) add_named_writers(step.command, false, found);
    if (step.command[0] != "DEL") continue;
    const Bytes& key = step.command[1];
    add_all_writers(key, found);
    if (of_keys.contains(key)) found.insert(of_keys.at(key));
  }
  return found;
}

bool NaiveMembers::note(const Steps& steps, const Bytes& key, std::uint64_t update) {
  if (extent_of(steps, key, true) == Extent::kWritesWhole) return forget(key), true;
  for (const CheckedStep& step : steps) {
    if (!step.has_written || step.command[1] != key) continue;
    for (const Bytes& member : members_named_by(step.command))
      writes_.emplace(key, std::pair(member, update));
  }
  return false;
}

void NaiveMembers::add_all_writers(const Bytes& key, Updates& found) const {
  std::map<std::uint64_t, std::uint64_t> last;
  for (const auto& [member, update] : entries_under(writes_, key))
    last[naive_group_of(member)] = update;
  for (const auto& [group, update] : last) found.insert(update);
}

void NaiveMembers::add_named_writers(const CommandWords& command, bool overwrites,
                                     Updates& found) const {
  for (const Bytes& named : members_named_by(command)) {
    std::set<Bytes> group;
    std::uint64_t last = 0;
    for (const auto& [member, update] : entries_under(writes_, command[1])) {
      if (naive_group_of(member) != naive_group_of(named)) continue;
      group.insert(member);
      last = update;
    }
    if (group.size() > 1 || (!group.empty() && group.contains(named) != overwrites))
      found.insert(last);
  }
}

}  // namespace steward::sim
