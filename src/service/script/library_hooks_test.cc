// The libraries `cjson`, `bit` and `cmsgpack`. The values of the tests "AsInRedis" come from
// Redis 7.0.15, with which tests/redis compares `cmsgpack` directly.

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <initializer_list>
#include <utility>

#include "service/script/interpreter.h"

namespace steward::script {
namespace {

class ScriptLibraries : public testing::Test {
 protected:
  Outcome run(BytesView source, Rules rules = Rules::newest()) {
    return interpreter_.run(rules, source, {}, {}, {});
  }

  // Each case has expressions, and either their values or their error without its line.
  void expect_values(std::initializer_list<std::pair<BytesView, BytesView>> cases) {
    for (const auto& [expressions, expected] : cases) {
      const Bytes source = fmt::format(
          "local ok, r = pcall(function() return {{{}}} end) if not ok then return r:sub(16) end "
          "for i = 1, #r do r[i] = tostring(r[i]) end return table.concat(r, ' ')",
          expressions);
      EXPECT_EQ(run(source).reply.text, expected) << expressions;
    }
  }

  // The price of a step that has run before, with a value in `v`.
  std::uint64_t price_of(BytesView step, BytesView value) {
    const auto work = [&](int times) {
      return run(fmt::format("local v = {} for _ = 1, {} do {} end", value, times, step)).work;
    };
    return work(3) - work(2);
  }

