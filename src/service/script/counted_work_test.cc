// The price of a script follows the work that Lua does for it.

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <cstring>
#include <vector>

#include "service/script/interpreter.h"
#include "service/script/lua_hooks.h"

namespace steward::script {
namespace {

constexpr BytesView kReleaseLock =
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

Bytes repeated(BytesView text, int times) {
  Bytes copies;
  for (int i = 0; i < times; ++i) copies += text;
  return copies;
}

class CountedWork : public testing::Test {
 protected:
  // The command `keys` returns `listed_`, `stop` ends the script, and all others return null.
  Outcome run(BytesView source, const std::vector<Bytes>& arguments = {}) {
    const std::vector<BytesView> keys = {"lock"};
    const std::vector<BytesView> views(arguments.begin(), arguments.end());
    const Commands commands = [this](const std::vector<Bytes>& words, std::uint64_t& /*work*/) {
      if (words[0] == "stop") return Reply{Reply::Kind::kLimit, "ERR stopped"};
      Reply reply{words[0] == "keys" ? Reply::Kind::kArray : Reply::Kind::kNull};
      for (const Bytes& key : listed_) reply.elements.push_back({Reply::Kind::kBulk, key});
      return reply;
    };
    return interpreter_.run(rules_, source, keys, views, commands);
  }

  // What a step adds to a script that runs it once, after the setup.
  std::uint64_t price_of(BytesView step, BytesView setup) {
    const Bytes source = fmt::format("local r {} for _ = 1, ARGV[1] do {} end", setup, step);
    const Outcome once = run(source, {"1"});
    const Outcome twice = run(source, {"2"});
    EXPECT_EQ(twice.reply.kind, Reply::Kind::kNull) << step << ": " << twice.reply.text;
    return twice.work - once.work;
  }

