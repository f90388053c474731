#include "cli/import/file_walk.h"

#include "cli/import/testing/import_case.h"

namespace steward::cli::importing {
namespace {

Result<std::string> keys_in(const Bytes& file, Database database = {}) {
  std::string keys;
  const auto visit = [&keys](const Piece& piece) {
    keys += piece.key.name + "@" + std::to_string(piece.key.deadline);
    for (const Bytes& word : piece.words) keys += " " + word;
    keys += ";";
    return Status();
  };
  Findings findings;
  CommandInput input{"file", {}, database, 100};
  input.read = input_of(file, 7);
  const Status walked = walk_file(input, {visit}, findings);
  if (!walked) return walked.error();
  return keys + findings.obstacles();
}

TEST(FileWalk, ItReadsABackup) {
  const std::string name = " cut:steward-restoring";
  EXPECT_EQ(
      *keys_in(resp({"SET a 1", "SET b 2 PXAT 500", "SET expired 3 PXAT 100", "DEL" + name,
                     "RPUSH" + name + " abandoned", "DEL" + name, "DEL" + name,
                     "ZADD" + name + " 1 x", "ZADD" + name + " 2 y", "RENAME" + name + " whole",
                     "PEXPIREAT whole 600", "SET steward-import:running 1"})),
      "a@0 1;b@500 2;whole@600 x 1 y 2;");
}

TEST(FileWalk, ItReadsOneDatabaseOfARewrite) {
  const Bytes file = "#TS:1\r\n" +
                     resp({"FUNCTION LOAD code", "SELECT 0", "set a 1", "PEXPIREAT a 500",
                           "SELECT 2", "HMSET a f v", "SELECT 3", "XADD a 1-1 f v"}) +
                     "\n";
  EXPECT_EQ(*keys_in(file, {0}), "a@500 1;");
  EXPECT_EQ(*keys_in(file, {2}), "a@0 f v;");
  EXPECT_TRUE(keys_in(file)->ends_with("--database: database 2, database 3"));
}

TEST(FileWalk, ItRefusesOtherCommands) {
  for (const char* line : {"FLUSHALL",
                           "DEL a",
                           "RENAME a b",
                           "EVAL x 0",
                           "SET b",
                           "SET b 1 EX 5",
                           "SET b 1 NX",
                           "HSET h f",
                           "SADD s",
                           "PEXPIREAT b 5",
                           "PEXPIREAT a soon",
                           "SELECT 0",
                           "SELECT -1",
                           "MULTI",
                           "FUNCTION FLUSH",
                           "XADD x * f v",
                           "XADD x 1-1 f",
                           "XADD x MAXLEN 5 1-1 f v",
                           "XACK x g 1-1",
                           "XGROUP CREATE x g 0",
                           "XSETID x 1-1"}) {
    EXPECT_TRUE(fails_with(keys_in(resp({"SET a 1", line})), "file, at byte 27: a backup")) << line;
  }
}

TEST(FileWalk, ItRefusesOtherCommandsWithinAStream) {
  for (const char* line : {"XGROUP CREATE other g 0", "XGROUP DESTROY x g", "XGROUP",
                           "XGROUP CREATE", "XCLAIM x g", "XADD x", "XDEL x 1-1"}) {
    EXPECT_TRUE(fails_with(keys_in(resp({"XADD x 1-1 f v", line})), "a backup")) << line;
  }
}

TEST(FileWalk, ItRefusesACollectionOfABackupThatIsCutAnywhere) {
  const Bytes file = resp(
      {"DEL a:steward-restoring", "SADD a:steward-restoring x", "RENAME a:steward-restoring a"});
  for (std::size_t size = 1; size < file.size(); ++size) {
    EXPECT_TRUE(fails_with(keys_in(file.substr(0, size)), "incomplete")) << size;
  }
}

TEST(FileWalk, ItFindsWritesInAnIncrementalFile) {
  EXPECT_FALSE(has_writes(input_of("")));
  EXPECT_FALSE(has_writes(input_of("#TS:1\r\n" + resp({"SELECT 0"}))));
  EXPECT_TRUE(has_writes(input_of(resp({"SELECT 0", "FLUSHALL"}))));
  EXPECT_TRUE(has_writes(input_of("*3\r\n$3\r\nSE")));
}

}  // namespace

}  // namespace steward::cli::importing
