// These commands set the scores of a sorted set, and work on its ranks and ranges.

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "service/commands/collection_call.h"
#include "service/commands/command_groups.h"
#include "service/request/scores.h"
#include "service/request/words.h"

namespace steward::kv {
namespace {

struct ZaddOptions {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;
  bool ch = false;
  bool incr = false;
  int first_score = 2;
};

ZaddOptions parse_zadd_options(CollectionCall& call, ZaddOptions options) {
  const auto takes = [&](std::string_view word, bool& option) {
    const bool is_given = call.says(options.first_score, word);
    option |= is_given;
    return is_given;
  };
  while (takes("nx", options.nx) || takes("xx", options.xx) || takes("gt", options.gt) ||
         takes("lt", options.lt) || takes("ch", options.ch) || takes("incr", options.incr)) {
    ++options.first_score;
  }
  const int rest = call.words() - options.first_score;
  if (rest == 0 || rest % 2 == 1) call.fail(kSyntaxError);
  if (options.nx && options.xx) {
    call.fail("ERR XX and NX options at the same time are not compatible");
  }
  if (options.nx ? options.gt || options.lt : options.gt && options.lt) {
    call.fail("ERR GT, LT, and/or NX options at the same time are not compatible");
  }
  if (options.incr && rest > 2)
    call.fail("ERR INCR option supports a single increment-element pair");
  return options;
}

// Returns nullopt if the member is to be left alone.
std::optional<double> new_score(CollectionCall& call, const ZaddOptions& options,
                                const std::optional<Member>& member, double given) {
  if (member ? options.nx : options.xx) return std::nullopt;
  if (!member) return given;
  const double before = member->score();
  const double score = options.incr ? before + given : given;
  if (std::isnan(score)) {
    call.fail("ERR resulting score is not a number (NaN)");
    return std::nullopt;
  }
  if ((options.gt && score <= before) || (options.lt && score >= before)) return std::nullopt;
  return score;
}

enum class RangeBy : std::uint8_t { kRank, kScore, kName };

// One end of a range. Only the field for its kind of range counts.
struct RangeEnd {
  std::int64_t index = 0;
  double score = 0;
  BytesView name = {};  // as given, with its first character
  bool is_excluded = false;
};

RangeEnd parse_range_end(CollectionCall& call, RangeBy by, int position) {
  if (by == RangeBy::kRank) return {.index = call.integer(position)};
  BytesView text = call.text(position);
  const bool is_excluded = text.starts_with('(');
  const bool has_name = by == RangeBy::kName && (is_excluded || text.starts_with('['));
  if (!has_name) text = text.substr(0, text.find('\0'));  // Redis ignores what follows a NUL.
  if (by == RangeBy::kScore) {
    const auto score = parse_score_bound(text.substr(is_excluded ? 1 : 0));
    if (!score) call.fail("ERR min or max is not a float");
    return {.score = score.value_or(0), .is_excluded = is_excluded};
  }
  if (!has_name && text != "-" && text != "+") {
    call.fail("ERR min or max not valid string range item");
  }
  return {.name = text, .is_excluded = is_excluded};
}

// A range of names is defined only if the names ascend with the ranks.
std::uint64_t count_names_below(const Collection& set, BytesView name, Rules rules) {
  const double lowest = set.at(0).score();
  std::uint64_t low = set.count_below(lowest, name);
  if (!rules.has(Feature::kRangesAcrossScores)) return low;
  if (low == set.size() || set.at(low).score() == lowest) return low;
  for (std::uint64_t high = set.size(); low < high;) {
    const std::uint64_t middle = (low + high) / 2;
    if (set.at(middle).name() < name) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

std::uint64_t count_before(const Collection& set, RangeBy by, const RangeEnd& end, bool with_equal,
                           Rules rules) {
  if (by == RangeBy::kScore) {
    return with_equal ? set.count_up_to(end.score) : set.count_below(end.score);
  }
  if (set.empty() || end.name == "-") return 0;
  if (end.name == "+") return set.size();
  Bytes name(end.name.substr(1));
  if (with_equal) name += '\0';  // No name lies between these two.
  return count_names_below(set, name, rules);
}

// The two arguments after the key are the ends of the range, in the order of its direction.
std::pair<Collection&, Ranks> open_range(CollectionCall& call, int key, RangeBy by,
                                         bool descends = false) {
  RangeEnd low = parse_range_end(call, by, key + 1);
  RangeEnd high = parse_range_end(call, by, key + 2);
  Collection& set = call.open(key);
  if (by == RangeBy::kRank) {
    const Ranks ranks = ranks_between(low.index, high.index, set.size());
    const Ranks mirrored{set.size() - ranks.first - ranks.count, ranks.count, true};
    return {set, descends ? mirrored : ranks};
  }
  if (descends) std::swap(low, high);
  const std::uint64_t first = count_before(set, by, low, low.is_excluded, call.rules());
  const std::uint64_t end = count_before(set, by, high, !high.is_excluded, call.rules());
  return {set, Ranks{first, end - std::min(first, end), descends}};
}

struct RangeOptions {
  RangeBy by = RangeBy::kRank;
  bool descends = false;
  bool with_scores = false;
  std::int64_t offset = 0;
  std::int64_t limit = -1;
};

// Only the general commands take the kind and the direction of their range from options.
RangeOptions parse_range_options(CollectionCall& call, int first,
                                 const std::optional<RangeOptions>& fixed) {
  RangeOptions options = fixed.value_or(RangeOptions());
  const bool is_general = !fixed;
  for (int i = first; i < call.words(); ++i) {
    if (call.says(i, "withscores") && !call.spec().stores()) {
      options.with_scores = true;
    } else if (call.says(i, "limit") && i + 2 < call.words()) {
      options.offset = call.integer(++i);
      options.limit = call.integer(++i);
    } else if (is_general && !options.descends && call.says(i, "rev")) {
      options.descends = true;
    } else if (is_general && options.by == RangeBy::kRank) {
      options.by = call.choice(i, "byscore", "bylex") ? RangeBy::kName : RangeBy::kScore;
    } else {
      call.fail(kSyntaxError);
    }
  }
  if (options.limit != -1 && options.by == RangeBy::kRank) {
    call.fail(
        "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  }
  if (options.with_scores && options.by == RangeBy::kName) {
    call.fail("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  }
  return options;
}

// A negative offset skips everything, and a negative limit is none.
Ranks within_limit(Ranks ranks, const RangeOptions& options) {
  if (options.by == RangeBy::kRank) return ranks;
  const std::uint64_t skipped = std::min(ranks.count, static_cast<std::uint64_t>(options.offset));
  const std::uint64_t left = ranks.count - skipped;
  const std::uint64_t count = std::min(left, static_cast<std::uint64_t>(options.limit));
  return {ranks.first + (ranks.descends ? left - count : skipped), count, ranks.descends};
}

void set_scores(CollectionCall& call, ZaddOptions implied, Value& reply) {
  const ZaddOptions options = parse_zadd_options(call, implied);
  std::vector<std::pair<double, BytesView>> given;
  for (int i = options.first_score; i < call.words(); i += 2) {
    const auto score = parse_score(call.text(i));
    if (!score) return call.fail(kNotAFloat);
    given.emplace_back(*score, call.text(i + 1));
  }
  Collection& set = call.open();
  const std::uint64_t size_before = set.size();
  std::uint64_t changed = 0;
  std::optional<double> score;
  for (const auto& [number, name] : given) {
    if (!call.goes_on()) return;
    call.allow_descent(set, name.size());
    const auto member = set.find(name);
    score = new_score(call, options, member, number);
    if (!score || (member && member->score() == *score)) continue;
    set.set_score(name, *score);
    ++changed;
  }
  if (changed > 0) call.changed(1, options.incr ? "zincr" : "zadd");
  if (!options.incr) return set_count(reply, options.ch ? changed : set.size() - size_before);
  score ? call.set_score(reply, *score) : set_null(reply);
}

void run_zadd(CollectionCall& call, Value& reply) { set_scores(call, {}, reply); }
void run_zincrby(CollectionCall& call, Value& reply) { set_scores(call, {.incr = true}, reply); }

// An option can make the result depend on the old score, and INCR also reveals that score.
void refine_zadd(const Command& command, Rules /*rules*/, Form& form) {
  for (int i = 2; i < command.args_size() && !parse_score(command.args(i)); ++i) {
    form.on_members = Effect::kUpdates;
    form.of_first_key.needs.read |= lower_case(command.args(i)) == "incr";
  }
}

template <End kFrom>
void run_zrank(CollectionCall& call, Value& reply) {
  const Collection& set = call.open();
  const auto member = set.find(call.text(2));
  if (!member) return set_null(reply);
  const std::uint64_t rank = set.count_below(member->score(), call.text(2));
  set_count(reply, kFrom == End::kLower ? rank : set.size() - 1 - rank);
}

template <RangeBy kBy>
void run_zcount(CollectionCall& call, Value& reply) {
  set_count(reply, open_range(call, 1, kBy).second.count);
}

template <RangeBy kBy>
void run_zremrange(CollectionCall& call, Value& reply) {
  const auto [set, ranks] = open_range(call, 1, kBy);
  call.remove_range(set, ranks);
  if (ranks.count > 0) call.trimmed();
  set_count(reply, ranks.count);
}

void select_range(CollectionCall& call, const std::optional<RangeOptions>& fixed, Value& reply) {
  const int key = call.spec().stores() ? 2 : 1;
  const RangeOptions options = parse_range_options(call, key + 3, fixed);
  const auto [set, all] = open_range(call, key, options.by, options.descends);
  const Ranks ranks = within_limit(all, options);
  if (options.with_scores)
    return add_members(call, set, ranks, Parts::kBoth, *reply.mutable_pairs());
  if (key == 1) return add_members(call, set, ranks, Parts::kNames, *reply.mutable_array());
  Collection& target = call.replace(1, KeyType::kSortedSet);
  set.walk(ranks, [&target](const Member& member) {
    target.set_score(member.name(), member.score());
    return true;
  });
  call.changed();
  set_count(reply, ranks.count);
}

void run_zrange(CollectionCall& call, Value& reply) { select_range(call, std::nullopt, reply); }

template <RangeBy kBy, End kFrom>
void run_fixed_range(CollectionCall& call, Value& reply) {
  select_range(call, RangeOptions{kBy, kFrom == End::kUpper}, reply);
}

}  // namespace

namespace row {

// clang-format off
constexpr CommandSpec kSortedSetCommands[] = {
  {"zadd", -4, run_zadd, Feature::kCollections, kOnSortedSets, {kWrite, kDenyOom, kFast},
   members(kUpdates, Members::kAfterScores, Effect::kOverwrites), kShortReply, Work::kDescents,
   kHandlersEvent,
   {"1.2.0", "O(M log N) for M members", "Sets the scores of members"}, {.refine = refine_zadd}},
  {"zcount", 4, run_zcount<RangeBy::kScore>, Feature::kCollections, kOnSortedSets,
   {kReadOnly, kFast}, one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.0.0", "O(log N)", "Counts the members between two scores"}},
  {"zincrby", 4, run_zincrby, Feature::kCollections, kOnSortedSets, {kWrite, kDenyOom, kFast},
   members(kReadsAndUpdates, Members::kAfterScores, Effect::kUpdates), kLongReply, Work::kDescents,
   kHandlersEvent,
   {"1.2.0", "O(log N)", "Adds to the score of a member"}},
  {"zlexcount", 4, run_zcount<RangeBy::kName>, Feature::kCollections, kOnSortedSets,
   {kReadOnly, kFast}, one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.8.9", "O(log N)", "Counts the members between two names"}},
  {"zrange", -4, run_zrange, Feature::kCollections, kOnSortedSets, {kReadOnly},
   one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"1.2.0", "O(log N + M) for M members", "Returns a range of members"}},
  {"zrangebylex", -4, run_fixed_range<RangeBy::kName, End::kLower>, Feature::kCollections,
   kOnSortedSets, {kReadOnly}, one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.8.9", "O(log N + M) for M members", "Returns the members between two names"}},
  {"zrangebyscore", -4, run_fixed_range<RangeBy::kScore, End::kLower>, Feature::kCollections,
   kOnSortedSets, {kReadOnly}, one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"1.0.5", "O(log N + M) for M members", "Returns the members between two scores"}},
  {"zrangestore", -5, run_zrange, Feature::kCollections, kOnSortedSets, {kWrite, kDenyOom},
   two_keys(kStores, kReads), kShortReply, Work::kWholeCollections, event("zrangestore"),
   {"6.2.0", "O(M log N) for M members", "Stores a range of members"}},
  {"zrank", 3, run_zrank<End::kLower>, Feature::kCollections, kOnSortedSets, {kReadOnly, kFast},
   one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.0.0", "O(log N)", "Counts the members below a member"}},
  {"zremrangebylex", 4, run_zremrange<RangeBy::kName>, Feature::kCollections, kOnSortedSets,
   {kWrite}, one_key(kRemovesFrom), kShortReply, Work::kDescents, event("zremrangebylex"),
   {"2.8.9", "O(M log N) for M members", "Removes the members between two names"}},
  {"zremrangebyrank", 4, run_zremrange<RangeBy::kRank>, Feature::kCollections, kOnSortedSets,
   {kWrite}, one_key(kRemovesFrom), kShortReply, Work::kDescents, event("zremrangebyrank"),
   {"2.0.0", "O(M log N) for M members", "Removes the members between two ranks"}},
  {"zremrangebyscore", 4, run_zremrange<RangeBy::kScore>, Feature::kCollections, kOnSortedSets,
   {kWrite}, one_key(kRemovesFrom), kShortReply, Work::kDescents, event("zremrangebyscore"),
   {"1.2.0", "O(M log N) for M members", "Removes the members between two scores"}},
  {"zrevrange", -4, run_fixed_range<RangeBy::kRank, End::kUpper>, Feature::kCollections,
   kOnSortedSets, {kReadOnly}, one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"1.2.0", "O(log N + M) for M members", "Returns a range of members, the highest first"}},
  {"zrevrangebylex", -4, run_fixed_range<RangeBy::kName, End::kUpper>, Feature::kCollections,
   kOnSortedSets, {kReadOnly}, one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.8.9", "O(log N + M) for M members",
    "Returns the members between two names, the highest first"}},
  {"zrevrangebyscore", -4, run_fixed_range<RangeBy::kScore, End::kUpper>, Feature::kCollections,
   kOnSortedSets, {kReadOnly}, one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.2.0", "O(log N + M) for M members",
    "Returns the members between two scores, the highest first"}},
  {"zrevrank", 3, run_zrank<End::kUpper>, Feature::kCollections, kOnSortedSets, {kReadOnly, kFast},
   one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.0.0", "O(log N)", "Counts the members above a member"}},
};
// clang-format on

}  // namespace row

CommandGroup sorted_set_commands() { return row::kSortedSetCommands; }

}  // namespace steward::kv
