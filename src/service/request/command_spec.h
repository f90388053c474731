// The row of a command. Permissions, prices, notifications, the graph and COMMAND all read it, so
// none of them needs to know a command by its name. rows.h has the terms in which rows are written.
#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "common/features.h"
#include "service/request/key_type.h"
#include "service/request/kv.pb.h"

namespace steward::kv {

struct Call;
class CollectionCall;
class Keyspace;
struct RequestTrace;

// A set of the values of an enumeration that has at most 32, numbered from 0.
template <class Enum>
class EnumSet {
 public:
  template <std::same_as<Enum>... Members>
  constexpr EnumSet(Members... members) : bits_((0U | ... | bit_of(members))) {}

  constexpr bool has(Enum member) const { return (bits_ & bit_of(member)) != 0; }
  constexpr void add(Enum member) { bits_ |= bit_of(member); }

 private:
  static constexpr std::uint32_t bit_of(Enum member) { return 1U << static_cast<unsigned>(member); }

  std::uint32_t bits_;
};

// The flags and the categories are those of Redis 7.0, in the order in which it shows them.
// clang-format off
enum class Flag : std::uint8_t {
  kWrite, kReadOnly, kDenyOom, kAdmin, kPubSub, kNoScript, kBlocking, kLoading, kStale,
  kSkipMonitor, kSkipSlowLog, kFast, kNoAuth, kNoMandatoryKeys, kAllowBusy, kMovableKeys};
inline constexpr auto kFlagNames = std::to_array<std::string_view>({
  "write", "readonly", "denyoom", "admin", "pubsub", "noscript", "blocking", "loading", "stale",
  "skip_monitor", "skip_slowlog", "fast", "no_auth", "no_mandatory_keys", "allow_busy",
  "movablekeys"});

enum class Category : std::uint8_t {
  kKeyspace, kRead, kWrite, kSet, kSortedSet, kList, kHash, kString, kBitmap, kHyperLogLog, kGeo,
  kStream, kPubSub, kAdmin, kFast, kSlow, kBlocking, kDangerous, kConnection, kTransaction,
  kScripting};
inline constexpr auto kCategories = std::to_array<std::string_view>({
  "keyspace", "read", "write", "set", "sortedset", "list", "hash", "string", "bitmap",
  "hyperloglog", "geo", "stream", "pubsub", "admin", "fast", "slow", "blocking", "dangerous",
  "connection", "transaction", "scripting"});
// clang-format on

using Flags = EnumSet<Flag>;
using Categories = EnumSet<Category>;

// A group of COMMAND DOCS, with the categories that do not follow from a command's flags.
struct Subject {
  std::string_view group;
  Categories categories;
  KeyType type = KeyType::kString;

