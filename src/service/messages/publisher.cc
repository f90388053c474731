#include "service/messages/publisher.h"

#include "common/check.h"
#include "common/probe.h"

namespace steward::kv {
namespace {

// Every other write has paid for the whole value, with the size of its request or with work.
constexpr std::size_t kLongestAppendedValue = 256;

}  // namespace

Publisher::Publisher(Keyspace& map, Broker& broker)
    : map_(map), broker_(broker), events_(broker.events()) {
  if (broker.has_followers()) map.observe(this);
}

std::uint64_t Publisher::publish(BytesView channel, BytesView value, Rules rules,
                                 std::uint64_t& work) {
  if (!broker_.topics().wants_channel(channel)) return 0;
  add(Message::PUBLISHED, channel).set_value(Bytes(value));
  return broker_.topics().receivers(channel, rules, work);
}

void Publisher::commit() {
  broker_.set_events(events_);
  broker_.append(messages_);
  roll_back(0);
}

void Publisher::roll_back(std::size_t size) {
  messages_.resize(size);
  std::erase_if(woken_histories_, [size](const auto& woken) { return woken.second >= size; });
}

void Publisher::on_write(Write write, BytesView key, BytesView value) {
  if (write == Write::kPutCollection) wake_waiters(key, value);
  if (write == Write::kForReaders) wake_waiters(key, type_name(KeyType::kStream));
  if (write == Write::kForWatchers) wake_watchers(key);
  if (events_.bits == 0 && !broker_.topics().has_prefixes()) return;
  switch (write) {
    case Write::kBeforeStore:
      if (map_.has_expired(key)) on_expired(key);
      // Redis deletes the target of these commands first, so it is new in any case.
      if (events_.has('n') && (!map_.length(key) || transfers_key())) {
        notify('n', "new", key);
      }
      return;
    case Write::kPut:
    case Write::kAppend:
    case Write::kPutCollection:
      return on_stored(write, key, value);
    case Write::kErase:
      return on_erased(key);
    case Write::kExpire:
      return on_expired(key);
    case Write::kSetDeadline:
      if (!transfers_key()) notify('g', "expire", key);
      return;
    case Write::kDropDeadline:
      if (event_.kind == Event::Kind::kPersist) notify('g', "persist", key);
      return;
    case Write::kForReaders:
    case Write::kForWatchers:
      return;
    case Write::kClear:
      if (broker_.topics().has_prefixes()) add(Message::FLUSHED, {});
  }
}

// The class of a type's events is the first letter of its name, unless sets have that one.
void Publisher::on_event(BytesView key, KeyType type, std::string_view event) {
  notify(type == KeyType::kStream ? 't' : type_name(type).front(), event, key);
}

void Publisher::wake_waiters(BytesView key, BytesView new_type) {
  const bool can_pop =
      new_type == type_name(KeyType::kList) || new_type == type_name(KeyType::kSortedSet);
  const bool is_stream = new_type == type_name(KeyType::kStream);
  if ((!can_pop && !is_stream) || !broker_.topics().is_awaited(key)) return;
  // One message is enough for a pipeline that appends many entries.
  const Message& last = messages_.empty() ? Message::default_instance() : messages_.back();
  if (is_stream && last.kind() == Message::READY && last.name() == key &&
      last.value() == new_type) {
    return;
  }
  probe<"awaited key becomes ready">();
  add(Message::READY, key).set_value(Bytes(new_type));
}

// One message is enough for a request, because a watcher reads all that it has missed.
void Publisher::wake_watchers(BytesView prefix) {
  if (!broker_.topics().is_history_awaited(prefix)) return;
  if (woken_histories_.try_emplace(Bytes(prefix), size()).second) add(Message::RECORDED, prefix);
}

void Publisher::on_stored(Write write, BytesView key, BytesView value) {
  if (broker_.topics().wants_key(key)) {
    Message& change = add(Message::PUT, key);
    if (write == Write::kPut) {
      change.set_value(Bytes(value));
    } else if (write == Write::kAppend && map_.length(key) <= kLongestAppendedValue) {
      change.set_value(map_.get(key).value_or(""));
    }
  }
  if (event_.kind == Event::Kind::kRename) {
    renamed_to_ = key;  // Redis tells of the old name first.
  } else if (event_.kind == Event::Kind::kCopy) {
    notify('g', "copy_to", key);
  } else if (write != Write::kPutCollection) {
    STEWARD_CHECK(event_.kind == Event::Kind::kNamed);
    notify('$', event_.name, key);
  }
}

void Publisher::on_erased(BytesView key) {
  if (broker_.topics().wants_key(key)) add(Message::DELETED, key);
  if (event_.kind != Event::Kind::kRename) return notify('g', "del", key);
  notify('g', "rename_from", key);
  notify('g', "rename_to", renamed_to_);
}

void Publisher::on_expired(BytesView key) {
  if (map_.deadlines().rank_of(map_.place_of(key)) < broker_.removed_before()) return;
  if (broker_.topics().wants_key(key)) add(Message::DELETED, key);
  notify('x', "expired", key);
}

void Publisher::notify(char event_class, std::string_view event, BytesView key) {
  if (!events_.has(event_class)) return;
  const auto send = [&](const Bytes& channel, BytesView value) {
    if (!broker_.topics().wants_channel(channel)) return;
    Message& message = add(Message::PUBLISHED, channel);
    message.set_value(Bytes(value));
    message.set_key(Bytes(key));
  };
  if (events_.has('K')) send(Bytes(kKeyspaceChannel).append(key), event);
  if (events_.has('E')) send(Bytes(kKeyeventChannel).append(event), key);
}

Message& Publisher::add(Message::Kind kind, BytesView name) {
  Message& message = messages_.emplace_back();
  message.set_kind(kind);
  message.set_name(Bytes(name));
  return message;
}

}  // namespace steward::kv
