// Deadlines, WATCH, scripts and the other later commands against a real redis-server. The two read
// their clocks at different moments, so deadlines are far away or long past.

#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "crypto/sha1.h"
#include "differential_pair.h"

namespace steward::test {
namespace {

class LaterCommands : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(Pair::server().running()) << "redis-server is needed and does not start";
  }

  // Each letter stands for a kind of argument. One in upper case is left out half of the time.
  Words draw(const Words& names, std::string_view arguments) {
    Words words = {pick(names)};
    for (const char kind : arguments) {
      const bool is_optional = kind < 'a';
      if (!is_optional || random_() % 2 == 0) add_argument(static_cast<char>(kind | ' '), words);
    }
    return words;
  }

  void compare_random(const std::vector<std::pair<Words, std::string_view>>& shapes, int rounds) {
    for (const std::string protocol : {"2", "3"}) {
      Pair pair;
      pair.expect_equal(encode({"hello", protocol}));
      for (int round = 0; round < rounds && !HasFatalFailure(); ++round) {
        Bytes pipeline;
        for (auto i = random_() % 6 + 1; i > 0; --i) {
          const auto& [names, arguments] = shapes[random_() % shapes.size()];
          pipeline += encode(draw(names, arguments));
        }
        pair.expect_equal(pipeline);
      }
    }
  }

 private:
  const std::string& pick(const Words& from) { return from[random_() % from.size()]; }

  void add_argument(char kind, Words& words) {
    static const std::map<char, Words> choices = {
        {'k', {"a", "b", "c"}},
        {'v', {"", "1", "hello world", "10.5"}},
        {'i', {"0", "1", "3", "-1", "-4", "-30", "30", "x"}},
        {'f',
         {"0.1", "-10.5", "3e3", "1e-17", "5e-18", "1E+20", ".5", "7.", "+1", "-0", "1e", "", " 1",
          "nan", "inf", "1.2.3", "123456789.123456789", "0.000003814697265625"}},
        {'t',
         {"5000000000000", "6000000000499", "6000000000500", "0", "-7", "x", "1.5",
          "9223372036854775807"}},
        {'c', {"nx", "XX", "gt", "LT", "nope"}},
        {'o', {"nx", "xx", "get", "keepttl", "persist", "ex"}},
        {'r', {"replace", "db", "0"}}};
    if (kind == 'u') words.push_back(pick({"exat", "PXAT"}));
    words.push_back(pick(choices.at(kind == 'u' ? 't' : kind)));
  }

  std::mt19937 random_{42};
};

TEST_F(LaterCommands, RandomCommandsOnDeadlines) {
  compare_random(
      {{{"set"}, "kvOUO"},
       {{"getex"}, "kUO"},
       {{"expireat", "pexpireat"}, "ktCC"},
       {{"expiretime", "pexpiretime"}, "k"},
       {{"expiretime", "pexpiretime", "persist", "get", "incr", "getdel", "unlink"}, "k"},
       {{"rename", "renamenx", "copy"}, "kk"},
       {{"getset", "mset", "append", "setnx"}, "kv"}},
      3000);
}

TEST_F(LaterCommands, RandomCommandsOnStrings) {
  compare_random({{{"set"}, "kv"},
                  {{"get", "unlink"}, "k"},
                  {{"getrange"}, "kii"},
                  {{"setrange"}, "kiv"},
                  {{"incrbyfloat"}, "kf"},
                  {{"incrbyfloat"}, "kf"},
                  {{"msetnx"}, "kvKV"},
                  {{"copy"}, "kkR"}},
                 3000);
}

TEST_F(LaterCommands, RandomTransactionsWithWatchedKeys) {
  compare_random({{{"watch"}, "kK"},
                  {{"multi", "exec"}, ""},
                  {{"multi", "exec", "unwatch", "discard", "watch", "flushdb", "ping"}, ""},
                  {{"set", "setnx"}, "kv"},
                  {{"get", "del", "persist"}, "k"},
                  {{"pexpireat"}, "kt"}},
                 3000);
}

