// One stream as plain maps. It knows only the commands and options of
// workloads/collection_commands.h and gateways/stream_consumer.h, and shares no code with the
// store.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/time.h"
#include "sim/checks/naive_rules.h"

namespace steward::sim {

// Returns a command on streams in the form that NaiveStream takes, which has the key at position 1.
// XGROUP is joined with its subcommand, and a read continues with its ID, count, group and
// consumer.
CommandWords with_key_first(CommandWords command);

class NaiveStream {
 public:
  using Id = std::pair<std::uint64_t, std::uint64_t>;
  using Reply = std::vector<Bytes>;  // It is a FlatReply.

  static Id id_in(const Bytes& text);

  bool exists() const { return exists_; }
  std::uint64_t changes() const { return changes_; }  // It counts the commands that have written.
  // Whether this XREAD or XREADGROUP would return new entries.
  bool has_news_for(const CommandWords& read) const;

  Reply perform(const CommandWords& command, UnixMs now);

 private:
  struct Delivery {
    Bytes consumer;
    UnixMs time = 0;
  };
  struct Group {
    Id last;
    std::map<Id, Delivery> pending = {};
    std::set<Bytes> consumers = {};
  };

  void append_entry(Id id, Reply& reply) const;
  std::vector<Id> ids_from(Id first, const Bytes& count) const;
  std::size_t trim(const Bytes& length);
  Reply add(const CommandWords& command, UnixMs now);
  Reply remove(const CommandWords& command);
  Reply read(const CommandWords& command) const;
  Reply manage_group(const CommandWords& command);
  Reply read_as_consumer(const CommandWords& command, Group& group, UnixMs now);
  Reply claim(const CommandWords& command, Group& group, UnixMs now);
  static Reply summary_of(const Group& group);

  bool exists_ = false;
  std::uint64_t changes_ = 0;
  Id last_;
  std::map<Id, Reply> entries_;
  std::map<Bytes, Group> groups_;
};

}  // namespace steward::sim
