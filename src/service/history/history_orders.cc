#include "service/history/history_orders.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "service/history/history_edit.h"
#include "service/history/history_upkeep.h"
#include "service/request/history_limits.h"
#include "service/request/shown_key.h"

namespace steward::kv {
namespace {

constexpr std::size_t kReportedShares = 8;

// Errors are replies, which hold no line break.
Bytes prefix_in_error(BytesView prefix) {
  Bytes text = quoted_key(prefix);
  std::ranges::replace_if(
      text, [](char byte) { return byte == '\r' || byte == '\n'; }, ' ');
  return text;
}

Error no_such_history(BytesView name) {
  return bad_input("no history is kept for " + prefix_in_error(name) +
                   ": `steward history list` shows the prefixes");
}

Status apply_retention(const Retention& retention, KeptPrefix& kept) {
  if (retention.keep_ms() > kMaxKeepMs) return bad_input("entries are kept for at most 100 years");
  if (retention.has_quota() && retention.quota() == 0) return bad_input("a quota cannot be 0");
  if (retention.has_keep_ms()) kept.set_keep_ms(retention.keep_ms());
  if (retention.has_quota()) kept.set_quota(retention.quota());
  kept.set_trim_at_ms(0);
  return {};
}

HistoryEntry entry_of_settings(BytesView event, const KeptPrefix& kept, const Writer& writer) {
  HistoryEntry entry(event, writer);
  entry.add("keep-ms", std::to_string(kept.keep_ms()));
  entry.add("quota", std::to_string(kept.quota()));
  return entry;
}

Bytes settings_in_words(const KeptPrefix& kept) {
  return "keep the history of " + quoted_key(kept.prefix()) + " for " +
         std::to_string(kept.keep_ms() / 1000) + " s, with a quota of " +
         std::to_string(kept.quota()) + " bytes";
}

Status check_new_prefix(const Keyspace& map, BytesView prefix) {
  static_assert(kMaxKeptPrefixBytes == 256 && kMaxKeptPrefixes == 64);
  if (prefix.size() > kMaxKeptPrefixBytes) return bad_input("a prefix has at most 256 bytes");
  for (const KeptPrefix& kept : map.history().table().prefixes()) {
    if (!prefix.starts_with(kept.prefix()) && !kept.prefix().starts_with(prefix)) continue;
    const char* const remedy = kept.prefix() == prefix
                                   ? ": `steward history set` changes its settings"
                                   : ", and prefixes cannot overlap: `steward history remove` "
                                     "erases that one";
    return bad_input("the history of " + prefix_in_error(kept.prefix()) + " is already kept" +
                     remedy);
  }
  if (map.history().table().prefixes_size() == kMaxKeptPrefixes) {
    return bad_input("at most 64 prefixes have a history: use a shorter one that covers several");
  }
  if (map.unmoved_bytes() == 0) return {};
  return bad_input("the servers are still moving old data to disk: try again later");
}

Result<Bytes> add_prefix(Keyspace& map, const HistoryOrder& order, const Writer& writer) {
  KeptPrefix kept;
  kept.set_prefix(order.name());
  kept.set_keep_ms(kDefaultKeepMs);
  kept.set_quota(kDefaultHistoryQuota);
  if (Status valid = apply_retention(order.add(), kept); !valid) return valid.error();
  // A script that sets a cluster up may run twice.
  const KeptPrefix* const known = map.history().find(order.name());
  if (known != nullptr && known->keep_ms() == kept.keep_ms() && known->quota() == kept.quota()) {
    return Bytes();
  }
  if (Status is_new = check_new_prefix(map, order.name()); !is_new) return is_new.error();
  HistoryPage table = map.history().table();
  HistoryEdit edit(map);
  kept.set_root(edit.add_tree());
  PrefixHistory& history = edit.open(kept);
  history.skip_numbers(table.used_numbers());
  const StreamId base =
      history.add_mark(entry_of_settings(entry_event::kStart, kept, writer), map.time());
  kept.set_base_ms(base.ms);
  kept.set_settled_ms(base.ms);
  kept.set_base_number(base.sequence);
  kept.set_scans_from(0);
  edit.commit();
  *table.add_prefixes() = kept;
  std::ranges::sort(*table.mutable_prefixes(), {}, &KeptPrefix::prefix);
  map.history().set_table(std::move(table));
  keep_up_history(map);  // A small store has its index at once.
  return settings_in_words(kept);
}

Result<Bytes> set_retention(Keyspace& map, const HistoryOrder& order, const Writer& writer) {
  HistoryPage table = map.history().table();
  const auto kept = std::ranges::find(*table.mutable_prefixes(), order.name(), &KeptPrefix::prefix);
  if (kept == table.mutable_prefixes()->end()) return no_such_history(order.name());
  if (Status valid = apply_retention(order.set(), *kept); !valid) return valid.error();
  HistoryEdit edit(map);
  edit.open(*kept).add_mark(entry_of_settings(entry_event::kSettings, *kept, writer), map.time());
  edit.commit();
  Bytes words = settings_in_words(*kept);
  map.history().set_table(std::move(table));
  return words;
}

// The numbers of its entries are never used again, so no old revision can match a later one.
Result<Bytes> remove_prefix(Keyspace& map, BytesView prefix) {
  HistoryPage table = map.history().table();
  const auto kept = std::ranges::find(table.prefixes(), prefix, &KeptPrefix::prefix);
  if (kept == table.prefixes().end()) return no_such_history(prefix);
  probe<"history of a prefix removed">();
  const std::uint64_t last = HistoryEdit(map).open(*kept).counters().last.sequence;
  table.set_used_numbers(std::max(table.used_numbers(), last));
  const RecordNumber root = kept->root();
  map.history().nodes().discard({&root, 1});
  table.mutable_prefixes()->erase(kept);
  map.history().set_table(std::move(table));
  map.wake_watchers(prefix);
  return "remove the history of " + quoted_key(prefix);
}

HistoryEntry without_values(const HistoryEntry& entry, const Redaction::Part& part, StreamId mark) {
  using entry_field::kNew;
  using entry_field::kOld;
  HistoryEntry rest;
  for (const auto& [name, value] : entry.fields()) {
    const bool is_new = name == kNew.value || name.starts_with(entry_field::kArgument);
    if (!(is_new ? part.of_new() : name == kOld.value && part.of_old())) {
      rest.add(name, value);
    } else if (const BytesView note = is_new ? kNew.redacted : kOld.redacted; !rest.find(note)) {
      rest.add(note, mark.text());
    }
  }
  return rest;
}

Result<Bytes> redact_values(Keyspace& map, const HistoryOrder& order, const Writer& writer) {
  const Bytes& key = order.name();
  const auto& parts = order.redact().parts();
  const KeptPrefix* const kept = map.history_of(key);
  if (kept == nullptr) return no_such_history(key);
  if (parts.empty() || parts.size() > kMaxRedactedAtOnce) {
    return bad_input("a redaction names between 1 and 64 revisions");
  }
  HistoryEdit edit(map);
  PrefixHistory& history = edit.open(*kept);
  HistoryEntry redaction(entry_event::kRedaction, writer);
  redaction.add("redacted-key", key);
  redaction.add("revisions", std::to_string(parts.size()));
  const StreamId mark = history.add_mark(redaction, map.time());
  for (const Redaction::Part& part : parts) {
    const StreamId id = StreamId::parse(part.revision()).value_or(StreamId());
    const auto entry = history.find(id);
    if (!entry || entry->find(entry_field::kKey) != key) {
      return bad_input("the history of " + prefix_in_error(key) + " has no revision " + id.text());
    }
    history.replace(id, without_values(*entry, part, mark));
  }
  probe<"value redacted">();
  edit.commit();
  return "redact " + std::to_string(parts.size()) + " revisions of " + quoted_key(key);
}

}  // namespace

Result<Bytes> follow_history_order(Keyspace& map, const HistoryOrder& order, BytesView client) {
  const Writer writer{.client = client, .is_operator = true};
  switch (order.command_case()) {
    case HistoryOrder::kAdd:
      return add_prefix(map, order, writer);
    case HistoryOrder::kSet:
      return set_retention(map, order, writer);
    case HistoryOrder::kRemove:
      return remove_prefix(map, order.name());
    case HistoryOrder::kRedact:
      return redact_values(map, order, writer);
    case HistoryOrder::COMMAND_NOT_SET:
      break;
  }
  return Bytes();
}

HistoryReport report_history(const Keyspace& map) {
  HistoryReport report;
  for (const KeptPrefix& kept : map.history().table().prefixes()) {
    Draft draft(map.history().nodes(), kUnboundedWork);
    const PrefixHistory history(draft, kept);
    PrefixReport& out = *report.add_prefixes();
    *out.mutable_kept() = kept;
    out.set_keys(history.count_names(""));
    out.set_entries(history.counters().length);
    std::vector<HistoryShare> shares = history.shares();
    std::ranges::stable_sort(shares, std::greater(), &HistoryShare::bytes);
    for (const HistoryShare& share : shares) {
      out.set_bytes(out.bytes() + share.bytes());
      if (std::cmp_less(out.shares_size(), kReportedShares)) *out.add_shares() = share;
    }
  }
  return report;
}

}  // namespace steward::kv
