// What is known of one command, in the one row that dispatch, arity errors, COMMAND, COMMAND DOCS
// and key extraction all read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "common/bytes.h"
#include "common/features.h"
#include "common/time.h"
#include "service/access/permit.h"
#include "service/kv/key_type.h"
#include "service/kv/kv.pb.h"

namespace steward::kv {

class Broker;
class CollectionCall;
class Keyspace;
class Publisher;
class ScriptStore;
class Refusals;
struct RequestTrace;

// What all commands of one request share. A query has neither scripts nor a trace.
struct Setting {
  Rules rules;
  UnixMs client_time = 0;  // 0 if the client has sent none
  ScriptStore* scripts = nullptr;
  RequestTrace* trace = nullptr;
  bool is_replay = false;  // The provenance log executes the request again.
  UnixMs own_time = 0;     // from own_time_of()
  UnixMs sender_time = 0;  // TIME returns at least this.
  Permit permit = {};
  Refusals* refusals = nullptr;  // It is there whenever the permit can refuse.
  const Broker* broker = nullptr;
  Publisher* publisher = nullptr;                         // only in an update that is not a replay
  std::span<const std::uint64_t> earlier_receivers = {};  // A replay's PUBLISH returns these.
};

// One command to run and the bytes its reply may have. A handler whose reply could grow without
// bound stops soon after the budget is passed, or says kReplyTooLarge before it copies anything.
struct Call {
  const Command& command;
  std::size_t reply_budget;
  std::uint64_t& work;          // of the request so far; searches and metered commands add theirs
  std::uint64_t search_budget;  // KEYS says kSearchTooLong rather than cost more
  const Setting& setting;
  std::uint64_t ordinal = 0;            // It varies the random choices within a request.
  std::uint64_t collection_budget = 0;  // Beyond it, a command says kTooManyMembers.
  bool is_in_script = false;
  std::uint64_t memory_reserve = 0;  // A collection may grow so many bytes beyond maxmemory.
};
using ReadHandler = void (*)(const Keyspace&, const Call&, Value& reply);
using WriteHandler = void (*)(Keyspace&, const Call&, Value& reply);

using CollectionHandler = void (*)(CollectionCall&, Value& reply);

// Which arguments are members, in a command that touches only the members that it names.
enum class Members : std::uint8_t { kUnnamed, kOne, kAll, kBeforeValues, kAfterScores };

struct CommandSpec {
  std::string_view name = {};        // lower case; "client|id" for a subcommand
  int arity = 0;                     // counts the name; negative means at least that many
  std::string_view flags = {};       // separated by blanks, in Redis' words
  std::string_view categories = {};  // likewise: the access categories, without their "@"
  int first_key = 0;                 // position of the first key, 0 when none is fixed
  int last_key = 0;                  // negative counts from the end
  int key_step = 0;
  std::string_view key_access = {};  // of the keys, in Redis' words: "RO access"
  std::string_view group = {};
  std::string_view since = {};
  std::string_view summary = {};
  std::string_view complexity = {};
  bool searches = false;       // its work is in proportion to neither request nor reply
  ReadHandler read = nullptr;  // both null: the gateway answers the command itself
  WriteHandler write = nullptr;
  std::optional<Feature> feature = {};       // without which the command is unknown
  bool is_metered = false;                   // a short request can cause much work
  bool has_no_data = false;                  // it neither reads nor writes a key
  std::size_t reply_bytes_per_argument = 0;  // beyond a short reply and the values of its keys
  std::string_view subcommands = {};         // that its one handler knows, separated by blanks
  // Only a gateway sends such a command, in place of this one of Redis, whose permission it needs.
  std::string_view stands_for = {};

  // The rest describes commands on collections.
  CollectionHandler on_collections = nullptr;  // `read` or `write` calls it.
  KeyType type = KeyType::kString;
  int key_count_at = 0;  // The argument at this position says how many further keys follow it.
  Members members = Members::kUnnamed;
  bool takes_whole = false;        // It walks through whole collections.
  bool blocks = false;             // A gateway waits while the reply is a null or a null array.
  bool replies_at_length = false;  // Its reply may hold members or values.

  bool has_keys() const { return first_key != 0 || key_count_at != 0; }
  // It replaces its first key, and only reads the others.
  bool stores() const { return on_collections != nullptr && name.ends_with("store"); }
  // It takes a member from its first key, and adds it to the second.
  bool moves() const { return on_collections != nullptr && last_key == 2 && !stores(); }
  bool runs_script() const { return name == "eval" || name == "evalsha"; }

  bool accepts(int argument_count) const {
    return arity >= 0 ? argument_count == arity : argument_count >= -arity;
  }
};

}  // namespace steward::kv
