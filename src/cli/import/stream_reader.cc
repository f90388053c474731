#include "cli/import/stream_reader.h"

#include <algorithm>
#include <string>

#include "cli/import/stream_part.h"
#include "common/check.h"

namespace steward::cli::importing {
namespace {

// These two return a null for what is missing. A map of RESP2 arrives as an array.
const kv::Value& item_at(const kv::Value& list, int index) {
  return index < list.array().values_size() ? list.array().values(index)
                                            : kv::Value::default_instance();
}

const kv::Value& item_called(const kv::Value& map, BytesView name) {
  const auto& items = (map.has_map() ? map.map() : map.array()).values();
  for (int i = 1; i < items.size(); i += 2) {
    if (items[i - 1].bulk() == name) return items[i];
  }
  return kv::Value::default_instance();
}

bool is_last_page(const kv::Value& reply, std::size_t count) {
  return std::cmp_less(reply.array().values_size(), count);
}

}  // namespace

bool StreamReader::has_gone(const kv::Value& reply) {
  return reply.error() == "ERR no such key" || reply.error().starts_with("NOGROUP ");
}

std::vector<Bytes> StreamReader::next_command(std::size_t count) const {
  STEWARD_CHECK(!is_done());
  if (step_ == Step::kGroups) return {"XINFO", "GROUPS", key_};
  if (step_ == Step::kCounters) return {"XINFO", "STREAM", key_};
  if (step_ == Step::kConsumers) return {"XINFO", "CONSUMERS", key_, groups_.front().name};
  const Bytes first = next_.value().text();
  const Bytes most = std::to_string(count);
  if (step_ == Step::kEntries) return {"XRANGE", key_, first, last_.text(), "COUNT", most};
  return {"XPENDING", key_, groups_.front().name, first, last_.text(), most};
}

std::optional<std::vector<Bytes>> StreamReader::take(const kv::Value& reply, std::size_t count) {
  makes_sense_ = reply.has_array() || (step_ == Step::kCounters && reply.has_map());
  if (step_ == Step::kGroups) {
    take_groups(reply);
  } else if (step_ == Step::kCounters) {
    take_counters(reply);
  } else if (step_ == Step::kEntries) {
    take_entries(reply, count);
  } else if (step_ == Step::kConsumers) {
    take_consumers(reply);
  } else {
    take_pending(reply, count);
  }
  return makes_sense_ ? std::optional(std::exchange(parts_, {})) : std::nullopt;
}

kv::StreamId StreamReader::id_in(const kv::Value& value) {
  const auto id = kv::StreamId::parse(value.bulk());
  makes_sense_ &= id.has_value();
  return id.value_or(kv::StreamId());
}

void StreamReader::take_groups(const kv::Value& reply) {
  for (const kv::Value& group : reply.array().values()) {
    const kv::Value& read = item_called(group, "entries-read");
    groups_.push_back({item_called(group, "name").bulk(),
                       id_in(item_called(group, "last-delivered-id")),
                       read.has_integer() ? std::max<std::int64_t>(read.integer(), -1) : -1});
  }
  step_ = Step::kCounters;
}

// Before version 7, Redis has only the last ID.
void StreamReader::take_counters(const kv::Value& reply) {
  last_ = id_in(item_called(reply, "last-generated-id"));
  const kv::Value& deleted = item_called(reply, "max-deleted-entry-id");
  if (deleted.has_bulk()) last_deleted_ = std::min(id_in(deleted), last_);
  entries_added_ = item_called(reply, "entries-added").integer();
  step_ = Step::kEntries;
}

void StreamReader::take_entries(const kv::Value& reply, std::size_t count) {
  for (const kv::Value& entry : reply.array().values()) {
    const kv::StreamId id = id_in(item_at(entry, 0));
    std::vector<Bytes> words = {"xadd", "", id.text()};
    for (const kv::Value& word : item_at(entry, 1).array().values()) words.push_back(word.bulk());
    makes_sense_ &= next_ && id >= *next_ && words.size() > 3 && words.size() % 2 == 1;
    yield(words);
    next_ = id.next();
    ++entries_read_;
  }
  if (next_ && !is_last_page(reply, count)) return;
  if (entries_read_ == 0) yield({"xadd", "", "MAXLEN", "0", "0-1", "x", "y"});
  yield({"xsetid", "", last_.text(), "ENTRIESADDED",
         std::to_string(std::max(entries_added_, entries_read_)), "MAXDELETEDID",
         last_deleted_.text()});
  begin_group();
}

void StreamReader::begin_group() {
  step_ = groups_.empty() ? Step::kDone : Step::kConsumers;
  if (groups_.empty()) return;
  const Group& group = groups_.front();
  yield({"xgroup", "CREATE", "", group.name, group.last_delivered.text(), "ENTRIESREAD",
         std::to_string(group.entries_read)});
}

void StreamReader::take_consumers(const kv::Value& reply) {
  for (const kv::Value& consumer : reply.array().values()) {
    yield({"xgroup", "CREATECONSUMER", "", groups_.front().name,
           item_called(consumer, "name").bulk()});
  }
  next_ = kv::StreamId();
  step_ = Step::kPending;
}

void StreamReader::take_pending(const kv::Value& reply, std::size_t count) {
  for (const kv::Value& entry : reply.array().values()) {
    const kv::StreamId id = id_in(item_at(entry, 0));
    makes_sense_ &= next_ && id >= *next_;
    yield({"xclaim", "", groups_.front().name, item_at(entry, 1).bulk(), "0", id.text(), "IDLE",
           std::to_string(item_at(entry, 2).integer()), "RETRYCOUNT",
           std::to_string(item_at(entry, 3).integer()), "JUSTID", "FORCE"});
    next_ = id.next();
  }
  if (next_ && !is_last_page(reply, count)) return;
  groups_.pop_front();
  begin_group();
}

void StreamReader::yield(const std::vector<Bytes>& words) {
  kv::Command command;
  command.mutable_args()->Add(words.begin(), words.end());
  parts_.push_back(StreamPart(std::move(command)).encode());
}

}  // namespace steward::cli::importing
