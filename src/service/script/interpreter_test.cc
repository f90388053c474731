#include "service/script/interpreter.h"

#include <gtest/gtest.h>

#include <stdexcept>
#include <string>

namespace steward::script {
namespace {

class Scripts : public testing::TestWithParam<std::uint32_t> {
 protected:
  Outcome run(BytesView source) {
    return interpreter_.run(Rules(GetParam()), source, {}, {}, commands_);
  }
  Bytes text_of(BytesView source) { return run(source).reply.text; }

  Interpreter interpreter_;
  Commands commands_ = [](std::vector<Bytes> words, std::uint64_t& /*work*/) {
    return Reply{Reply::Kind::kBulk, words.back()};
  };
};

INSTANTIATE_TEST_SUITE_P(Version, Scripts, testing::Values(7U, 8U, kNewestRules),
                         testing::PrintToStringParamName());

TEST_P(Scripts, NothingEscapesTheLimits) {
  // Version 7 compares the pieces between NULs one by one. Later versions compare whole strings.
  const char* const compares_nuls =
      Rules(GetParam()).has(Feature::kCountedScriptWork)
          ? "local s = string.rep('\\0', 1e5) for i = 1, 1e4 do local b = s < s end"
          : "local s = string.rep('\\0', 1e5) for i = 1, 1e3 do local b = s < s end";
  for (const char* source : {
           "while true do end",
           "while true do pcall(function() while true do end end) end",
           "xpcall(function() while true do end end, function() while true do end end)",
           "xpcall(error, function() while true do end end) return 1",
           "pcall(string.rep, 'x', 1e8) return 1",
           "local s = 'x' while true do pcall(function() s = s .. s end) end",
           "local t = {} for i = 1, 1e9 do t[i] = {} end",
           "string.rep('', 2^31 - 1)",
           "string.find(string.rep('a', 1e4), '.-.-.-.-.-b')",
           "local s = string.rep('a', 1e5) return (s .. s):find(s .. 'b', 1, true)",
           "local s = string.rep('a', 1e4) return s:gsub('.', s)",
           "unpack({}, -2^31, 2^31 - 1)",
           "table.insert({}, -2^31, 1)",
           "local s = string.rep('a', 1e6) for i = 1, 1e5 do local t = s .. s end",
           compares_nuls,
           "local t = {} for i = 1, 30 do t = {t, t} end return t",
           "while true do redis.pcall('ping') end",
       }) {
    const Outcome outcome = run(source);
    EXPECT_EQ(outcome.end, Outcome::End::kOverLimit) << source << ": " << outcome.reply.text;
  }
  EXPECT_EQ(text_of("return 'still usable'"), "still usable");
}

TEST_P(Scripts, OrdinaryWorkStaysWithinThem) {
  for (const char* source : {
           "local n = 0 for i = 1, 1e6 do n = n + i end",
           "local t = {} for i = 1, 1e5 do t[i] = i end",
           "for i = 1, 5000 do redis.call('set', 'key:' .. i, i) end",
           "local t = {} for i = 1, 5000 do t[i] = i * 7919 % 5003 end table.sort(t)",
           "local s = string.rep('a', 2^19) return #redis.call('echo', s)",
       }) {
    const Outcome outcome = run(source);
    EXPECT_NE(outcome.reply.kind, Reply::Kind::kError) << source << ": " << outcome.reply.text;
  }
}

TEST_P(Scripts, DeepRecursionIsAnError) {
  EXPECT_EQ(run("local function f() return 1 + f() end f()").reply.kind, Reply::Kind::kError);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "C stack overflow",
                      text_of("local function f() string.gsub('a', '.', f) end f()"));
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "pattern too complex",
                      text_of("string.rep('a', 1e4):find(string.rep('a?', 1e4))"));
}

TEST_P(Scripts, ReachNothingThatDiffersBetweenServers) {
  for (const char* source :
       {"os.time()", "math.random()", "string.dump(function() end)", "('').dump(function() end)",
        "loadstring('return 1')", "collectgarbage('count')", "return {double = 0.5}", "\x1bLua"}) {
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "Steward does not support", text_of(source));
  }
  for (const char* name : {"io", "debug", "print", "getfenv", "newproxy", "dofile", "require"}) {
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "nonexistent global",
                        text_of(Bytes("return ") + name));
  }
  EXPECT_EQ(text_of("return tostring({}) .. tostring(tostring)"), "tablefunction");
}

TEST_P(Scripts, LeaveNothingBehind) {
  run("string.upper = nil rawset(_G, 'left', 1)");
  EXPECT_EQ(text_of("return string.upper(tostring(rawget(_G, 'left')))"), "NIL");
}

TEST_P(Scripts, TheOrderOfTableKeysAndTheWorkAreTheSameInEveryArena) {
  const char* source =
      "local t, out = {}, '' for i = 1, 12 do t[{}] = i end "
      "for _, i in pairs(t) do out = out .. i .. ' ' end return out";
  run("local s = string.rep('x', 1e5)");
  const Outcome ours = run(source);
  const Outcome theirs = Interpreter().run(Rules(GetParam()), source, {}, {}, commands_);
  EXPECT_EQ(ours.reply.text, theirs.reply.text);
  EXPECT_EQ(ours.work, theirs.work);
}

// Both have corrupted memory in Lua 5.1.5.
TEST_P(Scripts, ManyParametersAndWideRangesAreSafe) {
  Bytes parameters;
  for (int i = 0; i < 190; ++i) parameters += "a" + std::to_string(i) + ",";
  EXPECT_EQ(text_of("local function f(n, " + parameters +
                    "...) local _ = ... return n > 0 and "
                    "tostring(a189) .. f(n - 1) or '' end return f(3)"),
            "nilnilnil");
  EXPECT_EQ(text_of("return unpack({[2^31 - 1] = 'last'}, 2^31 - 1, 2^31 - 1)"), "last");
  EXPECT_EQ(run("return unpack({1}, 0, 2^31 - 1)").end, Outcome::End::kOverLimit);
}

TEST_P(Scripts, AnExceptionOfACommandPassesThroughPcall) {
  commands_ = [](const std::vector<Bytes>& /*words*/, std::uint64_t& /*work*/) -> Reply {
    throw std::runtime_error("damaged records");
  };
  EXPECT_THROW(run("pcall(redis.call, 'get', 'a') return 1"), std::runtime_error);
}

}  // namespace
}  // namespace steward::script
