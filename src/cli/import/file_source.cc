#include "cli/import/file_source.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <tuple>
#include <utility>

#include "cli/import/append_only_files.h"
#include "cli/import/file_walk.h"
#include "common/escapes.h"
#include "common/wall_clock.h"

namespace steward::cli::importing {
namespace {

struct OpenFile {
  RespReader::Input read;  // It owns the file.
  std::tuple<ino_t, off_t, time_t, long> version;
};

Result<OpenFile> open_file(const std::string& path) {
  const auto failure = [&path] {
    return bad_input(fmt::format("cannot read {}: {}", path, std::strerror(errno)));
  };
  struct stat facts {};
  if (::stat(path.c_str(), &facts) != 0) return failure();
  if (!S_ISREG(facts.st_mode)) {
    return bad_input(path +
                     " is no regular file: save it as one, because it is read several times");
  }
  std::FILE* const opened = std::fopen(path.c_str(), "rbe");
  if (opened == nullptr) return failure();
  const std::shared_ptr<std::FILE> file(opened, [](std::FILE* one) { (void)std::fclose(one); });
  const auto read = [file](std::uint64_t offset, std::span<char> buffer) -> Result<std::size_t> {
    const ssize_t bytes =
        ::pread(fileno(file.get()), buffer.data(), buffer.size(), static_cast<off_t>(offset));
    if (bytes < 0) return Error{ErrorCode::kIo, std::strerror(errno)};
    return static_cast<std::size_t>(bytes);
  };
  return OpenFile{read, {facts.st_ino, facts.st_size, facts.st_mtim.tv_sec, facts.st_mtim.tv_nsec}};
}

// The header of an RDB preamble has one of these fields with the value 1.
bool is_preamble(BytesView start) {
  return start.find("aof-preamble\xc0\x01") != BytesView::npos ||
         start.find("aof-base\xc0\x01") != BytesView::npos;
}

// An RDB preamble is served as an append-only file, so that the writes after it count too.
std::string options_that_serve(const AppendOnlyFiles& files, BytesView start) {
  std::error_code ignored;
  const auto folder = std::filesystem::weakly_canonical(
      std::filesystem::absolute(files.base, ignored).parent_path(), ignored);
  if (!files.manifest.empty()) {
    return fmt::format("--dir {} --appendonly yes --appenddirname {} --appendfilename {}",
                       shell_word(folder.parent_path()), shell_word(folder.filename()),
                       shell_word(files.manifest.stem()));
  }
  const bool is_log = files.base.extension() == ".aof" || is_preamble(start);
  return fmt::format("--dir {} {} {}", shell_word(folder),
                     is_log ? "--appendonly yes --appendfilename" : "--dbfilename",
                     shell_word(files.base.filename()));
}

Status check_format(const AppendOnlyFiles& files, const OpenFile& base) {
  std::array<char, 256> buffer{};
  const auto bytes = base.read(0, buffer);
  const BytesView start(buffer.data(), bytes ? *bytes : 0);  // The walk reports a failure.
  if (start.starts_with("REDIS") || start.starts_with("VALKEY")) {
    return bad_input(fmt::format(
        "{} is in the RDB format. Import from the server that uses it. If none runs, start one:\n"
        "  {}-server --bind 127.0.0.1 --port 6390 --save '' {}\n"
        "  steward import redis://127.0.0.1:6390\n"
        "With --appendonly, the server may move or change the file, so keep a copy",
        files.base.string(), start.starts_with("REDIS") ? "redis" : "valkey",
        options_that_serve(files, start)));
  }
  if (start.empty() || start.find_first_of("*#\r\n") == 0) return {};
  return bad_input(fmt::format(
      "{} begins with {}, so it is neither a backup nor an append-only file. If it is compressed, "
      "unpack it, and if an editor has saved it, use the original",
      files.base.string(), in_quotes(start.substr(0, 8))));
}

Result<std::pair<std::string, OpenFile>> open_base(const std::string& path) {
  const auto files = find_files(path);
  if (!files) return files.error();
  const auto base = open_file(files->base);
  if (!base) return base.error();
  // A server finds the incremental files only through a manifest, so otherwise their error is
  // first.
  const Status known = check_format(*files, *base);
  if (!known && !files->manifest.empty()) return known.error();
  for (const std::filesystem::path& name : files->incremental) {
    const auto file = open_file(name);
    if (!file) return file.error();
    if (!has_writes(file->read)) continue;
    return bad_input(fmt::format(
        "the incremental file {} has writes that the base file lacks: stop the writers and run "
        "BGREWRITEAOF, or import from the running server",
        name.string()));
  }
  if (!known) return known.error();
  return std::pair(files->base.string(), *base);
}

class FileSource final : public Source {
 public:
  FileSource(std::string path, std::string name, OpenFile base, Database database)
      : path_(std::move(path)),
        name_(std::move(name)),
        base_(std::move(base)),
        database_(database) {}

  Status walk(const Walk& walk, Findings& findings) override {
    return walk_file({name_, base_.read, database_, now()}, walk, findings);
  }

  Result<bool> check_unchanged() override {
    const auto base = open_base(path_);
    if (!base) return source_has_changed(base.error().message);
    if (base->second.version == base_.version) return true;
    return source_has_changed(name_ + " was written or replaced");
  }

  UnixMs now() const override { return wall_clock(); }

 private:
  const std::string path_;
  const std::string name_;  // of the base
  const OpenFile base_;
  const Database database_;
};

}  // namespace

Result<std::unique_ptr<Source>> open_file_source(const std::string& path, Database database) {
  const auto base = open_base(path);
  if (!base) return base.error();
  return {std::make_unique<FileSource>(path, base->first, base->second, database)};
}

}  // namespace steward::cli::importing
