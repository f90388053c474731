// Servers would fork if a result or a price changed within one cluster version, for example through
// another compiler or a change to cmake/lua.patch. The outcomes of version 7 were recorded with
// Debian's liblua5.1-c++ 5.1.5-9, which release 0.3 uses.

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "service/script/interpreter.h"

namespace steward::script {
namespace {

struct Recorded {
  std::uint64_t work;
  BytesView reply;  // its first 64 bytes
};

struct Recording {
  BytesView source;
  Recorded in_version_7;
  Recorded in_version_8;
};

constexpr auto kRecordings = std::to_array<Recording>({
    {"return 1", {40280, "1"}, {28840, "1"}},
    {"local t, r = {}, '' for i = 1, 12 do t[{}] = i end for _, i in pairs(t) do r = r .. i .."
     " ' ' end return r",
     {47497, "9 6 4 3 7 5 12 8 2 1 10 11 "},
     {42796, "5 8 2 1 10 9 6 12 4 3 7 11 "}},
    {"local t, r = {}, '' for i = 1, 9 do t[('x'):rep(40) .. i] = i end for _, i in pairs(t) "
     "do r = r .. i end return r",
     {49597, "315946827"},
     {46530, "637524918"}},
    {"local t, r = {}, '' for i = 1, 9 do t['k' .. i] = i t[i / 7] = -i end for _, i in "
     "pairs(t) do r = r .. i end return r",
     {49264, "-7-1-2-4-8-9-59-3-632816745"},
     {48100, "-7-1-2-4-8-9-59-3-632816745"}},
    {"local t = {} for i = 1, 3000 do t[i] = 'k' .. i * 7919 % 5003 end table.sort(t) return "
     "t[1500]",
     {7253832, "k3249"},
     {4203659, "k3249"}},
    {"local t = {} for i = 1, 20000 do t[i] = 'k' .. i end return #t",
     {32000815, "ERR script exceeds its limit on instructions, and has changed no"},
     {5965420, "20000"}},
    {"local t = {} for i = 1, 300 do t[2^52 + i * 2^32 + 2^20 - i] = i end return t[2^52 + "
     "2^32 + 2^20 - 1]",
     {75342, "1"},
     {443842, "1"}},
    {"local t = {} for i = 0, 31 do t[2^i] = true end return #t", {43922, "4"}, {38598, "4"}},
    {"local t = {x = 1} for i = 1, 100 do t = setmetatable({}, {__index = t}) end return "
     "select(2, pcall(function() return t.x end))",
     {76897, "user_script:1: loop in gettable"},
     {71818, "user_script:1: loop in gettable"}},
    {"local function f(a, b, ...) return a > 0 and f(a - 1, b, a, ...) or select('#', ...) end"
     " return f(200)",
     {565545, "200"},
     {183237, "200"}},
    {"local function f(...) return arg.n end return f(unpack({}, 1, 500))",
     {53364, "500"},
     {52564, "500"}},
    {"local r = 0 for i = 1, 100 do local a, b = i, r local f = function() return a + b end r "
     "= f() end return r",
     {65230, "5050"},
     {52219, "5050"}},
    {"local function f() return 1 + f() end return select(2, pcall(f))",
     {7118130, "user_script:1: stack overflow"},
     {1030441, "user_script:1: stack overflow"}},
    {"local function f() ('a'):gsub('.', f) end return select(2, pcall(f))",
     {124624, "C stack overflow"},
     {931332, "C stack overflow"}},
    {"return select(2, pcall(function() local t = {} return t.a.b end))",
     {51340, "user_script:1: attempt to index field 'a' (a nil value)"},
     {42377, "user_script:1: attempt to index field 'a' (a nil value)"}},
    {"return select(2, pcall(string.rep, nil, {})) .. select(2, pcall(math.fmod))",
     {60845, "bad argument #2 to '?' (number expected, got table)bad argument "},
     {52166, "bad argument #2 to '?' (number expected, got table)bad argument "}},
    {"return #('ab'):rep(20000):upper():reverse():gsub('BA', '%0c')",
     {1096038, "60000"},
     {2286456, "60000"}},
    {"return tostring('a\\0b' < 'a\\0c') .. tostring('\\200' < 'z') .. tostring('a' <= 'a\\0')",
     {43296, "truefalsetrue"},
     {32961, "truefalsetrue"}},
    {"return ('%5.2f %x %q %-5s| %e'):format(2.675, 255, 'a\"', 'b', 1e300)",
     {45225, " 2.67 ff \"a\\\"\" b    | 1.000000e+300"},
     {33062, " 2.67 ff \"a\\\"\" b    | 1.000000e+300"}},
    {"return tonumber('0x1p4') + tonumber('z', 36) + ' 1e2 ' .. ' ' .. 2^0.5 .. ' ' .. -7 % 3",
     {43391, "151 1.4142135623731 2"},
     {35023, "151 1.4142135623731 2"}},
    {"return redis.call('echo', 0.1) .. redis.sha1hex(''):sub(1, 4)",
     {45065, "0.10000000000000001da39"},
     {36085, "0.10000000000000001da39"}},
    {"return select(2, pcall(function() return math.log(2) end))",
     {50965, "user_script:1: Steward does not support 'log' in scripts"},
     {40765, "0"}},
    {"return select(2, pcall(function() redis.set_repl(redis.REPL_ALL) return "
     "redis.REDIS_VERSION .. ' ' .. redis.REDIS_VERSION_NUM end))",
     {53498, "user_script:1: attempt to call field 'set_repl' (a nil value)"},
     {35614, "7.0.15 458767"}},
    {"return 1 +",
     {40276, "ERR Error compiling script (new function): user_script:1: unexpe"},
     {45884, "ERR Error compiling script (new function): user_script:1: unexpe"}},
    {"local s = 'x' while true do s = s .. s end",
     {1648223, "ERR script exceeds its limit on memory, and has changed nothing"},
     {4764094, "ERR script exceeds its limit on memory, and has changed nothing"}},
    {"while true do pcall(error) end",
     {32004159, "ERR script exceeds its limit on instructions, and has changed no"},
     {32006214, "ERR script exceeds its limit on instructions, and has changed no"}},
    {"while true do end",
     {32000071, "ERR script exceeds its limit on instructions, and has changed no"},
     {32000076, "ERR script exceeds its limit on instructions, and has changed no"}},
});

void expect_outcome(BytesView source, Rules rules, const Recorded& recorded) {
  const std::vector<BytesView> keys = {"key"};
  const std::vector<BytesView> arguments = {"12", "abc"};
  const Commands echo = [](std::vector<Bytes> words, std::uint64_t& /*work*/) {
    return Reply{Reply::Kind::kBulk, words.back()};
  };
  const Outcome outcome = Interpreter().run(rules, source, keys, arguments, echo);
  const Reply& reply = outcome.reply;
  const Bytes text =
      reply.kind == Reply::Kind::kInteger ? std::to_string(reply.integer) : reply.text;
  EXPECT_EQ(text.substr(0, 64), recorded.reply) << source;
  EXPECT_EQ(outcome.work, recorded.work) << source;
}

TEST(RecordedOutcomes, HoldInVersion7) {
  for (const Recording& one : kRecordings) expect_outcome(one.source, Rules(7), one.in_version_7);
}

TEST(RecordedOutcomes, HoldInVersion8) {
  for (const Recording& one : kRecordings) expect_outcome(one.source, Rules(8), one.in_version_8);
}

TEST(RecordedOutcomes, OfTheLibrariesHoldInVersion8) {
  expect_outcome(R"(return cjson.encode(cjson.decode('{"a":[1.5,null],"b":"\\n"}')) .. )"
                 "bit.tohex(bit.bor(1, 2))",
                 Rules(8), {40649, R"({"a":[1.5,null],"b":"\n"}00000003)"});
}

}  // namespace
}  // namespace steward::script
