#include "cli/history/corrections.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "cli/actions/action_steps.h"
#include "cli/history/history_text.h"
#include "common/wall_clock.h"
#include "process/options.h"
#include "process/output.h"
#include "service/request/history_limits.h"
#include "service/request/shown_key.h"

namespace steward::cli {
namespace {

using kv::entry_field::kNew;
using kv::entry_field::kOld;

// --- revert

// `current` is the key's revision.
Result<KeyChange> change_to_revert(StoreClient& store, const Reversal& reversal,
                                   kv::StreamId current) {
  const bool is_named = !reversal.revision.empty();
  auto change = find_change(store, reversal.key, is_named ? reversal.revision : current.text());
  if (!change && !is_named && change.error().code == ErrorCode::kBadInput) {
    return bad_input("the history does not hold the last change of " + kv::shown_key(reversal.key) +
                     ": see `steward history show`");
  }
  if (!change || change->revision == current || reversal.despite_later_changes) return change;
  return bad_input(fmt::format(
      "{} has changed again since {}: see `steward history show`, and add --force to undo the "
      "later changes too",
      kv::shown_key(reversal.key), change->revision.text()));
}

// Returns nullopt if the key was missing.
Result<std::optional<Bytes>> value_before(StoreClient& store, const KeyChange& change,
                                          const Bytes& key, kv::StreamId current) {
  const kv::HistoryEntry& entry = change.entry;
  if (const auto value = entry.find(kOld.value)) return std::optional<Bytes>(*value);
  if (entry.find(kOld.type)) {
    return bad_input(
        "the key was a collection, whose old members the history does not have: see `steward "
        "history show`, and undo the change with commands such as SADD or PERSIST");
  }
  if (entry.find(kOld.redacted)) {
    return bad_input("the old value was redacted: revert an earlier change with --force");
  }
  if (!entry.find(kOld.length)) return std::optional<Bytes>();
  if (entry.find(kv::entry_field::kEvent) != kv::entry_event::kDeadline) {
    return bad_input("the history does not have the old value, which was longer than 64 KiB");
  }
  if (change.revision != current) {
    return bad_input("that change was only of the deadline: revert the next change of the value");
  }
  const auto present = store.query({"GET", key});
  if (!present) return present.error();
  return std::optional(present->bulk());
}

Result<std::vector<Bytes>> command_that_reverts(StoreClient& store, const Reversal& reversal,
                                                const KeyChange& change, kv::StreamId current) {
  const auto value = value_before(store, change, reversal.key, current);
  if (!value) return value.error();
  if (!*value) return std::vector<Bytes>{"DELIFREV", reversal.key, current.text()};
  std::vector<Bytes> command{"SET", reversal.key, **value, "IFREV", current.text()};
  const auto deadline = process::whole_number(Bytes(change.entry.find(kOld.deadline).value_or("")));
  if (!deadline || reversal.persists) return command;
  if (*deadline <= wall_clock()) {
    return bad_input("the old value has expired at " + describe_time(*deadline) +
                     ": --persist brings it back without a deadline");
  }
  command.insert(command.end(), {"PXAT", std::to_string(*deadline)});
  return command;
}

// --- redact

bool has_arguments(const kv::HistoryEntry& entry) {
  return entry.find(Bytes(kv::entry_field::kArgument) + "1").has_value();
}

// The value of a change is the one that it wrote, or else the one that it removed. It fails rather
// than leave a secret that the operator believes gone.
Result<Bytes> value_to_redact(const kv::HistoryEntry& entry) {
  const auto event = entry.find(kv::entry_field::kEvent);
  const kv::entry_field::Side& side = event == kv::entry_event::kWrite ? kNew : kOld;
  if (const auto value = entry.find(side.value)) return Bytes(*value);
  if (entry.find(side.type)) {
    return bad_input(
        "a member of a collection can be among the arguments of any change: use --all");
  }
  return bad_input("that change holds no value: name one that does, or use --all");
}

// Without a value, it takes all values and arguments.
kv::Redaction::Part part_to_redact(const KeyChange& change, const std::optional<Bytes>& value) {
  const auto takes = [&](BytesView field) {
    const auto held = change.entry.find(field);
    return held && (!value || held == value);
  };
  kv::Redaction::Part part;
  part.set_revision(change.revision.text());
  part.set_of_old(takes(kOld.value));
  part.set_of_new(takes(kNew.value) || (!value && has_arguments(change.entry)));
  return part;
}

// Returns the value that the revision stands for. The key's next change would record it again if
// the key still had it.
Result<Bytes> find_former_value(StoreClient& store, const Bytes& key, const std::string& revision) {
  const auto change = find_change(store, key, revision);
  if (!change) return change.error();
  auto value = value_to_redact(change->entry);
  if (!value) return value;
  const auto present = store.query({"MGET", key});
  if (!present) return present.error();
  const auto is_same = [&](const kv::Value& one) { return one.has_bulk() && one.bulk() == *value; };
  if (std::ranges::none_of(present->array().values(), is_same)) return value;
  return bad_input(kv::shown_key(key) + " still has this value: overwrite or delete it first");
}

// A key that has expired stays stored for a moment, and its removal then records its value again.
Result<bool> ask_whether_key_exists(StoreClient& store, const Bytes& key) {
  const auto exists = store.query({"EXISTS", key});
  if (!exists) return exists.error();
  if (exists->integer() > 0) return true;
  bool is_stored = false;
  const Status read = read_changes(store, key, kv::StreamId::highest(), [&](const KeyChange& last) {
    is_stored = last.entry.find(kNew.deadline).has_value();
    return false;
  });
  if (!read) return read.error();
  if (!is_stored) return false;
  return Error{ErrorCode::kUnavailable,
               "nothing was done, because the servers have not yet recorded that " +
                   kv::shown_key(key) + " has expired: try again in a moment"};
}

// Returns the number of entries.
Result<int> redact_entries(StoreClient& store, const Bytes& key,
                           const std::optional<Bytes>& value) {
  kv::HistoryOrder order;
  order.set_name(key);
  auto& parts = *order.mutable_redact()->mutable_parts();
  int redacted = 0;
  Status sent;
  const auto send = [&] {
    if (const auto report = order_history(store, order); !report) sent = report.error();
    redacted += parts.size();
    parts.Clear();
  };
  const Status read = read_changes(store, key, kv::StreamId::highest(), [&](const KeyChange& one) {
    if (auto part = part_to_redact(one, value); part.of_old() || part.of_new()) {
      parts.Add(std::move(part));
    }
    if (parts.size() < kv::kMaxRedactedAtOnce) return true;
    send();
    if (sent) process::remark("redacted so far: {} entries\n", redacted);
    if (!sent)
      sent = with_sequel(sent.error(),
                         "It covers only some entries, so repeat this command afterwards");
    return sent.ok();
  });
  if (read && !parts.empty()) send();
  if (!read || !sent) return (read ? sent : read).error();
  return redacted;
}

}  // namespace

Result<std::string> revert_change(StoreClient& store, const Reversal& reversal) {
  const auto current = ask_revision(store, reversal.key);
  if (!current) return current.error();
  const auto change = change_to_revert(store, reversal, *current);
  if (!change) return change.error();
  const auto command = command_that_reverts(store, reversal, *change, *current);
  if (!command) return command.error();
  const auto reply = store.order(*command);
  if (!reply) {
    return with_sequel(
        reply.error(),
        "All operators and auditors can see the value in it, and the log will keep it");
  }
  const std::string key = kv::shown_key(reversal.key);
  if (reply->has_simple() || reply->integer() == 1) {
    return fmt::format("{} is again as it was before {}.\n", key, change->revision.text());
  }
  const auto later = ask_revision(store, reversal.key);
  if (!later) return later.error();
  if (*later == *current) return fmt::format("{} is already missing.\n", key);
  return Error{ErrorCode::kUnavailable, "nothing was done, because " + key +
                                            " has just changed again: look at it once more"};
}

Result<std::string> redact_value(StoreClient& store, const Bytes& key,
                                 const std::string& revision) {
  if (const auto current = ask_revision(store, key); !current) return current.error();
  std::optional<Bytes> value;
  if (!revision.empty()) {
    const auto former = find_former_value(store, key, revision);
    if (!former) return former.error();
    value = *former;
  }
  const auto exists = ask_whether_key_exists(store, key);
  if (!exists) return exists.error();
  if (*exists && !value) {
    process::remark(
        "warning: the key keeps what it holds now, and its next change can record that again\n");
  }
  const auto redacted = redact_entries(store, key, value);
  if (!redacted) return redacted.error();
  if (*redacted == 0) {
    return std::string("The history of the key holds no value and no argument.\n");
  }
  return fmt::format(
      "{} {} of {} {} redacted. Snapshots, the Accountability Graph, the log of actions and the "
      "servers' disks may "
      "still hold copies, so replace a secret that was exposed.\n",
      *redacted, *redacted == 1 ? "entry" : "entries", kv::shown_key(key),
      *redacted == 1 ? "is" : "are");
}

}  // namespace steward::cli
