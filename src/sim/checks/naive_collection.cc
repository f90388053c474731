#include "sim/checks/naive_collection.h"

#include <algorithm>
#include <string>
#include <tuple>

#include "common/check.h"

namespace steward::sim {
namespace {

using NaiveEntry = NaiveCollection::Entry;
using NaiveEntries = std::vector<NaiveEntry>;

FlatReply as_reply(auto number) { return {std::to_string(number)}; }

FlatReply as_reply(NaiveEntries::const_iterator first, NaiveEntries::const_iterator end) {
  FlatReply reply;
  for (; first != end; ++first) {
    reply.push_back(first->first);
    if (!first->second.empty()) reply.push_back(first->second);
  }
  return reply;
}

NaiveEntries::iterator entry_of(NaiveEntries& entries, const Bytes& member) {
  return std::ranges::find(entries, member, &NaiveEntry::first);
}

FlatReply add_members(NaiveEntries& entries, const CommandWords& command) {
  const std::size_t before = entries.size();
  const char type = command[0][0];
  for (std::size_t i = 2; i < command.size(); i += type == 'S' ? 1 : 2) {
    NaiveEntry entry{command[i], type == 'S' ? "" : command[i + 1]};
    if (type == 'Z') std::swap(entry.first, entry.second);
    const auto found = entry_of(entries, entry.first);
    (found == entries.end() ? entries.emplace_back() : *found) = entry;
  }
  std::ranges::sort(entries, {}, [type](const NaiveEntry& one) {
    return std::tuple(type == 'Z' ? std::stol(one.second) : 0, BytesView(one.first));
  });
  return as_reply(entries.size() - before);
}

std::size_t erase_members(NaiveEntries& entries, const std::vector<Bytes>& members) {
  return std::erase_if(
      entries, [&](const NaiveEntry& one) { return std::ranges::count(members, one.first) > 0; });
}

FlatReply on_named_members(NaiveEntries& entries, const CommandWords& command) {
  const Bytes& name = command[0];
  if (name == "HSET" || name.ends_with("ADD")) return add_members(entries, command);
  if (name == "HDEL" || name.ends_with("REM")) {
    return as_reply(erase_members(entries, members_named_by(command)));
  }
  const auto found = entry_of(entries, command[2]);
  if (name == "SISMEMBER") return as_reply(found == entries.end() ? 0 : 1);
  if (found == entries.end()) return {};
  return name == "ZRANK" ? as_reply(found - entries.begin()) : FlatReply{found->second};
}

FlatReply on_range_of_ranks(NaiveEntries& entries, const CommandWords& command) {
  const auto at = [&entries](const Bytes& index, long offset) {
    const long rank = std::stol(index) + (index[0] == '-' ? std::ssize(entries) : 0);
    return entries.begin() + std::clamp<long>(rank + offset, 0, std::ssize(entries));
  };
  const auto first = at(command[2], 0);
  const auto end = std::max(first, at(command[3], 1));
  if (command[0].ends_with("RANGE")) return as_reply(first, end);
  if (command[0] == "LTRIM") {
    entries = NaiveEntries(first, end);
    return {"OK"};
  }
  const auto removed = end - first;
  entries.erase(first, end);
  return as_reply(removed);
}

FlatReply pop_members(NaiveEntries& entries, const CommandWords& command, const FlatReply& told) {
  const Bytes& name = command[0];
  const bool blocks = name[0] == 'B';
  const long count = std::min<long>(blocks ? 1 : std::stol(command[2]), std::ssize(entries));
  if (name == "SPOP") {
    const bool is_possible =
        std::ssize(told) == count && erase_members(entries, told) == told.size();
    return is_possible ? told : FlatReply{"any " + std::to_string(count) + " members"};
  }
  if (name == "RPOP") std::ranges::reverse(entries);
  FlatReply reply = as_reply(entries.begin(), entries.begin() + count);
  entries.erase(entries.begin(), entries.begin() + count);
  if (name == "RPOP") std::ranges::reverse(entries);
  if (blocks && count > 0) reply.insert(reply.begin(), command[1]);
  return reply;
}

FlatReply on_list_elements(NaiveEntries& entries, const CommandWords& command) {
  const Bytes& name = command[0];
  if (name == "LREM") return as_reply(erase_members(entries, {command[3]}));
  if (name == "LSET") {
    if (std::stoul(command[2]) >= entries.size()) return {"ERR"};
    entries[std::stoul(command[2])].first = command[3];
    return {"OK"};
  }
  if (name == "LINSERT") {
    const auto pivot = entry_of(entries, command[3]);
    if (pivot == entries.end()) return as_reply(entries.empty() ? 0 : -1);
    entries.emplace(pivot, command[4], "");
    return as_reply(entries.size());
  }
  STEWARD_CHECK(name.ends_with("PUSH"));
  for (std::size_t i = 2; i < command.size(); ++i) {
    entries.emplace(name == "LPUSH" ? entries.begin() : entries.end(), command[i], "");
  }
  return as_reply(entries.size());
}

}  // namespace

char type_needed_by(BytesView name) {
  if (name[0] == 'B') return name[1];
  return name[0] == 'R' ? 'L' : name[0];
}

bool may_write(BytesView name) {
  const BytesView reads =
      " HGET HGETALL HLEN SISMEMBER SCARD SMEMBERS LLEN LRANGE ZSCORE ZRANK ZCARD ZRANGE "
      "XLEN XPENDING XRANGE XREAD XTAILS ";
  return reads.find(" " + Bytes(name) + " ") == BytesView::npos;
}

std::vector<Bytes> members_named_by(const CommandWords& command) {
  const Bytes& name = command[0];
  const BytesView naming = " HSET HDEL HGET SADD SREM SISMEMBER ZADD ZREM ZSCORE ";
  if (naming.find(" " + name + " ") == BytesView::npos) return {};
  const std::size_t step = name == "HSET" || name == "ZADD" ? 2 : 1;
  std::vector<Bytes> members;
  for (std::size_t i = name == "ZADD" ? 3 : 2; i < command.size(); i += step) {
    members.push_back(command[i]);
  }
  return members;
}

FlatReply NaiveCollection::perform(const CommandWords& command, const FlatReply& told, UnixMs now) {
  const Bytes& name = command[0];
  const auto has = [&name](BytesView part) { return name.find(part) != Bytes::npos; };
  type = type_needed_by(name);
  if (type == 'X') return stream.perform(command, now);
  if (has("LEN") || has("CARD")) return as_reply(entries.size());
  if (name == "HGETALL" || name == "SMEMBERS") return as_reply(entries.begin(), entries.end());
  if (has("RANGE") || name == "LTRIM") return on_range_of_ranks(entries, command);
  if (has("POP")) return pop_members(entries, command, told);
  return type == 'L' ? on_list_elements(entries, command) : on_named_members(entries, command);
}

}  // namespace steward::sim
