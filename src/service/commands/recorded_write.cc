#include "service/commands/recorded_write.h"

#include <cstdint>
#include <optional>

#include "common/probe.h"
#include "service/commands/savepoint.h"
#include "service/history/change_recorder.h"
#include "service/request/history_limits.h"
#include "service/request/request_limits.h"

namespace steward::kv {
namespace {

template <class Visit>
void for_each_recorded_key(const Keyspace& map, const CheckedCommand& checked, Visit visit) {
  checked.for_each_key([&](const Bytes& key, const Use& use) {
    if (use.effect != Effect::kReads && map.history_of(key) != nullptr) visit(key);
  });
}

// A short request can replace many long values, so their price is known before any is copied.
bool is_too_much_to_record(const Keyspace& map, const Call& call) {
  std::uint64_t work = 0;
  for_each_recorded_key(map, call.checked, [&](const Bytes& key) {
    const auto length = map.stored_length(key);
    if (!length && call.checked.form().of_first_key.effect == Effect::kDeletes) return;
    work += ChangeRecorder::kPricePerKey;
    if (length && *length <= kMaxKeptValueBytes && map.history_of(key)->keep_ms() > 0) {
      work += ChangeRecorder::kPricePerKeptByte * *length;
    }
  });
  return work > (call.is_in_script ? call.collection_budget
                                   : kMaxCollectionWork * call.setting.work_factor);
}

}  // namespace

bool needs_recording(const Keyspace& map, const CheckedCommand& checked) {
  if (!map.keeps_history() || !checked.writes() || !checked.spec().uses_values()) return false;
  bool has_such_key = false;
  for_each_recorded_key(map, checked, [&](const Bytes& /*key*/) { has_such_key = true; });
  return has_such_key;
}

// Only its effect shows whether a command removes something. So one with a full share is run too,
// and is undone if it has done anything else.
void run_recorded(WriteHandler handler, Keyspace& map, const Call& call, Value& reply) {
  if (is_too_much_to_record(map, call)) return call.meet(Limit::kTooMuchToRecord, reply);
  ChangeRecorder recorder(map, call.setting.writer, &call.checked);
  std::optional<Savepoint> before;
  for_each_recorded_key(map, call.checked, [&](const Bytes& key) {
    if (!before && recorder.is_share_full(key, call.memory_reserve)) before.emplace(map, call);
  });
  handler(map, call, reply);
  if (before && recorder.adds_to_full_share(call.memory_reserve)) {
    probe<"write refused for a full share of the history">();
    before->roll_back();
    call.meet(Limit::kFullShareOfHistory, reply);
  } else {
    if (before && before->has_changes()) probe<"removal passes a full share of the history">();
    recorder.commit();
  }
  call.work += recorder.work();
}

}  // namespace steward::kv
