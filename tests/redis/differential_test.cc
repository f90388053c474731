// The service and the gateway's connection against a real redis-server: the same bytes in, the same
// bytes out.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <random>
#include <set>

#include "differential_pair.h"
#include "hiredis/hiredis.h"

namespace steward::test {
namespace {

class Differential : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(Pair::server().running()) << "redis-server is needed and does not start";
  }
  std::mt19937 random_{20240229};

  template <class T>
  const T& pick(const std::vector<T>& from) {
    return from[random_() % from.size()];
  }
  std::string key() { return "k" + std::to_string(random_() % 12); }
  std::string value() {
    static const Words kValues = {"",
                                  "0",
                                  "1",
                                  "-1",
                                  "007",
                                  "-0",
                                  "+5",
                                  " 1",
                                  "1 ",
                                  "abc",
                                  "10",
                                  "9223372036854775807",
                                  "-9223372036854775808",
                                  "9223372036854775808",
                                  "1.5",
                                  std::string("a\0b\r\n", 5),
                                  "\xff"};
    return random_() % 4 == 0 ? std::to_string(random_()) : pick(kValues);
  }
  Words command();
};

Words Differential::command() {
  static const Words kKeyOnly = {"get", "INCR", "Decr", "strlen", "getdel", "type"};
  static const Words kKeyValue = {"set", "incrby", "decrby", "append", "getset", "setnx"};
  static const Words kOptions = {"nx", "XX", "get", "", "persist", "exx"};
  static const Words kMany = {"del", "exists", "mget"};
  static const Words kOdd = {"nope", "get", "set", "mset", "dbsize", "flushall", "", "keys"};
  switch (random_() % 10) {
    case 0:
    case 1:
      return {pick(kKeyOnly), key()};
    case 2:
    case 3:
      return {pick(kKeyValue), key(), value()};
    case 4: {
      Words words = {"SET", key(), value()};
      for (auto i = random_() % 3; i > 0; --i) words.push_back(pick(kOptions));
      return words;
    }
    case 5: {
      Words words = {pick(kMany)};
      for (auto i = random_() % 5; i > 0; --i) words.push_back(key());
      return words;
    }
    case 6: {
      Words words = {"mset"};
      for (auto i = random_() % 6; i > 0; --i) words.push_back(i % 2 == 0 ? key() : value());
      return words;
    }
    case 7:
      return random_() % 20 == 0 ? Words{"flushall", pick(Words{"async", "x"})} : Words{"dbsize"};
    case 8:
      return pick(std::vector<Words>{{"multi"},
                                     {"exec"},
                                     {"discard"},
                                     {"ping"},
                                     {"echo", value()},
                                     {"select", value()},
                                     {"ping", value()}});
    default: {
      Words words = {pick(kOdd)};
      if (words[0] == "flushall" || words[0] == "keys")
        words.emplace_back("one"), words.emplace_back("two");
      for (auto i = random_() % 4; i > 0; --i) words.push_back(value());
      if (words[0] == "keys") words.resize(1);
      return words;
    }
  }
}

TEST_F(Differential, RandomPipelines) {
  for (const std::string protocol : {"2", "3"}) {
    Pair pair;
    pair.expect_equal(encode({"hello", protocol}));
    for (int round = 0; round < 400; ++round) {
      Bytes pipeline;
      for (auto i = random_() % 40 + 1; i > 0; --i) {
        const Words words = command();
        pipeline += encode(words);
        // Unlike Redis, Steward keeps a connection from the keys after a refused SELECT.
        if (words[0] == "select") pipeline += encode({"select", "0"});
      }
      pair.expect_equal(pipeline);
      if (HasFatalFailure()) return;
    }
  }
}

