#include "service/audit/execution_trace.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

namespace steward::audit {

ExecutionTrace::ExecutionTrace(const State& state, Touched footprint, const Account& account,
                               std::size_t most_of_members)
    : state_(state),
      account_(account),
      most_of_members_(most_of_members),
      touched_(std::move(footprint)) {
  if (most_of_members == 0) return;
  const kv::Keyspace& keys = state.service->keys();
  if (touched_.runs_scripts) {
    before_ = [&keys, values = keys.save().values](const RecordId& record) {
      return values.tag(keys.place_of(record.key)) & kv::Keyspace::kTagMask;
    };
  } else {
    read_ = state.writers.writers(touched_.reads, touched_.members, account, keys, most_of_members);
  }
}

std::vector<Node> ExecutionTrace::writers_told_of() const {
  std::vector<Node> found = state_.writers_of(touched_.tells_of, account_);
  if (touched_.members.empty()) return found;
  MemberUses overwritten;
  std::vector<RecordId> records;
  for (const RecordId& record : touched_.writes) {
    const auto use = touched_.members.find(record.key);
    if (use == touched_.members.end() || overwritten.contains(record.key)) continue;
    overwritten[record.key].reads = use->second.writes;
    records.push_back(record);
  }
  state_.writers.add_member_writers(records, overwritten, account_, found, most_of_members_);
  return found;
}

// An error, too, may tell of what was read.
void ExecutionTrace::keep_writes_of(BytesView accepted) {
  Touched done = state_.service->footprint(kv::ParsedRequest(accepted), account_.rules());
  touched_.writes = std::move(done.writes);
  touched_.deletes = std::move(done.deletes);
  touched_.writes_all = done.writes_all;
  for (auto& [key, use] : touched_.members) use.writes = std::move(done.members[key].writes);
}

void ExecutionTrace::finish() {
  if (!touched_.may_delete_any) return;
  if (touched_.runs_scripts) add_scripts();
  std::set<RecordId> gone;
  for (const RecordId& record : touched_.writes) {
    if (!state_.service->keys().length(record.key)) gone.insert(record);
  }
  touched_.deletes.assign(gone.begin(), gone.end());
  if (!touched_.members.empty()) use_whole(touched_.deletes);
}

// Whether a removal empties a collection depends on all its members.
void ExecutionTrace::use_whole(const std::vector<RecordId>& records) {
  std::vector<RecordId> emptied;
  for (const RecordId& record : records) {
    if (touched_.members.erase(record.key) > 0) emptied.push_back(record);
  }
  if (most_of_members_ == 0) return;
  state_.writers.add_member_writers(emptied, {}, account_, read_, most_of_members_);
}

void ExecutionTrace::add_scripts() {
  Touched scripts = state_.service->touched_by_scripts();
  std::ranges::move(scripts.reads, std::back_inserter(touched_.reads));
  std::ranges::move(scripts.writes, std::back_inserter(touched_.writes));
  touched_.reads_all |= scripts.reads_all;
  touched_.writes_all |= scripts.writes_all;
  if (before_)
    read_ = state_.writers.writers(touched_.reads, {}, account_, before_, most_of_members_);
}

}  // namespace steward::audit
