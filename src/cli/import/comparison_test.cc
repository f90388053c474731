#include "cli/import/comparison.h"

#include "cli/import/testing/import_case.h"

namespace steward::cli::importing {
namespace {

TEST(Comparison, ItFindsEachKindOfDifference) {
  for (const char* change :
       {"DEL empty", "SET empty x", "EXPIRE empty 99", "HSET hash a 2", "HSET hash b 1",
        "PERSIST hash", "SET set x", "SADD set c", "RENAME other set", "LSET list 700 x",
        "RPOP list", "RPUSH list x", "ZADD zset 1.0000000000000002 a", "XDEL stream 1-1",
        "XADD stream * a b", "RENAME similar stream"}) {
    ImportRig rig;
    rig.ask("SADD other a c");
    rig.ask("XADD similar 1-1 a c");
    rig.source.text =
        resp({"SET empty ''", "HSET hash a 1", "PEXPIREAT hash 4000000000000", "SADD set a b",
              with_numbers("RPUSH list", 1200), "ZADD zset 1.0 a", "XADD stream 1-1 a b"});
    const Tally copied = *rig.copy();
    EXPECT_TRUE(compare_sides(rig.source, rig.target, copied));
    rig.ask(change);
    EXPECT_TRUE(fails_with(compare_sides(rig.source, rig.target, copied), "differs")) << change;
  }
}

TEST(Comparison, ItNeedsOnePassWithoutAResetOfTheCountOfWrites) {
  ImportRig rig;
  rig.source.resets = 3;
  EXPECT_TRUE(rig.imports());
  rig.source.resets = 4;
  EXPECT_FALSE(rig.imports());
}

TEST(Comparison, AKeyMayLeaveEitherSideOnlyByExpiry) {
  ImportRig rig;
  rig.source.text = resp({"SET a 1", "SET b 1 PXAT 4000000000000"});
  const Tally copied = *rig.copy();
  rig.cluster.store.advance_time({4000000000001});
  EXPECT_TRUE(compare_sides(rig.source, rig.target, copied));
  rig.source.text = resp({"SET a 1"});
  EXPECT_TRUE(fails_with(compare_sides(rig.source, rig.target, copied), "the same keys"));
  rig.source.time = 4000000000000;
  EXPECT_TRUE(compare_sides(rig.source, rig.target, copied));
  rig.source.text += resp({"ZADD zset nan a"});
  EXPECT_TRUE(fails_with(compare_sides(rig.source, rig.target, copied), "no number: 'zset'"));
}

}  // namespace

}  // namespace steward::cli::importing