  Rules rules_ = Rules::newest();
  Interpreter interpreter_;
  std::vector<Bytes> listed_;
};

TEST_F(CountedWork, ArgumentsThatCollideInLuasOwnHashCostNoMoreThanOthers) {
  std::vector<Bytes> ordinary;
  std::vector<Bytes> colliding;
  for (int i = 0; i < 49'000; ++i) {
    ordinary.emplace_back();
    colliding.emplace_back();
    for (const char digit : fmt::format("{:016}", i)) {
      ordinary.back() += {'-', digit};
      colliding.back() += {digit, '-'};
    }
  }
  for (const Outcome& outcome : {run(kReleaseLock, ordinary), run(kReleaseLock, colliding)}) {
    EXPECT_EQ(outcome.reply.kind, Reply::Kind::kInteger) << outcome.reply.text;
    EXPECT_LT(outcome.work, kMaxWork / 4);
  }
}

TEST_F(CountedWork, StringsThatCollideInTheWholeHashMeetTheLimitWhileTheyArePushed) {
  std::vector<Bytes> colliding;
  Bytes text(32, '-');
  for (std::uint64_t i = 0; colliding.size() < 3500; ++i) {
    std::memcpy(text.data(), &i, sizeof i);
    if (hooks::hash_all(text.data(), text.size()) % 4096 == 0) colliding.push_back(text);
  }
  const Outcome of_arguments = run("return 1", colliding);
  listed_ = colliding;
  for (const Outcome& outcome : {of_arguments, run("pcall(redis.call, 'keys') return 1")}) {
    EXPECT_EQ(outcome.end, Outcome::End::kOverLimit);
    EXPECT_LT(outcome.work, kMaxWork + 100);
  }
}

TEST_F(CountedWork, TheLengthOfATablePaysForItsSearch) {
  constexpr BytesView kSource = R"(
    local n, t = 65536, {}
    for k = 1, 15 do t[(n + 1) * 2 ^ k] = true end
    for i = 1, n + ARGV[1] do t[i] = true end
    local x for i = 1, ARGV[2] do x = #t end return x)";
  EXPECT_EQ(run(kSource, {"0", "100000"}).reply.integer, 65536);
  EXPECT_EQ(run(kSource, {"1", "8"}).reply.integer, 65537);
  const Outcome stalling = run(kSource, {"1", "800"});
  EXPECT_EQ(stalling.end, Outcome::End::kOverLimit);
  EXPECT_LT(stalling.work, kMaxWork + 100);
}

// These keys collide only once the table has grown to 65,536 entries.
TEST_F(CountedWork, TheLimitInterruptsARehash) {
  constexpr BytesView kSource = "local t = {} for i = 1, ARGV[1] do t[2^52 + i * 65535] = i end";
  EXPECT_EQ(run(kSource, {"32768"}).end, Outcome::End::kReturned);
  const Outcome grown = run(kSource, {"32769"});
  EXPECT_EQ(grown.end, Outcome::End::kOverLimit);
  EXPECT_LT(grown.work, kMaxWork + 100);
}

TEST_F(CountedWork, OneStepPaysForEachThingThatItWalks) {
  const Bytes colliding = "local t = {} for i = 1, 1000 do t[2^52 + i * 2^32 + 2^20 - i] = i end ";
  const Bytes chained = "for i = 1, 90 do t = setmetatable({}, {__index = t, __newindex = t}) end ";
  const Bytes emptied = "for k in pairs(t) do t[k] = nil end";
  const Bytes text = "local s = ('1'):rep(80000) local u = s .. '0'";
  struct Row {
    Bytes step;
    Bytes setup;
    std::uint64_t least;
  };
  for (const Row& row : std::vector<Row>{
           {"r = t[2^52 + 2^20]", colliding, 4000},
           {"r = t.absent", "local t = {} " + chained, 1200},
           {"r = next(t)", "local t = {} for i = 1, 5000 do t[i] = i end " + emptied, 8192},
           {"r = next(t)", "local t = {} for i = 1, 5000 do t[-i] = i end " + emptied, 16384},
           {"r = s < u", text, 10'000},
           {"r = s .. '0'", text, 40'000},
           {"r = s + 0", text, 320'000},
           {"r = ('').find('', s)", text, 320'000},
           {"r = s:upper()", text, 160'000},
           {"r = ('%.99f'):format(1e308)", "", 1600},
           {"r = x ^ x", "local x = 0.3", 100},
           {"r = x ^ 3", "local x = 105000.5", 16384},
           {"r = math.fmod(1e300, 1e-300)", "", 7000},
           {"pcall(f)",
            "local function f() if r then " + repeated("r=-r ", 5000) + "end r=(r+1).x end",
            10'000},
           {"pcall(f, 50)",
            "local function f(n) ('a'):gsub('.', function() f(n > 0 and n - 1) end) end", 200'000},
       }) {
    EXPECT_GE(price_of(row.step, row.setup), row.least) << row.step;
  }
}

// 105000.5^3 lies exactly between two doubles, and 10^-320 is subnormal.
TEST_F(CountedWork, NoPowerCostsMoreThanInVersion8) {
  const auto saving_of = [this](BytesView step) {
    rules_ = Rules(8);
    const std::uint64_t before = price_of(step, "local x = 10");
    rules_ = Rules::newest();
    return before - price_of(step, "local x = 10");
  };
  for (const char* step :
       {"r = x ^ 2", "r = (x + 104990.5) ^ 3", "r = x ^ -320", "r = (-x) ^ 0.3"}) {
    EXPECT_EQ(saving_of(step), 0U) << step;
  }
  for (const char* step :
       {"r = x ^ 0.3", "r = x ^ 23", "r = math.pow(x, -3)", "r = x ^ -1e6", "r = 0 ^ (1 / x)"}) {
    EXPECT_EQ(saving_of(step), 16'320U) << step;
  }
}

// The sign of 0/0 differs between processors. These keys collide with the bits of a negative NaN.
TEST_F(CountedWork, ThePriceOfALookupIgnoresTheSignOfNan) {
  const Bytes setup =
      "local t = {} for i = 1, 257 do t[2^52 + i * 2^32 + 0xbcc80000 - i] = i end "
      "local a = tonumber('nan') local b = -a";
  EXPECT_EQ(price_of("r = t[a]", setup), price_of("r = t[b]", setup));
}

TEST_F(CountedWork, PassingVarargsPaysForEachValue) {
  constexpr BytesView kSource = R"(
    local function pass(n, ...) if n > 0 then return pass(n - 1, ...) end end
    pass(10000, unpack({}, 1, ARGV[1])))";
  EXPECT_EQ(run(kSource, {"5"}).end, Outcome::End::kReturned);
  EXPECT_EQ(run(kSource, {"2000"}).end, Outcome::End::kOverLimit);
}

TEST_F(CountedWork, TheCallsAndStepsOfAPatternShareOneBudget) {
  const Outcome outcome = run("('a'):rep(1e5):find('a*a*a*a*a*%a%a%ab')");
  EXPECT_EQ(outcome.end, Outcome::End::kOverLimit);
  EXPECT_LT(outcome.work, kMaxWork + 100);
}

TEST_F(CountedWork, AStopPaysForEachCallThatItUnwinds) {
  constexpr BytesView kSource = R"(
    local function f(n) if n > 0 then pcall(f, n - 1) else redis.call(ARGV[2]) end end
    f(ARGV[1] + 0))";
  const auto price_at = [&](const Bytes& depth) {
    return static_cast<double>(run(kSource, {depth, "stop"}).work) -
           static_cast<double>(run(kSource, {depth, "ping"}).work);
  };
  EXPECT_NEAR(price_at("0"), 3 * hooks::kUnwoundCall, 1000);
  EXPECT_NEAR(price_at("150"), 153 * hooks::kUnwoundCall, 20'000);
}

TEST_F(CountedWork, TheCompilerPaysForItsLists) {
  const auto compile = [this](const Bytes& source) {
    return interpreter_.compile(Rules::newest(), source).end;
  };
  EXPECT_EQ(compile("local x " + repeated("x=x or x ", 7000)), Outcome::End::kReturned);
  EXPECT_EQ(compile("local x return x" + repeated(" or x", 12'000)), Outcome::End::kOverLimit);
}

TEST_F(CountedWork, ManyStringsAndLongOnesMakeNoInstructionDearer) {
  for (const char* source : {
           "local t = {} for i = 1, 20000 do t[i] = 'k' .. i end",
           "local s, n = ('x'):rep(1e5), 0 for i = 1, 1e6 do n = n + i end",
           "for i = 1, 10000 do redis.call('set', 'key:' .. i, i) end",
       }) {
    const Outcome outcome = run(source);
    EXPECT_EQ(outcome.reply.kind, Reply::Kind::kNull) << source << ": " << outcome.reply.text;
  }
}

// A transaction has 16 million units, and the command itself costs about 2,000.
TEST_F(CountedWork, FourHundredShortScriptsFitInATransaction) {
  EXPECT_LT(run(kReleaseLock, {"owner"}).work + 2000, 16'000'000 / 400);
}

}  // namespace
}  // namespace steward::script
