// These commands read the history of one key, or act on its revision.

#include <cstdint>
#include <utility>

#include "service/commands/command_groups.h"
#include "service/commands/revisions.h"
#include "service/commands/storing.h"
#include "service/commands/stream_call.h"
#include "service/history/prefix_history.h"

namespace steward::kv {
namespace {

void run_history(CollectionCall& call, Value& reply) {
  StreamId before = StreamId::highest();
  std::uint64_t most = UINT64_MAX;
  for (int i = 2; i < call.words() && call.goes_on(); i += 2) {
    if (call.choice(i, "before", "count")) {
      most = call.count(i + 1, 1);
    } else {
      before = exact_id(call, i + 1);
    }
  }
  const KeptPrefix* const kept = call.history_of(1);
  if (!call.goes_on()) return;
  Values& out = *reply.mutable_array();
  const auto add = [&](StreamId id, const HistoryEntry& entry) {
    set_entry(call, *out.add_values(), id, entry.encoded());
    return std::cmp_less(out.values_size(), most) && call.goes_on();
  };
  PrefixHistory(call.draft_of_history(), *kept).walk_changes(call.text(1), before, add);
}

void run_revision(const Keyspace& map, const Call& call, Value& reply) {
  const auto revision = revision_of(map, key_of(call));
  revision ? reply.set_bulk(revision->text()) : set_error(reply, kNoHistory);
}

void run_delifrev(Keyspace& map, const Call& call, Value& reply) {
  const bool holds = has_revision(map, call, call.command.args(2), reply);
  if (!reply.has_error()) set_integer(reply, holds && map.erase(key_of(call)) ? 1 : 0);
}

template <Past kPast>
void refine_past(const Command& /*command*/, Rules /*rules*/, Form& form) {
  form.past = kPast;
}

}  // namespace

namespace row {

// clang-format off
constexpr CommandSpec kHistoryCommands[] = {
  {"delifrev", 3, run_delifrev, Feature::kKeyHistory, kOnKeys, {kWrite, kNoScript, kFast},
   one_key(kDeletesOnCondition), kShortReply, Work::kPlain, kNoEvent,
   {"7.0.0", "O(log N)", "Deletes a key if it has this revision"},
   {.refine = refine_past<Past::kRevisionToDelete>}},
  {"history", -2, run_history, Feature::kKeyHistory, kOnKeys, {kReadOnly, kNoScript},
   one_key(kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"7.0.0", "O(M log N) for M entries", "Returns the changes of a key, the newest first"},
   {.refine = refine_past<Past::kEntries>}},
  {"revision", 2, run_revision, Feature::kKeyHistory, kOnKeys, {kReadOnly, kNoScript, kFast},
   one_key(kReads), kShortReply, Work::kPlain, kNoEvent,
   {"7.0.0", "O(log N)", "Returns the revision of a key that has a history"},
   {.refine = refine_past<Past::kRevision>}},
};
// clang-format on

}  // namespace row

CommandGroup history_commands() { return row::kHistoryCommands; }

}  // namespace steward::kv
