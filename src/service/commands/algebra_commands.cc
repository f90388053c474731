// Unions, intersections and differences of sets and sorted sets, which are returned, stored or
// counted.

#include <algorithm>
#include <cmath>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "service/commands/collection_call.h"
#include "service/commands/command_groups.h"
#include "service/request/scores.h"

namespace steward::kv {
namespace {

enum class Algebra : std::uint8_t { kUnion, kIntersection, kDifference, kSharedCount };
enum class Aggregate : std::uint8_t { kSum, kMin, kMax };

struct Operand {
  const Collection* set = nullptr;
  std::uint64_t size = 0;
  double weight = 1;
};

struct Formula {
  std::vector<Operand> operands;
  Aggregate aggregate = Aggregate::kSum;
  bool with_scores = false;
  std::uint64_t limit = 0;  // 0 is none.
};

// The names point into the operands, which do not change.
using Scored = std::vector<std::pair<double, BytesView>>;

bool has_scores(const CollectionCall& call) { return call.spec().type == KeyType::kSortedSet; }

// Returns the positions of the first operand and of the first option.
std::pair<int, int> find_operands(CollectionCall& call) {
  const int first = call.spec().keys.count_at + 1;
  if (first == 1) return {call.spec().stores() ? 2 : 1, call.words()};
  if (has_scores(call) && call.integer(first - 1) < 1) {
    call.fail("ERR at least 1 input key is needed for '" + std::string(call.spec().name) +
              "' command");
  }
  const std::uint64_t keys = call.count(first - 1, 1, "ERR numkeys should be greater than 0");
  if (std::cmp_greater(keys, call.words() - first)) {
    call.fail(has_scores(call) ? kSyntaxError
                               : "ERR Number of keys can't be greater than number of args");
  }
  return {first, first + (call.goes_on() ? static_cast<int>(keys) : 0)};
}

void open_operands(CollectionCall& call, int first, int end, Formula& formula) {
  for (int key = first; key < end && call.goes_on(); ++key) {
    const bool is_plain = call.type_of(key) == KeyType::kSet;
    const Collection& set = is_plain ? call.open(key, KeyType::kSet) : call.open(key);
    formula.operands.push_back({&set, set.size()});
  }
}

// Returns the position of the last weight.
int parse_weights(CollectionCall& call, int position, Formula& formula) {
  if (std::ssize(formula.operands) >= call.words() - position) call.fail(kSyntaxError);
  for (Operand& operand : formula.operands) {
    const auto weight = parse_score(call.text(++position));
    if (!weight) call.fail("ERR weight value is not a float");
    operand.weight = weight.value_or(1);
  }
  return position;
}

Aggregate parse_aggregate(CollectionCall& call, int position) {
  if (call.says(position, "sum")) return Aggregate::kSum;
  return call.choice(position, "min", "max") ? Aggregate::kMax : Aggregate::kMin;
}

Formula parse_formula(CollectionCall& call, Algebra algebra) {
  Formula formula;
  const auto [first, end] = find_operands(call);
  // Redis checks the types before the options only for sorted sets.
  if (has_scores(call)) open_operands(call, first, end, formula);
  const bool counts = algebra == Algebra::kSharedCount;
  const bool combines = !counts && algebra != Algebra::kDifference;
  for (int i = end; i < call.words() && call.goes_on(); ++i) {
    if (combines && call.says(i, "weights")) {
      i = parse_weights(call, i, formula);
    } else if (combines && call.says(i, "aggregate")) {
      formula.aggregate = parse_aggregate(call, ++i);
    } else if (counts && call.says(i, "limit")) {
      formula.limit = call.count(++i, 0, "ERR LIMIT can't be negative");
    } else if (!counts && !call.spec().stores() && call.says(i, "withscores")) {
      formula.with_scores = true;
    } else {
      call.fail(kSyntaxError);
    }
  }
  if (!has_scores(call)) open_operands(call, first, end, formula);
  return formula;
}

// The product is rounded by itself, also where a processor could fuse it with the next sum.
double weighted(const Operand& operand, const Member& member) {
  const volatile double product = operand.weight * member.score();
  return product;
}

double zero_if_nan(double score) { return std::isnan(score) ? 0 : score; }

double combine(Aggregate aggregate, double so_far, double score) {
  if (aggregate == Aggregate::kSum) return zero_if_nan(so_far + score);
  return (aggregate == Aggregate::kMin ? score < so_far : score > so_far) ? score : so_far;
}

// Keeping a name, and comparing it with others, has this price.
void charge_for_sorting(CollectionCall& call, BytesView name) {
  call.charge(Draft::kPricePerStep + name.size());
}

Scored union_of(CollectionCall& call, const Formula& formula) {
  std::map<BytesView, double> scores;
  for (const Operand& operand : formula.operands) {
    if (!call.goes_on()) break;
    operand.set->walk([&](const Member& member) {
      const double score = zero_if_nan(weighted(operand, member));
      const auto [known, is_new] = scores.try_emplace(member.name(), score);
      if (!is_new) known->second = combine(formula.aggregate, known->second, score);
      charge_for_sorting(call, known->first);
      return true;
    });
  }
  Scored result;
  for (const auto& [name, score] : scores) result.emplace_back(score, name);
  return result;
}

// The members of the first operand that all others have, or that none of them has.
Scored filter_first(CollectionCall& call, const Formula& formula, bool others_have_them) {
  Scored result;
  const Operand& first = formula.operands.front();
  first.set->walk([&](const Member& member) {
    const BytesView name = member.name();
    double score = zero_if_nan(weighted(first, member));
    for (const Operand& other : std::span(formula.operands).subspan(1)) {
      const auto found = other.set->find(name);
      if (found.has_value() != others_have_them || !call.goes_on()) return true;
      if (found) score = combine(formula.aggregate, score, weighted(other, *found));
    }
    charge_for_sorting(call, name);
    result.emplace_back(score, name);
    return result.size() != formula.limit;
  });
  return result;
}

void store_result(CollectionCall& call, const Scored& result) {
  Collection& target = call.replace(1, call.spec().type);
  for (const auto& [score, name] : result) {
    if (!call.goes_on()) return;
    has_scores(call) ? target.set_score(name, score) : static_cast<void>(target.put(name));
  }
  call.changed();
}

void return_result(CollectionCall& call, Scored result, bool with_scores, Value& reply) {
  if (has_scores(call)) std::ranges::sort(result);
  Values& out = with_scores        ? *reply.mutable_pairs()
                : has_scores(call) ? *reply.mutable_array()
                                   : *reply.mutable_set();
  for (const auto& [score, name] : result) {
    if (!call.goes_on()) return;
    call.set_bulk(*out.add_values(), name);
    if (with_scores) call.set_score(*out.add_values(), score);
  }
}

template <Algebra kAlgebra>
void run_algebra(CollectionCall& call, Value& reply) {
  Formula formula = parse_formula(call, kAlgebra);
  const bool subtracts = kAlgebra == Algebra::kDifference;
  if (!call.goes_on()) return;
  // Redis begins with the smallest operand, and the order decides how sums are rounded.
  if (!subtracts) std::ranges::stable_sort(formula.operands, {}, &Operand::size);
  Scored result = kAlgebra == Algebra::kUnion ? union_of(call, formula)
                                              : filter_first(call, formula, !subtracts);
  if (!call.goes_on()) return;
  if (call.spec().stores()) store_result(call, result);
  if (call.spec().stores() || kAlgebra == Algebra::kSharedCount)
    return set_count(reply, result.size());
  return_result(call, std::move(result), formula.with_scores, reply);
}

}  // namespace

namespace row {

// clang-format off
constexpr CommandSpec kAlgebraCommands[] = {
  {"sdiff", -2, run_algebra<Algebra::kDifference>, Feature::kCollections, kOnSets, {kReadOnly},
   many_keys(kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"1.0.0", "O(N log N)", "Returns the difference of sets"}},
  {"sdiffstore", -3, run_algebra<Algebra::kDifference>, Feature::kCollections, kOnSets,
   {kWrite, kDenyOom}, key_and_sources(kStores), kShortReply, Work::kWholeCollections,
   event("sdiffstore"),
   {"1.0.0", "O(N log N)", "Stores the difference of sets"}},
  {"sinter", -2, run_algebra<Algebra::kIntersection>, Feature::kCollections, kOnSets, {kReadOnly},
   many_keys(kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"1.0.0", "O(N log N)", "Returns the intersection of sets"}},
  {"sintercard", -3, run_algebra<Algebra::kSharedCount>, Feature::kCollections, kOnSets,
   {kReadOnly}, keys_counted_at(1, kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"7.0.0", "O(N log N)", "Counts the members that sets share"}},
  {"sinterstore", -3, run_algebra<Algebra::kIntersection>, Feature::kCollections, kOnSets,
   {kWrite, kDenyOom}, key_and_sources(kUpdates), kShortReply, Work::kWholeCollections,
   event("sinterstore"),
   {"1.0.0", "O(N log N)", "Stores the intersection of sets"}},
  {"sunion", -2, run_algebra<Algebra::kUnion>, Feature::kCollections, kOnSets, {kReadOnly},
   many_keys(kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"1.0.0", "O(N log N)", "Returns the union of sets"}},
  {"sunionstore", -3, run_algebra<Algebra::kUnion>, Feature::kCollections, kOnSets,
   {kWrite, kDenyOom}, key_and_sources(kStores), kShortReply, Work::kWholeCollections,
   event("sunionstore"),
   {"1.0.0", "O(N log N)", "Stores the union of sets"}},
  {"zdiff", -3, run_algebra<Algebra::kDifference>, Feature::kCollections, kOnSortedSets,
   {kReadOnly}, keys_counted_at(1, kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"6.2.0", "O(N log N)", "Returns the difference of sorted sets"}},
  {"zdiffstore", -4, run_algebra<Algebra::kDifference>, Feature::kCollections, kOnSortedSets,
   {kWrite, kDenyOom}, key_and_counted_sources(kStores), kShortReply, Work::kWholeCollections,
   event("zdiffstore"),
   {"6.2.0", "O(N log N)", "Stores the difference of sorted sets"}},
  {"zinter", -3, run_algebra<Algebra::kIntersection>, Feature::kCollections, kOnSortedSets,
   {kReadOnly}, keys_counted_at(1, kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"6.2.0", "O(N log N)", "Returns the intersection of sorted sets"}},
  {"zintercard", -3, run_algebra<Algebra::kSharedCount>, Feature::kCollections, kOnSortedSets,
   {kReadOnly}, keys_counted_at(1, kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"7.0.0", "O(N log N)", "Counts the members that sorted sets share"}},
  {"zinterstore", -4, run_algebra<Algebra::kIntersection>, Feature::kCollections, kOnSortedSets,
   {kWrite, kDenyOom}, key_and_counted_sources(kStores), kShortReply, Work::kWholeCollections,
   event("zinterstore"),
   {"2.0.0", "O(N log N)", "Stores the intersection of sorted sets"}},
  {"zunion", -3, run_algebra<Algebra::kUnion>, Feature::kCollections, kOnSortedSets, {kReadOnly},
   keys_counted_at(1, kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"6.2.0", "O(N log N)", "Returns the union of sorted sets"}},
  {"zunionstore", -4, run_algebra<Algebra::kUnion>, Feature::kCollections, kOnSortedSets,
   {kWrite, kDenyOom}, key_and_counted_sources(kStores), kShortReply, Work::kWholeCollections,
   event("zunionstore"),
   {"2.0.0", "O(N log N)", "Stores the union of sorted sets"}},
};
// clang-format on

}  // namespace row

CommandGroup algebra_commands() { return row::kAlgebraCommands; }

}  // namespace steward::kv