// Every reply of a conversation with the connection itself.
TEST_F(Differential, ConnectionCommands) {
  skip_unless_redis_7_0("its reply to a pipelined HELLO with a wrong password");
  const std::vector<std::string> lines = {"PING",
                                          "ping a",
                                          "PING a b",
                                          "ECHO",
                                          "ECHO \"a\\x41\\n\"",
                                          "SELECT 0",
                                          "SELECT 1",
                                          "SELECT x",
                                          "SELECT -1",
                                          "SELECT 9999999999",
                                          "SELECT 9999999999999999999",
                                          "SELECT 0",
                                          "QUIET",
                                          "HELLO",
                                          "HELLO 3",
                                          "HELLO",
                                          "GET none",
                                          "HELLO 2",
                                          "HELLO 4",
                                          "HELLO x",
                                          "HELLO 3 AUTH a",
                                          "HELLO 2 SETNAME",
                                          "HELLO 2 AUTH a b",
                                          "HELLO 2 AUTH default b SETNAME joe",
                                          "CLIENT GETNAME",
                                          "HELLO 2 FOO",
                                          "AUTH",
                                          "AUTH a",
                                          "AUTH a b",
                                          "AUTH default b",
                                          "AUTH default b c",
                                          "HELLO 3 SETNAME \"a b\"",
                                          "CLIENT",
                                          "CLIENT foo bar",
                                          "CLIENT MAINT_NOTIFICATIONS on",
                                          "CLIENT SETNAME",
                                          "CLIENT SETNAME me",
                                          "CLIENT GETNAME",
                                          "CLIENT SETNAME \"\"",
                                          "CLIENT GETNAME",
                                          "CLIENT SETNAME \"a b\"",
                                          "CLIENT NO-EVICT on",
                                          "CLIENT NO-EVICT x",
                                          "CONFIG",
                                          "CONFIG foo",
                                          "CONFIG GET",
                                          "CONFIG GET save",
                                          "CONFIG GET appendonly",
                                          "CONFIG GET nothing",
                                          "CONFIG GET appendonl? nothing",
                                          "CONFIG SET save",
                                          "CONFIG SET databases 3",
                                          "CONFIG SET foo bar",
                                          "CONFIG SET a b c",
                                          "COMMAND foo",
                                          "COMMAND COUNT x",
                                          "COMMAND LIST x",
                                          "COMMAND INFO nothing",
                                          "COMMAND DOCS nothing",
                                          "COMMAND GETKEYS",
                                          "COMMAND GETKEYS get a",
                                          "COMMAND GETKEYS mset a b c d",
                                          "COMMAND GETKEYS dbsize x",
                                          "COMMAND GETKEYS foo x",
                                          "COMMAND GETKEYS get a b",
                                          "INFO nothing",
                                          "MULTI x",
                                          "EXEC x",
                                          "MULTI",
                                          "EXEC x",
                                          "EXEC",
                                          "EXEC",
                                          "DISCARD",
                                          "MULTI",
                                          "MULTI",
                                          "GET a",
                                          "EXEC",
                                          "MULTI",
                                          "NOPE",
                                          "PING",
                                          "EXEC",
                                          "MULTI",
                                          "GET",
                                          "DISCARD",
                                          "MULTI",
                                          "SET a 1",
                                          "INCR a",
                                          "INCR a b",
                                          "EXEC",
                                          "MULTI",
                                          "SET a x",
                                          "INCR a",
                                          "PING",
                                          "HELLO 3",
                                          "CONFIG GET save",
                                          "GET none",
                                          "COMMAND INFO none",
                                          "EXEC",
                                          "MULTI",
                                          "CLIENT foo",
                                          "RESET",
                                          "EXEC",
                                          "GET none",
                                          "MULTI",
                                          "EXEC",
                                          "",
                                          "   ",
                                          "WATCHED",
                                          "nope \"a b\" 'c\\'d'",
                                          "client|id",
                                          "RESET"};
  for (const std::string prefix : {"HELLO 2\r\n", "HELLO 3\r\n"}) {
    Pair one_by_one;
    one_by_one.expect_equal(prefix);
    for (const std::string& line : lines) one_by_one.expect_equal(line + "\r\n");
    Pair at_once;
    Bytes all = prefix;
    for (const std::string& line : lines) all += line + "\n";
    at_once.expect_equal(all);
  }
}

TEST_F(Differential, LongUnknownCommandsAreQuotedAlike) {
  Pair pair;
  for (const std::size_t size : {100U, 127U, 128U, 129U, 300U}) {
    const std::string word(size, 'x');
    pair.expect_equal(encode({word}));
    pair.expect_equal(encode({"n", word, "y"}));
    pair.expect_equal(encode({"n", "a", word, word}));
    pair.expect_equal(encode({"client", word}));
    pair.expect_equal(encode({word + "\r\n", std::string("a\0b", 3), "c\nd"}));
  }
}

