#include "sim/checks/naive_stream.h"

#include <algorithm>
#include <string>

#include "common/check.h"

namespace steward::sim {
namespace {

Bytes text_of_id(NaiveStream::Id id) {
  return std::to_string(id.first) + "-" + std::to_string(id.second);
}

// No workload reaches the highest sequence number.
NaiveStream::Id id_after(NaiveStream::Id id) { return {id.first, id.second + 1}; }

}  // namespace

CommandWords with_key_first(CommandWords command) {
  const Bytes name = command[0];
  const std::size_t size = command.size();
  if (name == "xtails") return {"XTAILS", command[1]};
  if (name == "XREAD") return {name, command[size - 2], command[size - 1], command[2]};
  if (name == "XREADGROUP") {
    return {name, command[size - 2], command[size - 1], command[5], command[2], command[3]};
  }
  if (name != "XGROUP") return command;
  command[1] = name + " " + command[1];
  return {command.begin() + 1, command.end()};
}

NaiveStream::Id NaiveStream::id_in(const Bytes& text) {
  const std::size_t dash = text.find('-');
  return {std::stoull(text), dash == Bytes::npos ? 0 : std::stoull(text.substr(dash + 1))};
}

bool NaiveStream::has_news_for(const CommandWords& read) const {
  if (entries_.empty() || read[2] == "$") return false;
  const Id newest = entries_.rbegin()->first;
  if (read[0] == "XREAD") return newest > id_in(read[2]);
  return groups_.contains(read[4]) && newest > groups_.at(read[4]).last;
}

NaiveStream::Reply NaiveStream::perform(const CommandWords& command, UnixMs now) {
  const Bytes& name = command[0];
  if (name == "XADD") return add(command, now);
  if (name == "XTRIM" || name == "XDEL" || name == "XACK") return remove(command);
  if (name.starts_with("XGROUP")) return manage_group(command);
  if (name != "XREADGROUP" && name != "XAUTOCLAIM" && name != "XPENDING") return read(command);
  const auto group = groups_.find(command[name == "XREADGROUP" ? 4 : 2]);
  if (group == groups_.end()) return {"NOGROUP"};
  if (name == "XPENDING") return summary_of(group->second);
  return name == "XAUTOCLAIM" ? claim(command, group->second, now)
                              : read_as_consumer(command, group->second, now);
}

void NaiveStream::append_entry(Id id, Reply& reply) const {
  reply.push_back(text_of_id(id));
  if (entries_.contains(id)) reply.append_range(entries_.at(id));
}

std::vector<NaiveStream::Id> NaiveStream::ids_from(Id first, const Bytes& count) const {
  std::vector<Id> ids;
  for (const auto& [id, fields] : entries_) {
    if (id >= first && ids.size() < std::stoul(count)) ids.push_back(id);
  }
  return ids;
}

std::size_t NaiveStream::trim(const Bytes& length) {
  const std::size_t before = entries_.size();
  while (entries_.size() > std::stoul(length)) entries_.erase(entries_.begin());
  return before - entries_.size();
}

NaiveStream::Reply NaiveStream::add(const CommandWords& command, UnixMs now) {
  const bool trims = command[2] == "MAXLEN";
  const auto wanted = command.begin() + (trims ? 4 : 2);
  const std::uint64_t ms = *wanted == "*" ? std::max(now, last_.first) : std::stoull(*wanted);
  if (ms < last_.first) return {"ERR"};
  last_ = ms == last_.first ? id_after(last_) : Id(ms, 0);
  entries_[last_].assign(wanted + 1, command.end());
  if (trims) trim(command[3]);
  exists_ = true;
  ++changes_;
  return {text_of_id(last_)};
}

NaiveStream::Reply NaiveStream::remove(const CommandWords& command) {
  std::size_t removed = 0;
  if (command[0] == "XTRIM") removed = trim(command[3]);
  if (command[0] == "XDEL") removed = entries_.erase(id_in(command[2]));
  if (command[0] == "XACK" && groups_.contains(command[2])) {
    for (std::size_t i = 3; i < command.size(); ++i) {
      removed += groups_.at(command[2]).pending.erase(id_in(command[i]));
    }
  }
  if (removed > 0) ++changes_;
  return {std::to_string(removed)};
}

NaiveStream::Reply NaiveStream::read(const CommandWords& command) const {
  if (command[0] == "XLEN") return {std::to_string(entries_.size())};
  if (command[0] == "XTAILS") return {text_of_id(last_)};
  Reply reply;
  if (command[0] == "XRANGE") {
    for (const Id& id : ids_from(id_in(command[2]), command[5])) append_entry(id, reply);
    return reply;
  }
  STEWARD_CHECK(command[0] == "XREAD");
  if (!has_news_for(command)) return reply;
  reply.push_back(command[1]);
  for (const Id& id : ids_from(id_after(id_in(command[2])), command[3])) append_entry(id, reply);
  return reply;
}

NaiveStream::Reply NaiveStream::manage_group(const CommandWords& command) {
  const bool is_there = groups_.contains(command[2]);
  if (command[0] == "XGROUP CREATE") {
    if (is_there) return {"BUSYGROUP"};
    groups_[command[2]].last = id_in(command[3]);
    exists_ = true;
    ++changes_;
    return {"OK"};
  }
  if (!exists_) return {"ERR"};
  if (command[0] == "XGROUP DESTROY") {
    changes_ += groups_.erase(command[2]);
    return {is_there ? "1" : "0"};
  }
  if (!is_there) return {"NOGROUP"};
  Group& group = groups_.at(command[2]);
  changes_ += group.consumers.erase(command[3]);
  const auto is_own = [&command](const auto& one) { return one.second.consumer == command[3]; };
  return {std::to_string(std::erase_if(group.pending, is_own))};
}

NaiveStream::Reply NaiveStream::read_as_consumer(const CommandWords& command, Group& group,
                                                 UnixMs now) {
  const Bytes& consumer = command[5];
  std::vector<Id> ids;
  if (command[2] == ">") {
    ids = ids_from(id_after(group.last), command[3]);
    if (ids.empty()) return {};
    group.last = ids.back();
  } else {
    for (const auto& [id, delivery] : group.pending) {
      if (delivery.consumer == consumer && ids.size() < std::stoul(command[3])) ids.push_back(id);
    }
  }
  Reply reply{command[1]};
  for (const Id& id : ids) {
    if (entries_.contains(id)) group.pending[id] = {consumer, now};
    append_entry(id, reply);
  }
  group.consumers.insert(consumer);
  ++changes_;
  return reply;
}

// The command is XAUTOCLAIM KEY GROUP CONSUMER IDLE 0 COUNT N.
NaiveStream::Reply NaiveStream::claim(const CommandWords& command, Group& group, UnixMs now) {
  Reply reply{"0-0"};
  Reply removed;
  std::size_t left = std::stoul(command[7]);
  std::size_t checks = 10 * left;
  for (const auto& [id, delivery] : std::map(group.pending)) {
    if (left == 0 || checks-- == 0) {
      reply[0] = text_of_id(id);
      break;
    }
    if (!entries_.contains(id)) {
      group.pending.erase(id);
      removed.push_back(text_of_id(id));
    } else if (std::max(now, delivery.time) - delivery.time >= std::stoul(command[4])) {
      group.pending[id] = {command[3], now};
      group.consumers.insert(command[3]);
      append_entry(id, reply);
    } else {
      continue;
    }
    --left;
    ++changes_;
  }
  reply.append_range(removed);
  return reply;
}

NaiveStream::Reply NaiveStream::summary_of(const Group& group) {
  if (group.pending.empty()) return {"0"};
  Reply reply{std::to_string(group.pending.size()), text_of_id(group.pending.begin()->first),
              text_of_id(group.pending.rbegin()->first)};
  std::map<Bytes, std::size_t> counts;
  for (const auto& [id, delivery] : group.pending) ++counts[delivery.consumer];
  for (const auto& [consumer, count] : counts) {
    reply.insert(reply.end(), {consumer, std::to_string(count)});
  }
  return reply;
}

}  // namespace steward::sim
