#include "cli/import/copy.h"

#include "cli/import/fence.h"
#include "cli/import/testing/import_case.h"

namespace steward::cli::importing {
namespace {

using Fate = StoreBackend::Fate;

// Each collection needs several batches.
Bytes file_of_long_keys() {
  std::string members;
  for (int i = 0; i < 30; ++i) members += " " + std::to_string(i) + Bytes(40'000, 'x');
  return resp({"SET first new", "RPUSH list" + members, "SADD set" + members, "SET last new"});
}

TEST(Copy, KeepsAllTypesAndDeadlinesAndLeavesOtherKeys) {
  ImportRig rig;
  for (const char* line : {"SET other 1", "SET hash old EX 99", "SADD plain old", "SADD set old"})
    rig.ask(line);
  rig.source.text = resp({"SET plain ''", "SET timed 1 PXAT 4000000000000", "HMSET hash a 1",
                          with_numbers("SADD set", 20'000), "PEXPIREAT set 4000000000001",
                          with_numbers("RPUSH list", 20'000), "ZADD zset -inf a 0.1 b -0 c"});
  ASSERT_TRUE(rig.imports());
  EXPECT_EQ(rig.ask("DBSIZE").integer(), 7);
  EXPECT_EQ(rig.ask("TYPE plain").simple(), "string");
  EXPECT_EQ(rig.ask("PEXPIRETIME timed").integer(), 4000000000000);
  EXPECT_EQ(rig.ask("PEXPIRETIME set").integer(), 4000000000001);
  EXPECT_EQ(rig.ask("PEXPIRETIME hash").integer(), -1);
  EXPECT_EQ(rig.ask("SCARD set").integer(), 20'000);
  EXPECT_EQ(rig.ask("LINDEX list 17000").bulk(), "17000");
  EXPECT_EQ(rig.ask("ZSCORE zset a").real(), "-inf");
}

TEST(Copy, TheLargestMembersAndNamesFit) {
  ImportRig rig;
  const Bytes most(limits::kMaxValueBytes - 1, 'x');
  std::vector<std::string> lines = {"HSET hash a " + most.substr(99)};
  for (const char* field : {" b", " c", " d"})
    lines[0].append(field).append(most).append(" v").append(most);
  lines.push_back("RPUSH list " + most.substr(99));
  for (int i = 0; i < 3; ++i) lines.back().append(" ").append(most);
  for (int i = 1000; i < 3000; ++i)
    lines.push_back("SADD " + std::to_string(i) + Bytes(1020, 'k') + " m");
  rig.source.text = resp(lines);
  EXPECT_TRUE(rig.imports());
}

// Returns false if the import has fewer updates.
bool survives(Fate fate, int unknown, const Bytes& file) {
  SCOPED_TRACE(unknown);
  ImportRig rig;
  rig.source.text = file;
  rig.ask("RPUSH list old");
  rig.cluster.fate_of = [&](int update) {
    const std::int64_t length = rig.ask("LLEN list").integer();
    EXPECT_TRUE(length == 1 || length == 30) << length;
    return update == unknown ? fate : Fate::kAnswered;
  };
  EXPECT_TRUE(rig.imports());
  rig.ask("MSET first later last later");
  rig.cluster.answer_all();
  for (const Bytes& update : rig.cluster.delayed) rig.cluster.execute(update);
  EXPECT_EQ(rig.ask("GET first").bulk() + rig.ask("GET last").bulk(), "laterlater");
  EXPECT_EQ(rig.ask("DBSIZE").integer(), 4);
  return rig.cluster.updates > unknown;
}

TEST(Copy, AnyUpdateMayBeUnknownAndNoneTakesEffectLater) {
  const Bytes file = file_of_long_keys();
  for (const Fate fate : {Fate::kAnswerLost, Fate::kDelayed}) {
    int unknown = 0;
    while (survives(fate, unknown, file)) ++unknown;
    EXPECT_GT(unknown, 8);
  }
}

TEST(Copy, ItResumesNearTheUnknownWrite) {
  ImportRig rig;
  for (int i = 0; i < 60; ++i)
    rig.source.text += resp({"SET " + std::to_string(i) + " " + Bytes(300'000, 'x')});
  rig.cluster.fate_of = [](int update) {
    return update % 25 == 24 ? Fate::kDelayed : Fate::kAnswered;
  };
  const auto copied = rig.copy();
  ASSERT_TRUE(copied);
  EXPECT_EQ(copied->keys(), 60);
  EXPECT_GT(rig.source.last_start, rig.source.text.size() / 2);
  EXPECT_TRUE(compare_sides(rig.source, rig.target, *copied));
}

TEST(Copy, TheNextImportRemovesLeftoversAndVoidsLateWrites) {
  ImportRig rig;
  rig.source.text = file_of_long_keys();
  rig.cluster.fate_of = [](int update) { return update < 3 ? Fate::kAnswered : Fate::kDelayed; };
  EXPECT_TRUE(fails_with(rig.copy(), "no answer"));
  EXPECT_EQ(rig.ask("KEYS steward-import:*").array().values_size(), 2);
  rig.cluster.fate_of = [](int /*update*/) { return Fate::kAnswered; };
  rig.source.text.clear();
  EXPECT_TRUE(rig.imports());
  for (const Bytes& update : rig.cluster.delayed) rig.cluster.execute(update);
  EXPECT_EQ(rig.ask("DBSIZE").integer(), 1);
}

TEST(Copy, AnEarlierImportYieldsToALaterOne) {
  ImportRig rig;
  Fence earlier(rig.target);
  Fence later(rig.target);
  ASSERT_TRUE(earlier.renew() && later.renew());
  EXPECT_FALSE(rig.target.run({command_of({"SET", "a", "b"})}, earlier.watch()));
  EXPECT_TRUE(fails_with(earlier.remove(), "another import"));
  EXPECT_TRUE(rig.target.run({command_of({"SET", "a", "b"})}, later.watch()));
}

TEST(Copy, AnImportThatIsEndingYieldsToo) {
  ImportRig rig;
  Fence earlier(rig.target);
  ASSERT_TRUE(earlier.renew());
  rig.cluster.fate_of = [&rig, deletion = rig.cluster.updates + 2](int update) {
    if (update == deletion) rig.ask("SET steward-import:running later");
    return Fate::kAnswered;
  };
  EXPECT_TRUE(fails_with(earlier.remove(), "another import"));
  EXPECT_EQ(rig.ask("GET steward-import:running").bulk(), "later");
}

TEST(Copy, ACollectionWithAWrongCountReplacesNothing) {
  ImportRig rig;
  rig.ask("SET set old");
  rig.source.text = resp({"SADD set a b a", "PEXPIREAT set 4000000000000"});
  EXPECT_TRUE(fails_with(rig.copy(), "'set' had 3 members, but 2"));
  // It is no error if the key has expired while it was read.
  rig.cluster.fate_of = [&rig, building = rig.cluster.updates + 2](int update) {
    if (update == building) rig.source.time = 4000000000000;
    return Fate::kAnswered;
  };
  EXPECT_TRUE(rig.imports());
  EXPECT_EQ(rig.ask("GET set").bulk(), "old");
  EXPECT_EQ(rig.ask("DBSIZE").integer(), 1);
}

TEST(Copy, AStoreThatFillsUpKeepsItsKeys) {
  ImportRig rig;
  rig.ask("RPUSH list old");
  rig.source.text = file_of_long_keys();
  rig.cluster.fate_of = [&rig](int update) {
    if (update == 2) rig.cluster.store.set_memory_limit(800'000);
    return Fate::kAnswered;
  };
  EXPECT_TRUE(fails_with(rig.copy(), "has reached its maxmemory"));
  EXPECT_EQ(rig.ask("LLEN list").integer(), 1);
  EXPECT_EQ(rig.ask("KEYS steward-import:*").array().values_size(), 0);
}

}  // namespace

}  // namespace steward::cli::importing