  Interpreter interpreter_;
};

TEST_F(ScriptLibraries, EncodeAsInRedis) {
  expect_values({
      {"cjson.encode({1, 'a', true, false, cjson.null, {}, {b = {2}}})",
       R"([1,"a",true,false,null,{},{"b":[2]}])"},
      {"cjson.encode({id = 7, name = 'x', tags = {'a'}, [1.5] = 0})",
       R"({"id":7,"1.5":0,"name":"x","tags":["a"]})"},
      {R"(cjson.encode('\0\n"/\\\127a'))", R"("\u0000\n\"\/\\\u007fa")"},
      {R"(#cjson.encode(('a\1\200'):rep(5000)))", "40002"},
      {"cjson.encode({0.1, 1/3, 2^53, 1e14, -5, 5e-324})",
       "[0.1,0.33333333333333,9.007199254741e+15,1e+14,-5,4.9406564584125e-324]"},
      {"cjson.encode(nil)", "null"},
      {"cjson.encode({[3] = 1})", "[null,null,1]"},
      {"cjson.encode({[20] = 1})", "Cannot serialise table: excessively sparse array"},
      {"cjson.encode({5, [2^31] = 1})", R"({"1":5,"2147483648":1})"},
      {"cjson.encode({[{}] = 1})", "Cannot serialise table: table key must be a number or string"},
      {"cjson.encode(type)", "Cannot serialise function: type not supported"},
      {"cjson.encode(0/0)", "Cannot serialise number: must not be NaN or Inf"},
      {"cjson.encode()", "bad argument #1 to 'encode' (expected 1 argument)"},
      {"cjson.encode(setmetatable({[2] = 1}, {__index = error}))", "[null,1]"},
  });
}

TEST_F(ScriptLibraries, DecodeAsInRedis) {
  expect_values({
      {R"(cjson.decode(' {"a": [1, {"b": "c"}]} ').a[2].b)", "c"},
      {"cjson.decode('[null]')[1] == cjson.null, cjson.null", "true userdata: (nil)"},
      {R"(cjson.decode('"\\u00e9\\ud83d\\ude00\\u0000"'):byte(1, -1))",
       "195 169 240 159 152 128 0"},
      {"unpack(cjson.decode('[-0,+1,01,1.,-.5,1E+2,1e999,1e-999]'))", "-0 1 1 1 -0.5 100 inf 0"},
      {"unpack(cjson.decode('[0x1F,-0X.8p1,Inf,-INFINITY,NaN,nan(a_1)]'))",
       "31 -1 inf -inf nan nan"},
      {"cjson.decode('1e+')", "Expected the end but found invalid token at character 2"},
      {"cjson.decode('0x')", "Expected the end but found invalid token at character 2"},
      {"cjson.decode('-.')", "Expected value but found invalid number at character 1"},
      {"cjson.decode('infinit')", "Expected the end but found invalid token at character 4"},
      {"cjson.decode('nan(')", "Expected the end but found invalid token at character 4"},
      {"cjson.decode('')", "Expected value but found T_END at character 1"},
      {"cjson.decode('[1,]')", "Expected value but found T_ARR_END at character 4"},
      {R"(cjson.decode('"\\ud83d'))",
       "Expected value but found invalid unicode escape code at character 2"},
      {R"(cjson.decode('"a'))", "Expected value but found unexpected end of string at character 3"},
      {R"(cjson.decode('1\0'))", "JSON parser does not support UTF-16 or UTF-32"},
      {"#cjson.encode(cjson.decode(('['):rep(1000) .. (']'):rep(1000)))", "2000"},
      {"cjson.decode(('['):rep(1001))",
       "Found too many nested data structures (1001) at character 1001"},
  });
}

TEST_F(ScriptLibraries, FollowSettingsAsInRedis) {
  expect_values({
      {"cjson.encode_number_precision(3), cjson.encode({1234, 1/3})", "3 [1.23e+03,0.333]"},
      {"cjson.encode_number_precision(15)",
       "bad argument #1 to 'encode_number_precision' (expected integer between 1 and 14)"},
      {"cjson.encode_sparse_array(true), cjson.encode({[20] = 1})", R"(true {"20":1})"},
      {"cjson.encode_invalid_numbers(true), cjson.encode({0/0, -1/0})", "true [nan,-inf]"},
      {"cjson.encode_invalid_numbers('null'), cjson.encode(1/0)", "null null"},
      {"cjson.decode_invalid_numbers(false), cjson.decode('-Inf')",
       "Expected value but found invalid number at character 1"},
      {"cjson.encode_max_depth(1), cjson.encode({{}})", "Cannot serialise, excessive nesting (2)"},
      {"cjson.decode_max_depth(1), cjson.decode('[[]]')",
       "Found too many nested data structures (2) at character 2"},
      {"cjson.encode_keep_buffer(false), cjson.encode(1), cjson.encode(2)", "false 1 2"},
      {"cjson.new().encode_max_depth(5), cjson.encode_max_depth()", "5 1000"},
  });
}

TEST_F(ScriptLibraries, ComputeBitsAsInRedis) {
  expect_values({
      {"bit.band(255, '0x3c', 15), bit.bor(1, 2, 8), bit.bxor(5, 3), bit.bnot(0)", "12 11 6 -1"},
      {"bit.lshift(1, 31), bit.lshift(1, 33), bit.rshift(-1, 28), bit.arshift(-256, 4)",
       "-2147483648 2 15 -16"},
      {"bit.rol(5, 0), bit.ror(5, 32), bit.rol(2^31, 1), bit.ror(1, 4), bit.bswap(1)",
       "5 5 1 268435456 16777216"},
      {"bit.tobit(2^32 + 1), bit.tobit(1.5), bit.tobit(2.5), bit.tobit(1e100)", "1 2 2 630506365"},
      {"bit.tobit(0/0), bit.tobit(1/0)", "0 0"},
      {"bit.tohex(255), bit.tohex(255, -4), bit.tohex(-1, 20)", "000000ff 00FF ffffffff"},
      {"bit.band(1, {})", "bad argument #2 to 'band' (number expected, got table)"},
  });
}

TEST_F(ScriptLibraries, AreMissingInVersion7) {
  for (const char* source : {"return cjson", "return bit"}) {
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "Steward does not support",
                        run(source, Rules(7)).reply.text);
  }
}

TEST_F(ScriptLibraries, KeepNothingForTheNextScript) {
  const char* const source = "return cjson.encode(bit.bnot(0) / 3)";
  const Outcome before = run(source);
  EXPECT_EQ(run("bit.bnot = nil return cjson.encode_number_precision(1)").reply.integer, 1);
  const Outcome after = run(source);
  EXPECT_EQ(after.reply.text, "-0.33333333333333");
  EXPECT_EQ(after.work, before.work);
}

TEST_F(ScriptLibraries, AreSafeWithExtremeArguments) {
  expect_values({
      {"bit.tohex(65535, -2^31)", "0000FFFF"},
      {"bit.tobit('nan(7)')", "0"},
      {"cjson.decode_max_depth(1e9), cjson.decode(('['):rep(1e5))",
       "Found too many nested data structures (1001) at character 1001"},
      {"cjson.encode_max_depth(1e9), cjson.encode(rawset(KEYS, 1, KEYS))",
       "Cannot serialise, excessive nesting (1001)"},
  });
}

TEST_F(ScriptLibraries, CannotEscapeTheLimits) {
  for (const auto& [source, limit] : std::initializer_list<std::pair<const char*, const char*>>{
           {"local t = {} for i = 1, 60 do t = {t, t} end pcall(cjson.encode, t)", "instructions"},
           {"cjson.encode_sparse_array(false, 0) pcall(cjson.encode, {[2^31 - 1] = 1})",
            "instructions"},
           {"local s = 'x' for i = 1, 22 do s = s .. s end pcall(cjson.encode, {s, type})",
            "memory"},
           {"while true do pcall(cjson.new) end", "memory"},
           {"local t = {} for i = 1, 9 do t[i] = t end pcall(cmsgpack.pack, t)", "instructions"},
           {"local s = 'x' for i = 1, 20 do s = s .. s end local t = {s} t[2] = t "
            "pcall(cmsgpack.pack, t)",
            "memory"},
           {R"(pcall(cmsgpack.unpack, '\221\1\0\0\0' .. ('\144'):rep(4e5)))", "memory"},
       }) {
    const Outcome outcome = run(source);
    EXPECT_EQ(outcome.end, Outcome::End::kOverLimit) << source;
    EXPECT_PRED_FORMAT2(testing::IsSubstring, limit, outcome.reply.text) << source;
  }
}

TEST_F(ScriptLibraries, HandleTheLargestValueAndManySmallOnes) {
  expect_values({{"#cjson.decode(cjson.encode(('x'):rep(2^19)))", "524288"}});
  EXPECT_EQ(run("local s = '{\"n\":0}' for i = 1, 10000 do local t = cjson.decode(s) "
                "t.n = t.n + 1 s = cjson.encode(t) end return s")
                .reply.text,
            R"({"n":10000})");
}

TEST_F(ScriptLibraries, PayForEachByteValueAndLevel) {
  EXPECT_GT(price_of("cjson.decode(v)", "(' '):rep(1e4) .. 1"), 20'000U);
  EXPECT_GT(price_of("cjson.decode(v)", "('1'):rep(1e4)"), 20'000U);
  EXPECT_GT(price_of("cjson.decode(v)", "cjson.encode(('a'):rep(1e4))"), 20'000U);
  EXPECT_GT(price_of("cjson.encode(v)", "('a'):rep(1e4)"), 20'000U);
  EXPECT_GT(price_of("cjson.encode(v)", "('/'):rep(1e4)"), 100'000U);
  EXPECT_GT(price_of("pcall(cjson.decode, v)", "('['):rep(999)"), 1'000'000U);
  EXPECT_GT(price_of("pcall(cjson.decode, v)", "('['):rep(1001)"), 1'000'000U);
  EXPECT_GT(price_of("pcall(cjson.encode, v)", "type for i = 1, 999 do v = {v} end"), 1'000'000U);
  EXPECT_GT(price_of("pcall(cjson.encode, v)", "{} v[1] = v"), 1'000'000U);
  const char* const numbers = "{('a'):rep(1000):byte(1, -1)}";
  EXPECT_GT(price_of("bit.bor(unpack(v))", numbers), price_of("unpack(v)", numbers) + 10'000);
}

using MessagePack = ScriptLibraries;

TEST_F(MessagePack, IsMissingInVersion8) {
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "Steward does not support 'cmsgpack' in scripts",
                      run("return cmsgpack", Rules(8)).reply.text);
}

TEST_F(MessagePack, NumbersDoNotDependOnTheProcessor) {
  const char* const nan = "203 127 248 0 0 0 0 0 0";
  expect_values({
      {"cmsgpack.pack(0/0):byte(1, -1)", nan},
      {"cmsgpack.pack(-(0/0)):byte(1, -1)", nan},
      {R"(cmsgpack.pack(cmsgpack.unpack('\202\255\128\0\1')):byte(1, -1))", nan},
      {"cmsgpack.pack(2^63):byte(1, -1)", "202 95 0 0 0"},
      {"cmsgpack.pack(-2^63):byte(1, -1)", "211 128 0 0 0 0 0 0 0"},
      {"cmsgpack.pack({[2^32 + 1] = 1}):byte()", "129"},
  });
}

TEST_F(MessagePack, RefusesHostileBytes) {
  expect_values({
      {R"(#cmsgpack.unpack(('\145'):rep(1000) .. 1))", "1"},
      {R"(select('#', cmsgpack.unpack(('\144\128'):rep(2000))))", "4000"},
      {R"(cmsgpack.unpack(('\145'):rep(1001) .. 1))", "More than 1000 nested tables in input."},
      {R"(cmsgpack.unpack(('\129'):rep(1e5)))", "More than 1000 nested tables in input."},
      {R"(cmsgpack.unpack('\219\255\255\255\255a'))", "Missing bytes in input."},
      {R"(cmsgpack.unpack('\221\255\255\255\255a'))", "Missing bytes in input."},
      {R"(cmsgpack.unpack('\223\255\255\255\255a'))", "Missing bytes in input."},
      {"cmsgpack.unpack_one('a', 2^32)", "Start offset 0 greater than input length 1."},
      {"(pcall(cmsgpack.unpack, ('a'):rep(1e5)))", "false"},
  });
}

TEST_F(MessagePack, ReusesItsBufferEvenAfterAnError) {
  EXPECT_EQ(run("local s = ('x'):rep(2^19) for i = 1, 20 do s = cmsgpack.unpack(cmsgpack.pack(s)) "
                "end return #s")
                .reply.integer,
            1 << 19);
  // The stack overflows within the last argument.
  EXPECT_EQ(run("local t = {('a'):rep(3995):byte(1, -1)} KEYS[1] = KEYS t[#t] = KEYS "
                "assert(not pcall(cmsgpack.pack, unpack(t))) return cmsgpack.pack(65)")
                .reply.text,
            "A");
}

TEST_F(MessagePack, PaysForEachByteValueAndLevel) {
  EXPECT_GT(price_of("cmsgpack.pack(v)", "('a'):rep(1e5)"), 45'000U);
  EXPECT_GT(price_of("cmsgpack.pack(v)", "{('a'):rep(1000):byte(1, -1)}"), 80'000U);
  EXPECT_GT(price_of("cmsgpack.unpack(v)", "('a'):rep(1000)"), 48'000U);
  for (const char* fails_deep_down : {
           R"(('\145'):rep(1001))",
           R"(('\145'):rep(900) .. '\129\192\1')",
           R"(('\145'):rep(900) .. '\129' .. cmsgpack.pack(0/0, 1))",
           R"(('a'):rep(6200) .. ('\145'):rep(999))",
           R"(('a'):rep(6201) .. ('\145'):rep(999))",
       }) {
    EXPECT_GT(price_of("pcall(cmsgpack.unpack, v)", fails_deep_down), 1'500'000U)
        << fails_deep_down;
  }
}

}  // namespace
}  // namespace steward::script
