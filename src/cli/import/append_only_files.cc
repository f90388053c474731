#include "cli/import/append_only_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <system_error>

#include "common/text_file.h"
#include "gateway/resp.h"

namespace steward::cli::importing {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kLargestManifest = 1 << 20;

Result<std::vector<fs::path>> files_in(const fs::path& folder, BytesView prefix, BytesView suffix) {
  std::vector<fs::path> found;
  std::error_code error;
  for (fs::directory_iterator it(folder.empty() ? "." : folder, error);
       !error && it != fs::directory_iterator(); it.increment(error)) {
    const std::string name = it->path().filename();
    if (name.starts_with(prefix) && name.ends_with(suffix)) found.push_back(it->path());
  }
  if (error) return bad_input(fmt::format("cannot list {}: {}", folder.string(), error.message()));
  return found;
}

Result<AppendOnlyFiles> read_manifest(const fs::path& path) {
  std::error_code error;
  const std::uintmax_t size = fs::file_size(path, error);
  if (error) return bad_input(fmt::format("cannot read {}: {}", path.string(), error.message()));
  if (size > kLargestManifest) return bad_input(path.string() + " is too large for a manifest");
  Bytes text(size, '\0');
  if (!std::ifstream(path, std::ios::binary).read(text.data(), std::ssize(text))) {
    return bad_input("cannot read " + path.string() + ": check its permissions");
  }
  return parse_manifest(path, text);
}

// The name of a base is PREFIX.NUMBER.base.aof, or ends with .rdb.
Result<AppendOnlyFiles> files_beside(const fs::path& base) {
  const std::string prefix = base.stem().stem().stem().string() + ".";
  const fs::path manifest = base.parent_path() / (prefix + "manifest");
  if (std::error_code ignored; !fs::exists(manifest, ignored)) {
    const auto incremental = files_in(base.parent_path(), prefix, ".incr.aof");
    if (!incremental) return incremental.error();
    return AppendOnlyFiles{base, *incremental};
  }
  auto files = read_manifest(manifest);
  if (!files || files->base.filename() == base.filename()) return files;
  return bad_input(fmt::format("{} is outdated, because its manifest names {}: import the folder",
                               base.string(), files->base.filename().string()));
}

// A line of a manifest consists of pairs of words.
Bytes entry_of(const std::vector<Bytes>& words, BytesView name) {
  for (std::size_t i = 0; i + 1 < words.size(); i += 2) {
    if (words[i] == name) return words[i + 1];
  }
  return {};
}

}  // namespace

Result<AppendOnlyFiles> find_files(const fs::path& path) {
  if (std::error_code ignored; fs::is_directory(path, ignored)) {
    const auto manifests = files_in(path, "", ".manifest");
    if (!manifests) return manifests.error();
    if (manifests->size() == 1) return read_manifest(manifests->front());
    return bad_input(fmt::format(
        "the folder {} has {} files named *.manifest: name Redis' appendonlydir or one file. For a "
        "snapshot, use `steward restore`",
        path.string(), manifests->size()));
  }
  if (path.extension() == ".manifest") return read_manifest(path);
  if (path.string().ends_with(".incr.aof")) {
    return bad_input(path.string() +
                     " is an incremental file, which has only the latest writes: run BGREWRITEAOF, "
                     "and import its folder");
  }
  if (path.stem().extension() == ".base") return files_beside(path);
  return AppendOnlyFiles{path};
}

Result<AppendOnlyFiles> parse_manifest(const fs::path& path, BytesView text) {
  AppendOnlyFiles files{.base = {}, .manifest = path};
  const Bytes decoded = decode_text(Bytes(text), TextKind::kByteStrings);
  text = decoded;
  for (int number = 1; !text.empty(); ++number) {
    const BytesView line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(line.size());
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
    const auto words = gateway::split_inline(line).value_or(std::vector<Bytes>(1));
    if (line.starts_with('#') || words.empty()) continue;
    const Bytes name = entry_of(words, "file");
    const Bytes type = entry_of(words, "type");
    const bool is_known = type == "i" || type == "h" || (type == "b" && files.base.empty());
    if (!is_known || name.empty() || name.find('/') != Bytes::npos) {
      return bad_input(
          fmt::format("{}, line {}: a manifest of Redis has no such line", path.string(), number));
    }
    if (type == "b") files.base = path.parent_path() / name;
    if (type == "i") files.incremental.push_back(path.parent_path() / name);
  }
  if (files.base.empty()) return bad_input(path.string() + " names no base file: run BGREWRITEAOF");
  return files;
}

}  // namespace steward::cli::importing