  constexpr Subject operator+(Category further) const {
    Subject sum = *this;
    sum.categories.add(further);
    return sum;
  }
};

// What a command does to a key or a member.
enum class Effect : std::uint8_t {
  kReads,
  kUpdates,     // What it leaves behind depends on what was there.
  kOverwrites,  // It leaves the same behind, whatever was there.
  kDeletes,     // Its reply tells at most whether something was there.
  kTakes,       // It deletes, and replies with what was there.
};

constexpr bool is_blind(Effect effect) {
  return effect == Effect::kOverwrites || effect == Effect::kDeletes;
}

// The permissions that a key needs. With neither, any pattern that matches is enough.
struct KeyUse {
  bool read = false;
  bool write = false;
};

// The reply that shows that a conditional write has only read.
enum class Declines : std::uint8_t { kNever, kWithZero, kWithNull, kWithValue };

// The upper end is the tail of a list, or the highest score.
enum class End : std::uint8_t { kLower, kUpper };

struct Use {
  Effect effect = Effect::kReads;
  KeyUse needs = {};
  std::string_view shown = {};  // COMMAND prints these words, and nothing depends on them.
  Declines declines = Declines::kNever;
  std::optional<End> end = {};  // A pop has none if an argument chooses it.
};

// What a command works on.
enum class Target : std::uint8_t {
  kKeys,
  kAlternativeKeys,  // The reader's next write depends on only one of its keys.
  kAllKeys,
  kKeysOfScript,    // Only the execution shows which keys it touches, whichever it declares.
  kVersionsOfKeys,  // It names keys, but neither reads nor writes their values.
  kChannel,         // Its first argument names the channel.
  kClock,
  kNoData,
};

// Which arguments are members, in a command that touches only the members that it names.
enum class Members : std::uint8_t { kUnnamed, kOne, kAll, kBeforeValues, kAfterScores };

struct Keys {
  Target target;
  int first = 0;  // It is 0 if no key has a fixed position.
  int last = 0;   // A negative position counts from the end.
  int step = 0;
  int count_at = 0;  // The argument at this position says how many further keys follow it.
  Use of_first = {};
  Use of_others = {};
  Members members = Members::kUnnamed;
  Effect on_members = Effect::kReads;
  // If it is not 0, the keys follow the option STREAMS (stream_read.h), which COMMAND tells clients
  // to look for from this position on.
  int streams_from = 0;
};

struct ReplySize {
  enum class Kind : std::uint8_t { kShort, kValueOfEachKey, kUnbounded };
  Kind kind;
  std::uint16_t bytes_per_argument = 0;  // They come on top of a short reply.
};

// The kind of work decides on which budget a command draws, and how a gateway weighs it.
enum class Work : std::uint8_t {
  kPlain,    // It is in proportion to the request and the reply.
  kAppend,   // It also rewrites the end of a value, which may become too long.
  kFlush,    // It drops all keys.
  kMetered,  // A short request can cause much work, which the handler counts.
  kSearchOfChannels,
  kSearchOfSomeKeys,
  kSearchOfAllKeys,
  // The others are for collections.
  kDescents,          // One descent for each argument is allowed even on a spent budget.
  kRandomRead,        // It descends to random members, so the history omits it.
  kRandomPop,         // It takes random members, and so changes the choices of the next one.
  kWholeCollections,  // All its work draws on the budget.
};

// The keyspace notification. Deleting a key and setting a deadline announce themselves.
struct Event {
  enum class Kind : std::uint8_t { kNone, kNamed, kChosenByHandler, kPersist, kCopy, kRename };
  Kind kind;
  std::string_view name = {};
};

// COMMAND DOCS prints these texts, and nothing depends on them.
struct Help {
  constexpr Help(std::string_view version, std::string_view cost, std::string_view sentence)
      : since(version), complexity(cost), summary(sentence) {}

  std::string_view since;
  std::string_view complexity;
  std::string_view summary;
};

// What a command uses of the history of keys. The graph executes updates again without a history,
// so scripts may use none of it, and such a read is not kept.
enum class Past : std::uint8_t {
  kNothing,
  kRevision,
  kRevisionToDelete,
  kNames,    // It lists the keys that begin with Form::searched_prefix.
  kEntries,  // They show old values of any type.
  kStream,   // It has the entries of all keys, and so lists them too.
};

// The facts that can depend on a command's arguments. They begin as its row states them.
struct Form {
  Use of_first_key;
  Effect on_members = Effect::kReads;
  ReplySize reply = {ReplySize::Kind::kShort};
  bool is_newer = false;  // The first cluster version lacks the command, or one of these options.
  bool affects_all_keys = false;          // It needs the permission to write every key.
  std::string_view searched_prefix = {};  // Every key that a search can return begins with it.
  Past past = Past::kNothing;
};

// These are called only with a number of arguments that the row accepts.
using Refiner = void (*)(const Command&, Rules, Form&);
using ReadHandler = void (*)(const Keyspace&, const Call&, Value& reply);
using WriteHandler = void (*)(Keyspace&, const Call&, Value& reply);
using CollectionHandler = void (*)(CollectionCall&, Value& reply);
struct AnsweredByGateway {};
using Handler = std::variant<ReadHandler, WriteHandler, CollectionHandler, AnsweredByGateway>;

// A fact that a row has to spell out, because it cannot be made from empty braces.
template <class Fact>
struct Stated {
  template <std::convertible_to<Fact> From>
  constexpr Stated(From from) : fact(from) {}

