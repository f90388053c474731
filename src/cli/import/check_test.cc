#include "cli/import/check.h"

#include "cli/import/testing/import_case.h"

namespace steward::cli::importing {
namespace {

TEST(Check, ItNamesEveryObstacleBeforeAnyWrite) {
  ImportRig rig;
  const Bytes large(limits::kMaxValueBytes + 1, 'x');
  rig.source.text = resp({"SADD twice a", "SET text " + large, "RPUSH list " + large + " " + large,
                          "SET " + Bytes(1025, 'k') + " v", "XADD events 1-1 a " + large,
                          "XGROUP CREATE events g 0", "ZADD zset nan a", "HMSET hash a 1",
                          "HPEXPIREAT hash 1 FIELDS 1 a", "HMSET hash b 1", "SADD twice b",
                          "SELECT 3", "SET a b"});
  const auto copied = rig.copy();
  for (const char* words :
       {"512 KiB: 'text', 'list', 'events'\n", "1 KiB: 'kkk", "no number: 'zset'",
        "removes: 'hash'", "does: 'twice'\n", "--database: database 3"}) {
    EXPECT_TRUE(fails_with(copied, words));
  }
  EXPECT_EQ(rig.cluster.updates, 0);
}

TEST(Check, ItNamesEachKeyThatWouldBeReplacedOnce) {
  ImportRig rig;
  rig.ask("MSET list 1 text 1 other 1");
  rig.source.text = resp({with_numbers("RPUSH list", 4000), "SET new 1", "SET text 1"});
  std::vector<Bytes> replaced;
  EXPECT_TRUE(
      check_source(rig.source, rig.target, [&](const Bytes& name) { replaced.push_back(name); }));
  EXPECT_EQ(replaced, (std::vector<Bytes>{"list", "text"}));
  EXPECT_EQ(rig.cluster.updates, 0);
}

TEST(Check, TheEstimateIsALittleBelowWhatIsStored) {
  for (const char* command : {"HSET key", "SADD key", "RPUSH key", "ZADD key"}) {
    ImportRig rig;
    rig.source.text = resp({with_numbers(command, 4000)});
    const std::uint64_t estimate = rig.copy()->bytes();
    EXPECT_LE(estimate, rig.cluster.store.memory().used) << command;
    EXPECT_GE(estimate, rig.cluster.store.memory().used * 9 / 10) << command;
  }
}

TEST(Check, AnImportCanBeRepeatedInAStoreThatItNearlyFills) {
  ImportRig rig;
  for (int i = 0; i < 200; ++i) {
    const std::string rest = std::to_string(i) + " " + Bytes(1000, 'x');
    rig.source.text += resp({"SET s" + rest, "RPUSH l" + rest});
  }
  rig.cluster.store.set_memory_limit(390'000);
  EXPECT_TRUE(fails_with(rig.copy(), "nothing was imported"));
  EXPECT_EQ(rig.ask("DBSIZE").integer(), 0);
  rig.cluster.store.set_memory_limit(430'000);
  EXPECT_TRUE(rig.imports());
  EXPECT_TRUE(rig.imports());
}

}  // namespace

}  // namespace steward::cli::importing
