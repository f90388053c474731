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
#include "cli/import/backup_marks.h"
#include "cli/import/file_walk.h"
#include "common/escapes.h"
#include "common/wall_clock.h"
#include "process/output.h"

namespace steward::cli::importing {
namespace {

struct OpenFile {
  RespReader::Input read;  // It owns the file.
  std::tuple<ino_t, off_t, time_t, long> version;

  std::uint64_t size() const { return static_cast<std::uint64_t>(std::get<1>(version)); }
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

Result<BackupState> examine_backup(const std::string& name, const OpenFile& file) {
  const auto state = state_of_backup(file.read, file.size());
  if (!state)
    return Error{state.error().code, "cannot read " + name + ": " + state.error().message};
  if (*state != BackupState::kNewer) return *state;
  return bad_input(name + " has a newer format: use the release that has written it");
}

// `state` is kCut or kDamaged.
std::string describe_flaw(const std::string& name, const OpenFile& file, BackupState state) {
  if (state == BackupState::kDamaged) return name + " is damaged, because its checksum is wrong";
  if (file.size() == 0) return name + " is empty, as a backup that has failed would be";
  return name + " is incomplete, because it lacks the end mark of a backup";
}

class FileSource final : public Source {
 public:
  FileSource(std::string path, std::string name, OpenFile base, Database database,
             BackupState state, Doubts doubts)
      : path_(std::move(path)),
        name_(std::move(name)),
        base_(std::move(base)),
        database_(database),
        state_(state),
        doubts_(std::move(doubts)) {}

  Status walk(const Walk& walk, Findings& findings) override {
    return walk_file({name_, base_.read, database_, now(), state_}, walk, findings);
  }

  Result<bool> check_unchanged() override {
    const auto base = open_base(path_);
    if (!base) return source_has_changed(base.error().message);
    if (base->second.version == base_.version) return true;
    return source_has_changed(name_ + " was written or replaced");
  }

  Doubts& doubts() override { return doubts_; }
  bool is_verified() const override { return state_ == BackupState::kIntact && doubts_.is_empty(); }
  UnixMs now() const override { return wall_clock(); }

 private:
  const std::string path_;
  const std::string name_;  // of the base
  const OpenFile base_;
  const Database database_;
  const BackupState state_;
  Doubts doubts_;
};

}  // namespace

Result<std::unique_ptr<Source>> open_file_source(const std::string& path, Database database,
                                                 bool allows_incomplete) {
  const auto base = open_base(path);
  if (!base) return base.error();
  const auto& [name, file] = *base;
  // Redis rewrites an empty database as an empty file.
  const bool is_empty_rewrite = file.size() == 0 && name.ends_with(".aof");
  const auto state = is_empty_rewrite ? Result(BackupState::kUnmarked) : examine_backup(name, file);
  if (!state) return state.error();
  Doubts doubts(allows_incomplete);
  if (*state == BackupState::kUnmarked) {
    process::remark(
        "warning: {} has no end mark or checksum, as it is an append-only file or a backup of "
        "release 0.5 or earlier. The import cannot notice if it was cut between two commands\n",
        name);
  } else if (*state != BackupState::kIntact) {
    const Status accepted = doubts.raise(bad_input(describe_flaw(name, file, *state)),
                                         "Use an intact copy of the backup");
    if (!accepted) return accepted.error();
  }
  return {std::make_unique<FileSource>(path, name, file, database, *state, doubts)};
}

Status verify_backup_file(const std::string& path) {
  const auto file = open_file(path);
  if (!file) return file.error();
  const auto state = examine_backup(path, *file);
  if (!state) return state.error();
  if (*state == BackupState::kIntact) return {};
  if (*state != BackupState::kUnmarked) {
    return Error{ErrorCode::kCorrupt, describe_flaw(path, *file, *state) + ": use another copy"};
  }
  return bad_input(path +
                   " has no checksum, so it is no backup of release 0.6 or later. `steward import "
                   "--check` checks the commands of an earlier one");
}

}  // namespace steward::cli::importing
