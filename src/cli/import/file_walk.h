// Reads the keys in a backup of any release, or in a rewritten append-only file. It executes no
// command of the file, and refuses those that such files do not contain.
#pragma once

#include <string>

#include "cli/import/backup_marks.h"
#include "cli/import/resp_reader.h"
#include "cli/import/source.h"

namespace steward::cli::importing {

struct CommandInput {
  std::string name;  // for messages
  RespReader::Input read;
  Database database = {};
  UnixMs now = 0;  // Keys that have expired by then are omitted.
  // Of a backup that is cut, the walk yields only complete keys, and may omit the last of them.
  BackupState state = BackupState::kUnmarked;
};

Status walk_file(const CommandInput& input, const Walk& walk, Findings& findings);

// Whether an incremental file holds more than annotations and SELECT. Damage counts as a write.
bool has_writes(const RespReader::Input& input);

}  // namespace steward::cli::importing
