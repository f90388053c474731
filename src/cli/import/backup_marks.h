// The first and the last command of a backup, which show whether it is complete
// (docs/recovery.md#the-backup-file). Both are ECHO commands, so Redis loads the file too.
#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <memory>
#include <string>

#include "cli/import/resp_reader.h"

namespace steward::cli::importing {

inline constexpr BytesView kBackupHeader = "*2\r\n$4\r\nECHO\r\n$16\r\nsteward-backup-2\r\n";

// Computes the SHA-256 digest of a backup while it is written or read.
class BackupChecksum {
 public:
  BackupChecksum();

  void add(BytesView bytes);
  // Each of these ends the use of the object.
  std::string finish();               // It returns the digest in hexadecimal.
  Bytes trailer(std::uint64_t keys);  // It returns the last command of the backup.

 private:
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context_;
};

enum class BackupState {
  kUnmarked,  // The file is a backup of release 0.5 or earlier, or no backup at all.
  kIntact,
  kCut,  // An empty file counts as cut.
  kDamaged,
  kNewer,
};

// Reads all `size` bytes of a marked file. It fails only if the input does.
Result<BackupState> state_of_backup(const RespReader::Input& input, std::uint64_t size);

}  // namespace steward::cli::importing
