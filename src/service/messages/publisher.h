// Collects the messages of one request until it is certain that they will not be undone: what it
// publishes, and the notifications of its writes. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "service/data/keyspace.h"
#include "service/messages/broker.h"
#include "service/request/command_spec.h"

namespace steward::kv {

class Publisher final : private WriteObserver {
 public:
  // It observes `map` while it lives. Both arguments outlive it.
  Publisher(Keyspace& map, Broker& broker);
  ~Publisher() override { map_.observe(nullptr); }
  Publisher(const Publisher&) = delete;
  Publisher& operator=(const Publisher&) = delete;

  void begin_command(Event event) { event_ = event; }
  // Returns the number of receivers.
  std::uint64_t publish(BytesView channel, BytesView value, Rules rules, std::uint64_t& work);
  void set_events(KeyspaceEvents events) { events_ = events; }

  // A script cannot change the setting, so the number of messages is its savepoint.
  std::size_t size() const { return messages_.size(); }
  void roll_back(std::size_t size);
  // Without this call, nothing reaches the broker.
  void commit();

 private:
  void on_write(Write write, BytesView key, BytesView value) override;
  void on_event(BytesView key, KeyType type, std::string_view event) override;
  bool transfers_key() const {
    return event_.kind == Event::Kind::kCopy || event_.kind == Event::Kind::kRename;
  }
  void wake_waiters(BytesView key, BytesView new_type);
  void wake_watchers(BytesView prefix);
  void on_stored(Write write, BytesView key, BytesView value);
  void on_erased(BytesView key);
  void on_expired(BytesView key);
  void notify(char event_class, std::string_view event, BytesView key);
  Message& add(Message::Kind kind, BytesView name);

  Keyspace& map_;
  Broker& broker_;
  KeyspaceEvents events_;
  Event event_{Event::Kind::kNone};  // It is from the row of the running command.
  Bytes renamed_to_;
  std::vector<Message> messages_;
  std::map<Bytes, std::size_t> woken_histories_;  // the index of the message, by prefix
};

}  // namespace steward::kv
