#include "gateway/commands/colliding_arguments.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "gateway/commands/local_commands.h"

namespace steward::gateway {
namespace {

using Spelling = std::function<std::string(int)>;

kv::Command call_with(int count, const Spelling& spell, const char* name = "EVALSHA") {
  kv::Command command;
  command.add_args(name);
  command.add_args(std::string(40, 'a'));
  command.add_args("0");
  for (int i = 0; i < count; ++i) command.add_args(spell(i));
  return command;
}

bool refuses_call_with(int count, const Spelling& spell) {
  return check_script_arguments(call_with(count, spell)).has_value();
}

// Of 32 bytes, Lua hashes only those at odd positions.
std::string in_unhashed_bytes(int number) {
  std::string text;
  for (const char digit : fmt::format("{:016}", number)) text += {digit, '-'};
  return text;
}

TEST(CollidingArguments, AreRefusedOnceTheyCostSeconds) {
  EXPECT_FALSE(refuses_call_with(20'000, in_unhashed_bytes));
  for (const char* name : {"EVALSHA", "eval"}) {
    const kv::Command call = call_with(25'000, in_unhashed_bytes, name);
    const auto error = check_command(look_up(call), call);
    EXPECT_TRUE(error.value_or("").starts_with("ERR too many keys and arguments")) << name;
  }
  const kv::Command other = call_with(25'000, in_unhashed_bytes, "DEL");
  EXPECT_FALSE(check_command(look_up(other), other));
}

TEST(CollidingArguments, SeveralChainsAddUp) {
  EXPECT_TRUE(refuses_call_with(48'000, [](int i) {
    std::string text = in_unhashed_bytes(i);
    text.back() = static_cast<char>('a' + i % 4);
    return text;
  }));
}

TEST(CollidingArguments, ARepeatedArgumentSearchesItsChainButDoesNotLengthenIt) {
  EXPECT_FALSE(refuses_call_with(49'000, [](int) { return in_unhashed_bytes(0); }));
  EXPECT_TRUE(refuses_call_with(49'000, [](int i) { return in_unhashed_bytes(i % 8000); }));
}

TEST(CollidingArguments, NumberedKeysOfTheLargestRequestsPass) {
  EXPECT_FALSE(refuses_call_with(130'000, [](int i) { return std::to_string(i); }));
  EXPECT_FALSE(
      refuses_call_with(49'000, [](int i) { return "-" + in_unhashed_bytes(i).substr(0, 31); }));
  for (const int length : {16, 24, 27, 40, 60, 100, 130, 250, 1000, 10'000}) {
    const std::string common(static_cast<std::size_t>(length), 'x');
    const int count = 2'000'000 / (length + 14);
    EXPECT_FALSE(refuses_call_with(count, [&](int i) { return common + std::to_string(i); }))
        << length;
    EXPECT_FALSE(refuses_call_with(count, [&](int i) { return std::to_string(i) + common; }))
        << length;
  }
}

}  // namespace
}  // namespace steward::gateway
