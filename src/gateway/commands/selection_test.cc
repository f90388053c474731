#include "gateway/commands/selection.h"

#include "gateway/connection/connection.h"
#include "gateway/testing/idle_host.h"
#include "service/testing/guarded_store_case.h"

namespace steward::gateway {
namespace {

class Selection : public kv::GuardedStoreTest {
 protected:
  Selection() { run("other", "SET kept 1"); }

  Bytes say(const Bytes& lines) {
    connection_.receive(lines + "\n");
    while (connection_.has_backlog()) {
      if (const auto request = connection_.advance())
        connection_.complete(store_.apply(request->payload));
    }
    return std::exchange(connection_.output(), {});
  }
  bool is_refused(const Bytes& lines) { return say(lines).find("--any-database") != Bytes::npos; }

  Shared shared_{idle_host()};
  Connection connection_{shared_, "a", "b"};
};

TEST_F(Selection, NoCommandReachesTheKeysAfterARefusal) {
  for (const char* lines : {"SELECT 1\nFLUSHDB", "SELECT clean\nGET kept", "SELECT 1 2\nDBSIZE",
                            "MULTI\nSELECT 1\nDEL kept\nEXEC", "SELECT 1\nMULTI\nDEL kept\nEXEC",
                            "SELECT 1\nWATCH kept", "SELECT 1\nBLPOP q 0",
                            "SELECT 1\nEVAL \"redis.call('flushdb')\" 0"}) {
    for (const Bytes remedy : {"SELECT 0", "RESET"}) {
      EXPECT_TRUE(is_refused(lines)) << lines;
      EXPECT_EQ(say("PING\nPUBLISH channel text"), "+PONG\r\n:0\r\n");
      EXPECT_TRUE(say(remedy + "\nEXISTS kept").ends_with(":1\r\n")) << lines;
    }
  }
}

TEST_F(Selection, AForbiddenSelectCountsUnlessItWouldChangeNothing) {
  kv::RuleSet rules;
  ASSERT_TRUE(rules.ParseFromString(
      send("operator", kv::editing_rule(false, "default", "-select")).rules()));
  shared_.permissions.table = kv::RuleTable(rules);
  EXPECT_TRUE(say("SELECT 0").starts_with("-NOPERM"));
  EXPECT_EQ(say("EXISTS kept"), ":1\r\n");
  EXPECT_TRUE(is_refused("SELECT 1\nFLUSHDB"));
}

TEST_F(Selection, AnOptionTreatsEveryDatabaseAsTheFirst) {
  shared_.any_database = true;
  EXPECT_EQ(say("SELECT 7\nEXISTS kept"), "+OK\r\n:1\r\n");
  EXPECT_EQ(say("SELECT -1\nEXISTS kept"), "-ERR DB index is out of range\r\n:1\r\n");
}

TEST_F(Selection, LibrariesAreToldOfMoreDatabasesOnlyWithThatOption) {
  EXPECT_EQ(say("CONFIG GET databases"), "*2\r\n$9\r\ndatabases\r\n$1\r\n1\r\n");
  shared_.any_database = true;
  EXPECT_EQ(say("CONFIG GET databases"), "*2\r\n$9\r\ndatabases\r\n$4\r\n1024\r\n");
}

}  // namespace
}  // namespace steward::gateway