TEST_F(LaterCommands, TimesToLive) {
  Pair pair;
  for (const std::string line : {"SET a v EX 1000",
                                 "SET a v PX 2000400",
                                 "SET a v KEEPTTL",
                                 "SETEX a 300 v",
                                 "PSETEX a 400400 v",
                                 "EXPIRE a 500 GT",
                                 "PEXPIRE a 600400 LT",
                                 "GETEX a EX 700",
                                 "GETEX a PX 800400",
                                 "GETEX a PERSIST",
                                 "SETEX a 0 v",
                                 "PSETEX a -1 v",
                                 "SETEX a x v",
                                 "SET a v EX 9223372036854775",
                                 "SET a v PX 9223372036854775807",
                                 "SET a v EX 5 PX 5",
                                 "SET a v EX 5 EX 900",
                                 "EXPIRE a 9223372036854775",
                                 "EXPIRE a -9223372036854776",
                                 "PEXPIRE a -1",
                                 "SET a v PXAT 1",
                                 "EXPIRE a 5",
                                 "COPY a b DB 0",
                                 "COPY a b DB x"}) {
    pair.expect_equal(line + "\r\nTTL a\r\nEXISTS a\r\n");
  }
  pair.expect_equal("PTTL none\r\nTIME x\r\nFLUSHDB x\r\nFLUSHDB ASYNC\r\n");
  EXPECT_EQ(pair.ours("TIME\r\n").substr(0, 14), pair.redis("TIME\r\n").substr(0, 14));
}

TEST_F(LaterCommands, Scripts) {
  skip_unless_redis_7_0("the digits of floating-point numbers");
  Pair pair;
  for (const std::string source : {
           "return {KEYS[1], ARGV[1], #KEYS, #ARGV}",
           "return {1, 2.9, -2.9, 'x', true, false, {ok='fine'}, {err='BAD thing'}, {{}}, nil, 5}",
           "return",
           "return 1e30",
           "return redis.call('set', KEYS[1], 0.1)",
           "return {redis.call('get', KEYS[1]), redis.call('get', 'none'), redis.call('dbsize')}",
           "return redis.call('mget', KEYS[1], 'none')",
           "return redis.call('set', 'undeclared', 1e15, 'ex', 100).ok",
           "return redis.call('get', 'undeclared')",
           "redis.call('set', 'kept', 1)\nreturn redis.call('incr', KEYS[1])",
           "return redis.call('get', 'kept')",
           "return redis.pcall('incr', KEYS[1])",
           "return {pcall(redis.call, 'incr', KEYS[1])}",
           "return {pcall(error, 'text')}",
           "return {xpcall(function() error('x', 0) end, function(e) return e .. 'y' end)}",
           "return redis.call('nope')",
           "return redis.call('get')",
           "return redis.call()",
           "return redis.call('get', {})",
           "return redis.call('eval', 'return 1', 0)",
           "return redis.call('watch', 'a')",
           "return redis.error_reply('MY error')",
           "return redis.error_reply('word')",
           "return redis.status_reply('GOOD')",
           "return redis.sha1hex('')",
           "redis.log(redis.LOG_DEBUG, 'x') return redis.replicate_commands()",
           "\n\nerror('stop')",
           "error({err = 'OWN code'})",
           "return nothing",
           "made = 1",
           "return 1 +",
           "return {} .. 1",
           "return ('a,b'):gsub('%a', string.upper)",
           "return string.format('%5.2f|%q|%x', math.sqrt(2), 'a', 255)",
           "local t = {3, 1, 2} table.sort(t) table.insert(t, 1, 9) return table.concat(t, '-')",
           "return {tonumber('0x10'), tostring(1e100), select('#', unpack({1, 2}))}",
       }) {
    pair.expect_equal(encode({"eval", source, "1", "key", "argument"}));
  }
}

TEST_F(LaterCommands, ReadOnlyScripts) {
  Pair pair;
  pair.expect_equal("SET key 1\r\n");
  for (const std::string call :
       {"call('get', KEYS[1])", "call('incr', KEYS[1])", "pcall('del', 'none')",
        "pcall('publish', 'a', 'b')", "pcall('getex', KEYS[1])", "pcall('lpop', 'none')",
        "pcall('set')", "call('touch', KEYS[1])", "call('randomkey')",
        "pcall('eval_ro', 'return 1', 0)"}) {
    const std::string source = "return redis." + call;
    const Bytes by_digest = encode({"EVALSHA_RO", crypto::sha1_hex(source), "1", "key"});
    pair.expect_equal("SCRIPT FLUSH\r\n" + by_digest + encode({"eval_ro", source, "1", "key"}));
    pair.expect_equal("MULTI\r\nINCR key\r\n" + by_digest + "INCR key\r\nEXEC\r\n");
  }
  pair.expect_equal("EVAL_RO x\r\nEVAL_RO x 1\r\nCOMMAND GETKEYS EVAL_RO x 1 a b\r\n");
}

