// These commands set the scores of a sorted set, and work on its ranks and ranges.

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "service/collections/handlers.h"
#include "service/collections/scores.h"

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

ZaddOptions parse_zadd_options(CollectionCall& call) {
  ZaddOptions options{.incr = call.name() == "zincrby"};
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

// A range of names is defined only if all members have one score.
std::uint64_t count_before(const Collection& set, RangeBy by, const RangeEnd& end,
                           bool with_equal) {
  if (by == RangeBy::kScore) {
    return with_equal ? set.count_up_to(end.score) : set.count_below(end.score);
  }
  if (set.empty() || end.name == "-") return 0;
  if (end.name == "+") return set.size();
  Bytes name(end.name.substr(1));
  if (with_equal) name += '\0';  // No name lies between these two.
  return set.count_below(set.at(0).score(), name);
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
  const std::uint64_t first = count_before(set, by, low, low.is_excluded);
  const std::uint64_t end = count_before(set, by, high, !high.is_excluded);
  return {set, Ranks{first, end - std::min(first, end), descends}};
}

RangeBy range_in_name(std::string_view command) {
  if (command.find("lex") != std::string_view::npos) return RangeBy::kName;
  return command.ends_with("score") || command == "zcount" ? RangeBy::kScore : RangeBy::kRank;
}

struct RangeOptions {
  RangeBy by = RangeBy::kRank;
  bool descends = false;
  bool with_scores = false;
  std::int64_t offset = 0;
  std::int64_t limit = -1;
};

RangeOptions parse_range_options(CollectionCall& call, int first) {
  RangeOptions options{range_in_name(call.name()), call.name().starts_with("zrev")};
  const bool is_general = call.name() == "zrange" || call.spec().stores();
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

}  // namespace

void run_zadd(CollectionCall& call, Value& reply) {
  const ZaddOptions options = parse_zadd_options(call);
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

void run_zrank(CollectionCall& call, Value& reply) {
  const Collection& set = call.open();
  const auto member = set.find(call.text(2));
  if (!member) return set_null(reply);
  const std::uint64_t rank = set.count_below(member->score(), call.text(2));
  set_count(reply, call.name() == "zrank" ? rank : set.size() - 1 - rank);
}

void run_zcount(CollectionCall& call, Value& reply) {
  set_count(reply, open_range(call, 1, range_in_name(call.name())).second.count);
}

void run_zremrange(CollectionCall& call, Value& reply) {
  const auto [set, ranks] = open_range(call, 1, range_in_name(call.name()));
  set.erase(ranks);
  if (ranks.count > 0) call.changed(1, call.name());
  set_count(reply, ranks.count);
}

void run_zrange(CollectionCall& call, Value& reply) {
  const int key = call.spec().stores() ? 2 : 1;
  const RangeOptions options = parse_range_options(call, key + 3);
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
  call.changed(1, "zrangestore");
  set_count(reply, ranks.count);
}

}  // namespace steward::kv