  Fact fact;
};

// Only a few commands have any of these.
struct Extras {
  Refiner refine = nullptr;
  void (*rewrite_for_history)(Command&, const RequestTrace&) = nullptr;
  std::string_view subcommands = {};  // One handler knows them all. Blanks separate them.
  // Only a gateway sends such a command, in place of this one of Redis, whose permission it needs.
  std::string_view stands_for = {};
  int cursor_at = 0;  // Unless this argument is 0, the command continues an iteration.
};

struct CommandSpec : Extras {
  // A wrong fact can only be corrected under a new cluster version, so none has a default.
  constexpr CommandSpec(std::string_view its_name, Stated<int> its_arity, Stated<Handler> run,
                        Stated<std::optional<Feature>> since, Stated<Subject> subject,
                        Flags its_flags, Stated<Keys> its_keys, Stated<ReplySize> its_reply,
                        Stated<Work> its_work, Stated<Event> its_event, Help its_help,
                        Extras extras = {})
      : Extras(extras),
        name(its_name),
        arity(its_arity.fact),
        handler(run.fact),
        feature(since.fact),
        group(subject.fact.group),
        type(subject.fact.type),
        categories(subject.fact.categories),
        flags(its_flags),
        keys(its_keys.fact),
        reply(its_reply.fact),
        work(its_work.fact),
        event(its_event.fact),
        help(its_help) {
    if (keys.count_at != 0 || keys.streams_from != 0) flags.add(Flag::kMovableKeys);
    if (flags.has(Flag::kWrite)) categories.add(Category::kWrite);
    if (flags.has(Flag::kReadOnly)) categories.add(Category::kRead);
    if (flags.has(Flag::kBlocking)) categories.add(Category::kBlocking);
    if (flags.has(Flag::kAdmin)) categories.add(Category::kAdmin);
    if (flags.has(Flag::kAdmin)) categories.add(Category::kDangerous);
    categories.add(flags.has(Flag::kFast) ? Category::kFast : Category::kSlow);
  }

  bool accepts(int words) const { return arity >= 0 ? words == arity : words >= -arity; }
  // Scripts, WATCH and PUBLISH also change the state, although Redis does not flag them.
  bool writes() const {
    return flags.has(Flag::kWrite) || std::holds_alternative<WriteHandler>(handler);
  }
  // A gateway may then wait while the reply is a null or a null array (blocking.h).
  bool blocks() const { return flags.has(Flag::kBlocking); }

  bool is_on(Target target) const { return keys.target == target; }
  bool runs_script() const { return is_on(Target::kKeysOfScript); }
  bool uses_values() const { return is_on(Target::kKeys) || is_on(Target::kAlternativeKeys); }
  bool has_keys() const { return uses_values() || is_on(Target::kVersionsOfKeys); }
  bool names_members() const { return keys.members != Members::kUnnamed; }

  bool is_on_collections() const { return std::holds_alternative<CollectionHandler>(handler); }
  // It replaces its first key, and only reads the others.
  bool stores() const {
    return is_on_collections() && writes() && keys.of_others.effect == Effect::kReads;
  }
  // It takes a member from its first key, and adds it to the second.
  bool moves() const {
    return is_on_collections() && keys.first == 1 && keys.last == 2 && !stores();
  }

  bool is_metered() const { return work == Work::kMetered || is_on_collections(); }
  bool searches_keys() const {
    return work == Work::kSearchOfSomeKeys || work == Work::kSearchOfAllKeys;
  }
  bool searches() const { return searches_keys() || work == Work::kSearchOfChannels; }

  std::string_view name;  // It is in lower case, and like "client|id" for a subcommand.
  int arity;              // It counts the name. A negative one means at least so many.
  Handler handler;
  std::optional<Feature> feature;  // Without it the command is unknown.
  std::string_view group;
  KeyType type;
  Categories categories;
  Flags flags;
  Keys keys;
  ReplySize reply;
  Work work;
  Event event;
  Help help;
};

}  // namespace steward::kv
