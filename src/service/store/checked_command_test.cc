#include "service/request/checked_command.h"

#include <gtest/gtest.h>

#include <tuple>
#include <type_traits>
#include <utility>

#include "service/commands/command_table.h"
#include "service/store/parsed_request.h"
#include "service/testing/guarded_store_case.h"

namespace steward::kv {

namespace {

using Facts = std::tuple<const char*, int, ReadHandler, Feature, Subject, Flags, Keys, ReplySize,
                         Work, Event, Help>;
constexpr std::size_t kFacts = std::tuple_size_v<Facts>;

template <std::size_t kOmitted, std::size_t... kPlace>
constexpr bool is_row_without(std::index_sequence<kPlace...> /*places*/) {
  return std::is_constructible_v<
      CommandSpec, std::tuple_element_t<kPlace + (kPlace >= kOmitted ? 1 : 0), Facts>...>;
}

template <std::size_t... kOmitted>
constexpr bool needs_each(std::index_sequence<kOmitted...> /*facts*/) {
  return (!is_row_without<kOmitted>(std::make_index_sequence<kFacts - 1>()) && ...);
}

static_assert(is_row_without<kFacts>(std::make_index_sequence<kFacts>()));
static_assert(needs_each(std::make_index_sequence<kFacts>()));
// Empty braces cannot stand for a fact either.
static_assert(!std::is_default_constructible_v<Stated<Work>> &&
              !std::is_default_constructible_v<Help>);

TEST(CheckedCommand, AnInvalidCommandKeepsItsPlaceAndNamesItsProblem) {
  using Problem = CheckedCommand::Problem;
  const Bytes large(limits::kMaxValueBytes + 1, 'x');
  const Request request =
      request_of_lines({"HGET h a", "GET", "SET " + large + " 1", "SET a " + large, "gEt a"});
  std::vector<Problem> found;
  for (const CheckedCommand& one : check(request, Rules::oldest()).commands)
    found.push_back(one.problem());
  EXPECT_EQ(found, (std::vector{Problem::kUnknown, Problem::kArity, Problem::kLongKey,
                                Problem::kLongValue, Problem::kNone}));
}

TEST(CheckedCommand, TheUseOfAKeyFollowsFromItsPositionAndFromOptions) {
  const Request request = request_of_lines({"ZUNIONSTORE a 2 b a", "SET c 1", "SET d 1 GET"});
  std::string uses;
  for (const CheckedCommand& one : check(request, Rules::newest()).commands) {
    one.for_each_key([&uses](const Bytes& key, const Use& use) {
      uses += key + (use.needs.read ? "R" : "") + (use.needs.write ? "W " : " ");
    });
  }
  EXPECT_EQ(uses, "aW bR aR cW dRW ");
}

// A permit has its own list of these commands, which has to agree with their rows.
TEST(CheckedCommand, RequestsThatAreNoCommandsNeedTheCategoriesOfTheirPrecedents) {
  for (const CommandSpec& spec : commands()) {
    for (const std::string_view category : kCategories) {
      AccessRule rule = open_rule();
      rule.add_commands("-@" + Bytes(category));
      for (const CommandSpec& other : commands()) {
        if (&other != &spec) rule.add_commands((other.blocks() ? "-" : "+") + Bytes(other.name));
      }
      const Permit permit(&rule, nullptr);
      const bool may_run = allows_command(rule, spec.name, spec.categories);
      EXPECT_EQ(!permit.check_wait("a", Rules::newest()), may_run && spec.blocks()) << spec.name;
      EXPECT_EQ(permit.may_read_everything(Rules::newest()),
                may_run || !has_word("get hscan sscan lrange zscan xrange", spec.name));
      EXPECT_EQ(permit.may_write_everything(Rules::newest()),
                may_run || !has_word("set hset sadd rpush zadd xadd", spec.name));
    }
  }
}

TEST(ParsedRequest, FollowsTheRulesThatAreAskedForAndKeepsNothingOfAMalformedPayload) {
  Request request;
  request.add_commands()->add_args("hlen");
  request.mutable_commands(0)->add_args("key");
  const ParsedRequest sound(request.SerializeAsString());
  EXPECT_TRUE(sound.checked(Rules::newest()).commands.at(0).is_valid());
  EXPECT_FALSE(sound.checked(Rules::oldest()).commands.at(0).is_valid());
  const ParsedRequest malformed(request.SerializeAsString() + "\xff");
  EXPECT_EQ(malformed.error(), kMalformedRequest);
  EXPECT_TRUE(malformed.request().commands().empty());
}

}  // namespace
}  // namespace steward::kv
