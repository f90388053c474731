#include "sim/checks/naive_history.h"

#include <algorithm>
#include <ranges>
#include <string>

namespace steward::sim {
namespace {

std::uint64_t bytes_in_share(const NaiveHistory::Entry& entry) {
  std::uint64_t bytes = 32;
  for (const Bytes& word : entry.fields) bytes += word.size() + (word.size() < 128 ? 1 : 2);
  return bytes;
}

void redact_naively(const kv::Redaction::Part& part, const Bytes& mark, FlatReply& fields) {
  for (std::size_t i = 0; i < fields.size(); i += 2) {
    if ((fields[i] == "old" && part.of_old()) || (fields[i] == "new" && part.of_new())) {
      fields[i] += "-redacted";
      fields[i + 1] = mark;
    }
  }
}

}  // namespace

std::optional<Bytes> NaiveHistory::Entry::find(const Bytes& name) const {
  for (std::size_t i = 0; i < fields.size(); i += 2) {
    if (fields[i] == name) return fields[i + 1];
  }
  return std::nullopt;
}

Bytes NaiveHistory::text_of(Id id) {
  return std::to_string(id.first) + "-" + std::to_string(id.second);
}

// All prefixes of the workload have two letters.
const NaiveHistory::Prefix* NaiveHistory::prefix_of(const Bytes& key) const {
  const auto found = prefixes_.find(key.substr(0, 2));
  return found == prefixes_.end() ? nullptr : &found->second;
}

std::optional<NaiveHistory::Stored> NaiveHistory::live(const Bytes& key) const {
  if (!keys_.contains(key) || keys_.at(key).deadline.value_or(now_) < now_) return std::nullopt;
  return keys_.at(key);
}

NaiveHistory::Id NaiveHistory::revision(const Bytes& key) const {
  const Prefix& prefix = *prefix_of(key);
  if (keys_.contains(key) && !live(key)) return {};
  if (prefix.changes.contains(key)) return prefix.changes.at(key);
  return keys_.contains(key) ? prefix.start : Id();
}

void NaiveHistory::advance_time(TimeStep step) {
  if (std::exchange(now_, step.now) == step.now) return;
  const std::map<Bytes, Prefix> known = prefixes_;
  for (auto& [name, prefix] : prefixes_) {
    const UnixMs from = std::max(step.unsettled, prefix.start.first);
    auto late = prefix.entries |
                std::views::filter([from](const Entry& entry) { return entry.id.first >= from; });
    const auto is_jump = [](const Entry& entry) { return entry.find("event") == "time-jump"; };
    if (now_ <= from + 5000 || std::ranges::all_of(late, is_jump)) continue;
    for (Entry& entry : late) entry.latest = now_;
    add_entry(prefix, {"event", "time-jump", "from-ms", std::to_string(from)});
  }
  trim_after_write(known);
}

// --- commands

FlatReply NaiveHistory::read(const CommandWords& command) const {
  const Bytes& name = command[0];
  const Prefix* const prefix = prefix_of(command[1]);
  if (prefix == nullptr && name != "KEYS") return {"ERR"};
  if (name == "REVISION") return {text_of(revision(command[1]))};
  FlatReply reply;
  if (name != "HISTORY") {
    for (const auto& [key, stored] : keys_) {
      if (key.starts_with(command[1].substr(0, 2)) && live(key)) reply.push_back(key);
    }
    return reply;
  }
  auto left = std::stoul(command[3]);
  for (const Entry& entry : std::views::reverse(prefix->entries)) {
    if (left == 0 || entry.find("key") != command[1]) continue;
    --left;
    reply.push_back(text_of(entry.id));
    reply.append_range(entry.fields);
    if (entry.latest == entry.id.first) continue;
    reply.insert(reply.end(), {"latest-ms", std::to_string(entry.latest)});
  }
  return reply;
}

NaiveHistory::Effect NaiveHistory::effect_on_revision(const CommandWords& command) const {
  const Bytes& key = command[1];
  if (prefix_of(key) == nullptr) return {{"ERR"}};
  const bool holds =
      command.back() == "0-0" ? !live(key) : command.back() == text_of(revision(key));
  if (command[0] == "SET") return holds ? Effect{{"OK"}, {{key, Stored{command[2]}}}} : Effect();
  return holds && live(key) ? Effect{{"1"}, {{key, std::nullopt}}} : Effect{{"0"}};
}

NaiveHistory::Effect NaiveHistory::effect_of(const CommandWords& command, UnixMs time) const {
  const Bytes& name = command[0];
  const Bytes& key = command[1];
  const std::optional<Stored> old = live(key);
  if (name == "DELIFREV" || (name == "SET" && command.size() > 3)) {
    return effect_on_revision(command);
  }
  if (name == "SET") return {{"OK"}, {{key, Stored{command[2]}}}};
  if (name == "MSET") {
    Effect effect{{"OK"}};
    for (std::size_t i = 1; i < command.size(); i += 2) {
      effect.keys.emplace(command[i], Stored{command[i + 1]});
    }
    return effect;
  }
  if (name == "PSETEX") return {{"OK"}, {{key, Stored{command[3], time + std::stoul(command[2])}}}};
  if (name == "APPEND") {
    Stored longer = old.value_or(Stored());
    longer.value += command[2];
    return {{std::to_string(longer.value.size())}, {{key, longer}}};
  }
  if (name == "GETDEL") return old ? Effect{{old->value}, {{key, std::nullopt}}} : Effect();
  if (!old) return {{name == "RENAME" ? "ERR" : "0"}};
  if (name == "RENAME") return {{"OK"}, {{key, std::nullopt}, {command[2], old}}};
  const UnixMs deadline = time + std::stoul(command[2]);
  if (deadline == old->deadline) return {{"1"}};
  return {{"1"}, {{key, Stored{old->value, deadline}}}};
}

bool NaiveHistory::is_full(const Bytes& key, const Bytes& client) const {
  const Prefix* const prefix = prefix_of(key);
  if (prefix == nullptr) return false;
  std::uint64_t used = 0;
  for (const Entry& entry : prefix->entries) {
    if (entry.find("client") == client && entry.find("user")) used += bytes_in_share(entry);
  }
  return used >= prefix->quota;
}

FlatReply NaiveHistory::write(const CommandWords& command, const Sender& sender) {
  const Effect effect = effect_of(command, std::max(now_, sender.time));
  const bool is_of_deadline = command[0] == "PEXPIRE";
  for (const auto& [key, after] : effect.keys) {
    const bool removes = !after || (is_of_deadline && !keys_.at(key).deadline);
    if (!removes && is_full(key, sender.client)) return {"OOM"};
  }
  Bytes name = command[0];
  std::ranges::transform(name, name.begin(), [](char c) { return static_cast<char>(c | 0x20); });
  const std::map<Bytes, Prefix> before = prefixes_;
  for (const auto& [key, after] : effect.keys) {
    if (keys_.contains(key) && !live(key)) change(key, std::nullopt, {"event", "expiry"});
    const char* const event = is_of_deadline ? "deadline" : after ? "write" : "deletion";
    change(key, after,
           {"event", event, "client", sender.client, "user", "default", "command", name});
  }
  trim_after_write(before);
  return effect.reply;
}

void NaiveHistory::expire(const Bytes& key) {
  const std::map<Bytes, Prefix> before = prefixes_;
  change(key, std::nullopt, {"event", "expiry"});
  trim_after_write(before);
}

// --- entries

void NaiveHistory::change(const Bytes& key, const std::optional<Stored>& after, FlatReply fields) {
  const auto old = keys_.contains(key) ? std::optional(keys_.at(key)) : std::nullopt;
  keys_.erase(key);
  if (after) keys_.emplace(key, *after);
  if (prefix_of(key) == nullptr) return;
  Prefix& prefix = prefixes_.at(key.substr(0, 2));
  const bool has_values = fields[1] != "deadline" && prefix.keep_ms > 0;
  fields.insert(fields.end(), {"key", key});
  for (const auto& [side, stored] :
       {std::pair<Bytes, std::optional<Stored>>("old", old), {"new", after}}) {
    if (!stored) continue;
    fields.push_back(has_values ? side : side + "-length");
    fields.push_back(has_values ? stored->value : std::to_string(stored->value.size()));
    if (!stored->deadline) continue;
    fields.insert(fields.end(), {side + "-deadline", std::to_string(*stored->deadline)});
  }
  if (prefix.changes.contains(key)) {
    fields.insert(fields.end(), {"previous", text_of(prefix.changes.at(key))});
  }
  add_entry(prefix, std::move(fields));
  prefix.changes[key] = prefix.last;
}

void NaiveHistory::add_entry(Prefix& prefix, FlatReply fields) const {
  prefix.last = {now_, prefix.last.second + 1};
  prefix.entries.push_back({prefix.last, std::move(fields)});
}

bool NaiveHistory::is_due(const Prefix& prefix) const {
  return !prefix.entries.empty() && prefix.entries.front().latest + prefix.keep_ms <= now_;
}

// An entry cannot leave before agreed time has passed the time from which it is kept.
UnixMs NaiveHistory::end_batch(UnixMs true_time) {
  UnixMs early = 0;
  for (auto& [name, prefix] : prefixes_) {
    for (Entry& entry : prefix.entries) {
      if (!entry.true_time) entry.true_time = true_time;
      const UnixMs made = std::min(*entry.true_time, now_);
      if (made > entry.latest + early && entry.find("event") != "time-jump") {
        early = made - entry.latest;
      }
    }
  }
  return early;
}

// A missing key loses its revision with the entry of its removal.
void NaiveHistory::drop_oldest(Prefix& prefix) const {
  std::erase_if(prefix.changes, [&](const auto& last) {
    return last.second == prefix.entries.front().id && !keys_.contains(last.first);
  });
  prefix.entries.pop_front();
}

void NaiveHistory::trim_after_write(const std::map<Bytes, Prefix>& before) {
  for (auto& [name, prefix] : prefixes_) {
    const std::uint64_t known = before.contains(name) ? before.at(name).last.second : 0;
    for (auto left = 2 * (prefix.last.second - known); left > 0 && is_due(prefix); --left) {
      drop_oldest(prefix);
    }
  }
}

bool NaiveHistory::trim_to(const Bytes& prefix, std::size_t left) {
  Prefix& kept = prefixes_.at(prefix);
  while (kept.entries.size() > left && is_due(kept)) drop_oldest(kept);
  return kept.entries.size() == left;
}

void NaiveHistory::follow(const kv::HistoryOrder& order, const kv::KeptPrefix& kept,
                          const Bytes& client) {
  if (order.has_remove()) return void(prefixes_.erase(order.name()));
  if (order.has_add() && prefixes_.contains(order.name())) return;
  Prefix& prefix = prefixes_[kept.prefix()];
  if (order.has_redact()) {
    const auto& parts = order.redact().parts();
    add_entry(prefix, {"event", "redaction", "client", client, "redacted-key", order.name(),
                       "revisions", std::to_string(parts.size())});
    for (Entry& entry : prefix.entries) {
      const auto part = std::ranges::find(parts, text_of(entry.id), &kv::Redaction::Part::revision);
      if (part != parts.end()) redact_naively(*part, text_of(prefix.last), entry.fields);
    }
    return;
  }
  const kv::Retention& retention = order.has_add() ? order.add() : order.set();
  prefix.keep_ms = retention.keep_ms();
  prefix.quota = retention.quota();
  if (order.has_add()) prefix.last.second = kept.base_number() - 1;
  add_entry(prefix, {"event", order.has_add() ? "start" : "settings", "client", client, "keep-ms",
                     std::to_string(prefix.keep_ms), "quota", std::to_string(prefix.quota)});
  if (order.has_add()) prefix.start = prefix.last;
}

}  // namespace steward::sim
