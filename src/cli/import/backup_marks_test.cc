#include "cli/import/backup_marks.h"

#include "cli/import/testing/import_case.h"
#include "crypto/sha256.h"

namespace steward::cli::importing {
namespace {

Bytes backup_of(const Bytes& commands) {
  const Bytes body = Bytes(kBackupHeader) + commands;
  BackupChecksum checksum;
  checksum.add(body);
  return body + checksum.trailer(3);
}

Bytes small_backup() {
  const std::string name = " b:steward-restoring";
  return backup_of(resp({"SET a 1", "DEL" + name, "SADD" + name + " x", "SADD" + name + " y",
                         "RENAME" + name + " b", "PEXPIREAT b 500", "SET c 2 PXAT 600"}));
}

BackupState state_of(const Bytes& file) { return *state_of_backup(input_of(file, 7), file.size()); }

Result<std::string> keys_of_backup(const Bytes& file) {
  std::string keys;
  const auto visit = [&keys](const Piece& piece) {
    keys += piece.key.name + "@" + std::to_string(piece.key.deadline) + ":" +
            std::to_string(piece.words.size()) + ";";
    return Status();
  };
  Findings findings;
  const BackupState state = state_of(file);
  const Walk walk{visit};
  const Status walked = walk_file({"file", input_of(file), {}, 1, state}, walk, findings);
  if (!walked) return walked.error();
  return keys;
}

TEST(BackupMarks, TheFormatIsAsDocumented) {
  const Bytes file = backup_of(Bytes(3 << 20, 'x'));
  const std::string digest = crypto::sha256(file.substr(0, file.size() - 66)).hex();
  EXPECT_TRUE(file.starts_with(resp({"ECHO steward-backup-2"})));
  EXPECT_TRUE(file.ends_with(resp({"ECHO 'steward-backup-end keys=3 sha256=" + digest + "'"})));
  EXPECT_EQ(state_of(file), BackupState::kIntact);
  EXPECT_EQ(state_of(resp({"SET a 1"})), BackupState::kUnmarked);
  EXPECT_EQ(state_of(resp({"ECHO steward-backup-10"})), BackupState::kNewer);
}

TEST(BackupMarks, ACutAtAnyByteIsNoticedAndLeavesOnlyCompleteKeys) {
  const Bytes file = small_backup();
  const std::string all = "a@0:1;b@500:2;c@600:1;";
  EXPECT_EQ(*keys_of_backup(file), all);
  for (std::size_t size = 0; size < file.size(); ++size) {
    EXPECT_EQ(state_of(file.substr(0, size)), BackupState::kCut) << size;
    const auto keys = keys_of_backup(file.substr(0, size));
    ASSERT_TRUE(keys) << size;
    EXPECT_TRUE(all.starts_with(*keys)) << size << ": " << *keys;
  }
  EXPECT_EQ(*keys_of_backup(file.substr(0, file.rfind("*2\r\n$4\r\nECHO"))), all);
}

TEST(BackupMarks, NoChangedOrRemovedByteGoesUnnoticed) {
  const Bytes file = small_backup();
  for (std::size_t at = 0; at < file.size(); ++at) {
    Bytes changed = file;
    changed[at] ^= 1;
    for (const Bytes& other : {changed, file.substr(at + 1)}) {
      const BackupState state = state_of(other);
      EXPECT_NE(state, BackupState::kIntact) << at;
      const bool has_commands = other.size() > 2;
      if (state == BackupState::kUnmarked && has_commands) {
        EXPECT_FALSE(keys_of_backup(other)) << at;
      }
    }
  }
}

}  // namespace

}  // namespace steward::cli::importing
