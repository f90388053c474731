// One command on collections: its arguments, its keys, and its limits.
//
// The first error becomes the reply, and drops all changes. Until the handler returns, further
// calls give harmless results, such as empty collections. A handler therefore reads its arguments
// and opens its keys in the order in which Redis checks them, and needs to test for errors only in
// loops. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "service/commands/call.h"
#include "service/data/collection.h"

namespace steward::kv {

class KeptPrefix;

class CollectionCall {
 public:
  // A reply that exceeds the call's budget may be incomplete, and its command has changed nothing.
  static void read(CollectionHandler handler, const Keyspace& map, const Call& call, Value& reply);
  static void write(CollectionHandler handler, Keyspace& map, const Call& call, Value& reply);

  const CommandSpec& spec() const { return spec_; }
  const Command& command() const { return call_.command; }
  Rules rules() const { return call_.setting.rules; }
  bool is_in_script() const { return call_.is_in_script; }
  UnixMs now() const;

  void fail(std::string_view error);
  void fail(Limit limit);
  bool goes_on() const;  // No error has occurred, and no limit is passed.
  void charge(std::uint64_t work) { draft_.charge(work); }
  // Work in proportion to the arguments is cheap, and is done even on a spent budget. This allows
  // the next descent into the collection, and storing so many bytes.
  void allow_descent(const Collection& collection, std::size_t bytes);
  void allow_descent(const SortedMap& of_stream, std::size_t bytes = 0);
  // Returns the argument at this position, and allows a descent for it.
  BytesView member_of(const Collection& collection, int position);
  // All servers draw the same numbers, and so does a replay of the history.
  std::uint64_t random_seed(const Collection& collection) const;

  // --- Arguments, by their positions. A missing one is a syntax error.

  int words() const { return command().args_size(); }
  BytesView text(int position);
  bool says(int position, std::string_view lower_case_word) const;
  // Returns whether it is the second of two words.
  bool choice(int position, std::string_view first, std::string_view second);
  std::int64_t integer(int position);
  std::int64_t negatable_integer(int position);
  std::uint64_t count(int position, std::int64_t least = 0,
                      std::string_view error = "ERR value is out of range, must be positive");
  void check_timeout();  // if the command blocks

  // --- Keys, by their positions. One key is always one object.

  std::optional<KeyType> type_of(int position);
  Collection& open(int position = 1) { return open(position, spec_.type); }
  Collection& open(int position, KeyType type);
  // An empty collection that replaces the key, whatever it holds. A command has at most one.
  Collection& replace(int position, KeyType type);
  // The key is stored only after this. `event` names its notification, and is a constant.
  void changed(int position, std::string_view event);
  void changed();  // This is for the first key, with the event of the row.
  // Likewise, but it earns no reserve beyond maxmemory, because producers trim collections too.
  void trimmed();
  // The command hands entries to a consumer, so it may exceed maxmemory by this reserve. Within a
  // transaction or a script, it has that of workers instead.
  void deliver(std::uint64_t reserve) { delivery_reserve_ = reserve; }
  // Those who wait for the stream that the command changes should look again.
  void wake_readers() { wakes_readers_ = true; }
  void remove_range(Collection& sorted_set, Ranks ranks);

  // --- The history of keys, which a command can only read.

  // It fails if the key at this position has none.
  const KeptPrefix* history_of(int position);
  Draft& draft_of_history();

  // --- Parts of long replies are made here, so that they are counted.

  std::size_t reply_bytes() const { return reply_bytes_; }
  void set_bulk(Value& part, BytesView text);
  void set_score(Value& part, double score);
  void set_value_of(Value& part, const Member& member);  // In a sorted set, that is its score.

 private:
  struct OpenKey {
    Collection collection;
    std::size_t stored_bytes = 0;  // of its name and value, or 0 if it is missing
    bool is_replacement = false;
    std::uint64_t stored_members = collection.size();
    bool has_changed = false;
  };
  struct Change {
    BytesView key;
    OpenKey* open = nullptr;
    std::string_view event;
    bool is_repeated = false;  // An earlier change is of the same key.
  };

  CollectionCall(const Keyspace& map, const Call& call);
  bool finish(Value& reply);
  bool is_over_budget() const;
  Collection& open_history(BytesView name);
  Collection& placeholder(KeyType type);
  void allow_paths(std::uint64_t paths, std::uint64_t levels, std::size_t bytes);
  void sweep();
  bool only_removes() const {
    return !spec_.flags.has(Flag::kDenyOom) && !spec_.moves() && !delivery_reserve_;
  }
  bool has_room() const;
  void commit(Keyspace& map) const;

  const Keyspace& map_;
  const Call& call_;
  const CommandSpec& spec_;
  Draft draft_;
  std::optional<Draft> past_;  // of the history's nodes
  std::map<BytesView, OpenKey> keys_;
  std::optional<OpenKey> replacement_;
  std::map<KeyType, Collection> placeholders_;  // They stand for all keys after an error.
  std::vector<Change> changes_;
  std::uint64_t erasing_work_ = 0;  // as in RequestTrace
  bool is_trim_ = false;
  std::optional<std::uint64_t> delivery_reserve_;
  bool wakes_readers_ = false;
  std::string error_;
  std::optional<Limit> limit_;
  std::size_t reply_bytes_ = 0;  // a lower bound
};

inline void set_count(Value& reply, std::uint64_t count) {
  set_integer(reply, static_cast<std::int64_t>(count));
}

// Both ends are included, and negative ones count from the end.
Ranks ranks_between(std::int64_t start, std::int64_t stop, std::uint64_t size);

enum class Parts : std::uint8_t { kNames, kValues, kBoth };
void add_members(CollectionCall& call, const Collection& collection, Ranks ranks, Parts parts,
                 Values& out);

}  // namespace steward::kv
