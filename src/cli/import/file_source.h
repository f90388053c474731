// A file of commands as the source of an import.
#pragma once

#include <memory>
#include <string>

#include "cli/import/source.h"

namespace steward::cli::importing {

// `path` is as for find_files. It refuses other formats, and incremental files that have writes.
Result<std::unique_ptr<Source>> open_file_source(const std::string& path, Database database);

}  // namespace steward::cli::importing