TEST_F(Differential, InfoOfEveryCommandWithOneKey) {
  Pair pair;
  for (const std::string name : {"get", "incr", "append", "setnx", "strlen", "getdel"}) {
    pair.expect_equal(encode({"command", "info", name}));
    pair.expect_equal(encode({"hello", "3"}));
    pair.expect_equal(encode({"command", "info", name}));
    pair.expect_equal(encode({"hello", "2"}));
  }
}

// What strangers hear, and how they become known.
TEST_F(Differential, Passwords) {
  skip_unless_redis_7_0("the wording of NOAUTH");
  const RedisServer locked("open sesame");
  const std::string path = testing::TempDir() + "/steward_differential_password";
  std::ofstream(path) << "open sesame\n";
  std::filesystem::permissions(path, std::filesystem::perms::owner_read);
  const std::vector<std::string> lines = {"PING",
                                          "GET a",
                                          "NOPE a",
                                          "GET",
                                          "HELLO",
                                          "HELLO 3",
                                          "HELLO 4",
                                          "HELLO 3 FOO",
                                          "AUTH",
                                          "AUTH open",
                                          "AUTH default open",
                                          "AUTH joe \"open sesame\"",
                                          "AUTH a b c",
                                          "MULTI",
                                          "EXEC",
                                          "COMMAND INFO auth",
                                          "CONFIG GET requirepass",
                                          "RESET",
                                          "HELLO 3 AUTH default x SETNAME joe",
                                          "HELLO 3 SETNAME joe AUTH default \"open sesame\"",
                                          "CLIENT GETNAME",
                                          "PING",
                                          "AUTH wrong",
                                          "PING",
                                          "COMMAND INFO auth",
                                          "RESET",
                                          "PING",
                                          "AUTH \"open sesame\"",
                                          "CLIENT GETNAME",
                                          "MULTI",
                                          "AUTH wrong",
                                          "PING",
                                          "EXEC",
                                          "MULTI",
                                          "RESET",
                                          "EXEC",
                                          "AUTH default \"open sesame\"",
                                          "PING",
                                          "QUIT"};
  const auto access = [&] { return gateway::Access::load({path, {}}); };
  ASSERT_TRUE(access().ok()) << access().error().message;
  Pair one_by_one(locked, std::move(*access()));
  for (const std::string& line : lines) one_by_one.expect_equal(line + "\r\n");
  Pair at_once(locked, std::move(*access()));
  Bytes all;
  for (const std::string& line : lines) all += line + "\n";
  at_once.expect_equal(all);
  for (const Bytes& stream :
       {Bytes("*10\r\n"), Bytes("*11\r\n"), Bytes("*1\r\n$16384\r\n"), Bytes("*1\r\n$16385\r\n"),
        encode({"auth", "open sesame"}) + encode({"set", "a", Bytes(100'000, 'v')})}) {
    Pair pair(locked, std::move(*access()));
    pair.expect_equal(stream);
  }
  std::filesystem::remove(path);
}

// The strings in a reply, one level of arrays deep.
std::vector<std::string> strings_of(BytesView bytes) {
  redisReader* reader = redisReaderCreate();
  redisReaderFeed(reader, bytes.data(), bytes.size());
  void* parsed = nullptr;
  redisReaderGetReply(reader, &parsed);
  std::vector<std::string> strings;
  if (const auto* reply = static_cast<const redisReply*>(parsed)) {
    for (std::size_t i = 0; i < reply->elements; ++i) {
      const redisReply* element = reply->element[i];
      if (element->str != nullptr) strings.emplace_back(element->str, element->len);
      for (std::size_t j = 0; j < element->elements; ++j) {
        strings.emplace_back(element->element[j]->str, element->element[j]->len);
      }
    }
  }
  freeReplyObject(parsed);
  redisReaderFree(reader);
  return strings;
}

template <class Ask>
std::multiset<std::string> scan_all(const std::string& pattern, Ask ask) {
  std::multiset<std::string> keys;
  std::string cursor = "0";
  do {
    const auto strings = strings_of(ask(encode({"scan", cursor, "MATCH", pattern, "count", "50"})));
    if (strings.empty()) return {"no reply"};
    cursor = strings[0];
    keys.insert(strings.begin() + 1, strings.end());
  } while (cursor != "0");
  return keys;
}

TEST_F(Differential, PatternsMatchAlike) {
  Pair pair;
  const std::string alphabet = "ab[]^-*?\\";
  const auto word = [&](std::size_t longest) {
    std::string text;
    for (auto i = random_() % longest; i > 0; --i) text += alphabet[random_() % alphabet.size()];
    return text;
  };
  for (int i = 0; i < 400; ++i) pair.expect_equal(encode({"set", word(6) + "a", ""}));
  for (int i = 0; i < 3000; ++i) {
    const std::string pattern = word(8);
    auto theirs = strings_of(pair.redis(encode({"keys", pattern})));
    auto mine = strings_of(pair.ours(encode({"keys", pattern})));
    std::sort(theirs.begin(), theirs.end());
    std::sort(mine.begin(), mine.end());
    ASSERT_EQ(mine, theirs) << pattern;
    if (i % 100 != 0) continue;
    ASSERT_EQ(scan_all(pattern, [&](const Bytes& bytes) { return pair.ours(bytes); }),
              scan_all(pattern, [&](const Bytes& bytes) { return pair.redis(bytes); }))
        << pattern;
  }
}

TEST_F(Differential, ScanRefusesAlike) {
  skip_unless_redis_7_0("the cursors that it accepts");
  Pair pair;
  for (const Words& words : std::vector<Words>{{"scan"},
                                               {"scan", "x"},
                                               {"scan", "1x"},
                                               {"scan", " 1"},
                                               {"scan", "0", "count"},
                                               {"scan", "0", "count", "0"},
                                               {"scan", "0", "count", "x"},
                                               {"scan", "0", "match"},
                                               {"scan", "0", "nope", "x"},
                                               {"scan", "0", "type"},
                                               {"scan", "99999999999999999999999"},
                                               {"scan", "-"},
                                               {"scan", "0", "type", "list"},
                                               {"scan", ""}}) {
    pair.expect_equal(encode(words));
  }
}

TEST_F(Differential, BrokenProtocolGetsTheSameError) {
  const std::vector<Bytes> streams = {
      "*1\r\n:3\r\n",
      "*x\r\n",
      "*99999999999\r\n",
      "*1\r\n$-1\r\n",
      "*1\r\n$x\r\n",
      "*1\r\n$999999999999\r\n",
      "PING\r\n*2\r\n$4\r\nECHO\r\nx\r\n",
      "SET \"a\r\n",
      "SET 'a\r\n",
      "\"a\"b\r\n",
      "*" + Bytes(70000, '1'),
      "*1\r\n$" + Bytes(70000, '1'),
      Bytes(70000, 'x'),
      "POST / HTTP/1.1\r\nHost: x\r\n\r\n",
      "QUIT\r\nPING\r\n",
      "MULTI\r\nQUIT\r\n",
      "*1\r\n\r\n",
  };
  for (const Bytes& stream : streams) {
    Pair pair;
    pair.expect_equal(stream);
    EXPECT_TRUE(pair.closing()) << stream.substr(0, 100);
  }
  for (const Bytes& stream : {Bytes("*0\r\n*-1\r\nPING\r\n"), Bytes("\r\n\n  \r\nPING\n")}) {
    Pair pair;
    pair.expect_equal(stream);
    EXPECT_FALSE(pair.closing());
  }
}

// Random damage to valid pipelines. Lengths stay valid often enough to go deep.
TEST_F(Differential, DamagedPipelines) {
  for (int round = 0; round < 400; ++round) {
    Bytes stream;
    for (auto i = random_() % 6 + 1; i > 0; --i) {
      Words words = command();
      // After a refused SELECT the two differ on purpose, so it ends the pipeline.
      if (words[0] == "select" && i > 1) words[0] = "echo";
      stream += encode(words);
    }
    for (auto i = random_() % 3 + 1; i > 0; --i) {
      static const std::string kBytes = "*$\r\n019-ax \"'";
      stream[random_() % stream.size()] = kBytes[random_() % kBytes.size()];
    }
    Pair pair;
    pair.expect_equal(stream);
    if (HasFatalFailure()) FAIL() << stream;
  }
}

}  // namespace
}  // namespace steward::test
