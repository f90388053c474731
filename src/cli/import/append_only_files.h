// Since version 7, the append-only file of Redis is a folder. It has a base file from the last
// rewrite, incremental files with the writes since then, and a manifest that names them.
#pragma once

#include <filesystem>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"

namespace steward::cli::importing {

struct AppendOnlyFiles {
  std::filesystem::path base;
  std::vector<std::filesystem::path> incremental = {};
  std::filesystem::path manifest = {};  // It is empty if there is none.
};

// `path` is such a folder, its manifest or its base file. Any other file is a base on its own.
Result<AppendOnlyFiles> find_files(const std::filesystem::path& path);

Result<AppendOnlyFiles> parse_manifest(const std::filesystem::path& path, BytesView text);

}  // namespace steward::cli::importing
