// Strings with a history once more, as directly as they can be written. It knows only the commands
// of workloads/history_users.h, and shares no code with service/history/. It can be copied.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "common/time.h"
#include "service/built_in.h"
#include "service/request/history.pb.h"
#include "sim/checks/naive_collection.h"

namespace steward::sim {

class NaiveHistory {
 public:
  using Id = std::pair<UnixMs, std::uint64_t>;
  struct Entry {
    Id id;
    FlatReply fields;
    UnixMs latest = id.first;              // It is later if agreed time has jumped from there.
    std::optional<UnixMs> true_time = {};  // of its batch

    std::optional<Bytes> find(const Bytes& name) const;
  };
  struct Prefix {
    std::uint64_t keep_ms = 0;
    std::uint64_t quota = 0;
    Id start = {};
    Id last = {};
    std::deque<Entry> entries = {};
    std::map<Bytes, Id> changes = {};  // the last one of each key
  };
  struct Sender {
    Bytes client;
    UnixMs time = 0;
  };

  static Bytes text_of(Id id);

  void advance_time(TimeStep step);
  FlatReply write(const CommandWords& command, const Sender& sender);
  FlatReply read(const CommandWords& command) const;
  void expire(const Bytes& key);

  // The servers have accepted the order. `kept` is from their report, unless it was a removal.
  void follow(const kv::HistoryOrder& order, const kv::KeptPrefix& kept, const Bytes& client);
  // Removes entries whose time has come, until `left` are left. It returns whether that is so.
  bool trim_to(const Bytes& prefix, std::size_t left);
  bool is_due(const Prefix& prefix) const;
  // Gives new entries their true time. It returns by how much any entry could leave early, whatever
  // its retention.
  UnixMs end_batch(UnixMs true_time);

  const std::map<Bytes, Prefix>& prefixes() const { return prefixes_; }
  const Prefix* prefix_of(const Bytes& key) const;

 private:
  struct Stored {
    Bytes value;
    std::optional<UnixMs> deadline = {};
  };
  struct Effect {
    FlatReply reply;
    std::map<Bytes, std::optional<Stored>> keys = {};
  };

  Effect effect_of(const CommandWords& command, UnixMs time) const;
  Effect effect_on_revision(const CommandWords& command) const;
  std::optional<Stored> live(const Bytes& key) const;
  Id revision(const Bytes& key) const;
  bool is_full(const Bytes& key, const Bytes& client) const;
  void change(const Bytes& key, const std::optional<Stored>& after, FlatReply fields);
  void add_entry(Prefix& prefix, FlatReply fields) const;
  void drop_oldest(Prefix& prefix) const;
  void trim_after_write(const std::map<Bytes, Prefix>& before);

  UnixMs now_ = 0;
  std::map<Bytes, Stored> keys_;
  std::map<Bytes, Prefix> prefixes_;
};

}  // namespace steward::sim