TEST_F(LaterCommands, WaitAndInspectionsOfAnEmptyStore) {
  Pair pair;
  for (const std::string line :
       {"RANDOMKEY", "RANDOMKEY a", "TOUCH", "MEMORY", "MEMORY USAGE", "MEMORY USAGE a",
        "MEMORY USAGE a b", "COMMAND GETKEYS MEMORY USAGE a", "WAIT 0 0", "WAIT 1 1", "WAIT -1 0",
        "WAIT x 0", "WAIT 0 0.5", "WAIT 0 -1", "WAIT 0"}) {
    pair.expect_equal(line + "\r\n");
    pair.expect_equal("MULTI\r\n" + line + "\r\nEXEC\r\n");
  }
}

TEST_F(LaterCommands, MessagePack) {
  Pair pair;
  const auto compare = [&pair](const std::string& calls, const Bytes& argument = {}) {
    pair.expect_equal(encode({"eval", "local m = cmsgpack return {" + calls + "}", "0", argument}));
  };
  for (int power = -160; power <= 160; ++power) {
    compare("m.pack(2^ARGV[1], 2^ARGV[1] - 1, -2^ARGV[1], -2^ARGV[1] - 1)", std::to_string(power));
  }
  for (const char* calls :
       {"m.pack(nil, true, false, 0.1, 1/0, -1/0, 5e-324, type, cjson.null)",
        "m.pack('', ('a'):rep(31), ('a'):rep(32), ('a'):rep(256))",
        "m.pack(('a'):rep(65536)):sub(1, 9)",
        "m.pack({}, {1, {2}}, {a = {b = 1}}, {1, nil, 3}, {[0] = 1}, {[2^31] = 1}, {[1.5] = 1})",
        "m.pack({('a'):rep(16):byte(1, -1)}, rawset(KEYS, 1, KEYS))", "m.pack()", "m.unpack()",
        "m.unpack('')", "m.unpack_one()", "m.unpack_one('abc', 1)", "m.unpack_one('abc', 3)",
        "m.unpack_one('abc', 4)", "m.unpack_limit('abc', 2)", "m.unpack_limit('abc', 9, 1)",
        "m.unpack_limit('abc', -1)", "m._VERSION"}) {
    compare(calls);
  }
  for (int type = 0; type < 256; ++type) {
    for (const Bytes& rest : {Bytes(), Bytes(40, '\1'), Bytes(40, '\xc0'), Bytes(40, '\xfe'),
                              Bytes(3, '\0') + "\1abcde"}) {
      compare("m.pack(pcall(m.unpack_one, ARGV[1]))", static_cast<char>(type) + rest);
    }
  }
}

TEST_F(LaterCommands, TheCacheOfScripts) {
  Pair pair;
  const std::string digest = crypto::sha1_hex("return 7");
  for (const Words& words : std::vector<Words>{{"script", "flush"},
                                               {"evalsha", digest, "0"},
                                               {"script", "load", "return 7"},
                                               {"script", "load", "return +"},
                                               {"script", "exists", digest, "x"},
                                               {"evalsha", digest, "0"},
                                               {"evalsha", digest, "1"},
                                               {"evalsha", digest, "-1"},
                                               {"evalsha", digest, "x"},
                                               {"evalsha", "short", "0"},
                                               {"script", "flush", "async"},
                                               {"script", "flush", "x"},
                                               {"script", "exists", digest},
                                               {"eval", "return 7", "0"},
                                               {"multi"},
                                               {"evalsha", digest, "0"},
                                               {"exec"},
                                               {"script", "kill"},
                                               {"script", "load"},
                                               {"script"},
                                               {"command", "getkeys", "eval", "", "1", "a", "b"}}) {
    pair.expect_equal(encode(words));
  }
}

TEST_F(LaterCommands, WhatRedisHasAndStewardLacksIsNamedAsUnsupported) {
  skip_unless_redis_7_0("its set of commands");
  Pair pair;
  static const std::regex name_line("\r\n([a-z_]+)\r\n");
  const Bytes names = pair.redis("COMMAND LIST\r\n");
  for (std::sregex_iterator it(names.begin(), names.end(), name_line), end; it != end; ++it) {
    const std::string name = (*it)[1];
    if (name == "quit" || name == "multi" || name.starts_with("pf") || name == "post") continue;
    EXPECT_EQ(pair.ours(encode({name})).find("with args beginning"), Bytes::npos) << name;
  }
  EXPECT_EQ(pair.ours("PFADD a b c\r\n"),
            "-ERR unknown command 'PFADD': Steward does not support it\r\n");
}

}  // namespace
}  // namespace steward::test
