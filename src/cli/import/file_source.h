// A file of commands as the source of an import.
#pragma once

#include <memory>
#include <string>

#include "cli/import/source.h"

namespace steward::cli::importing {

// `path` is as for find_files. It refuses other formats, and incremental files that have writes.
// `allows_incomplete` is as for Doubts.
Result<std::unique_ptr<Source>> open_file_source(const std::string& path, Database database,
                                                 bool allows_incomplete);

// Succeeds only if the file is a backup with an end mark and the right checksum.
Status verify_backup_file(const std::string& path);

}  // namespace steward::cli::importing
