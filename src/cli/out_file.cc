#include "cli/out_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <system_error>

#include "crypto/key_file_io.h"
#include "process/output.h"
#include "storage/files.h"

namespace steward::cli {
namespace {

using OutFile = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

// These are links too, to where the caller's shell has decided.
std::optional<int> descriptor_named(std::string_view path) {
  if (path == "/dev/stdout") return STDOUT_FILENO;
  if (path == "/dev/stderr") return STDERR_FILENO;
  for (const std::string_view folder : {"/dev/fd/", "/proc/self/fd/"}) {
    if (!path.starts_with(folder)) continue;
    int number = 0;
    const char* const last = path.data() + path.size();
    const auto [end, failed] = std::from_chars(path.data() + folder.size(), last, number);
    if (failed == std::errc() && end == last) return number;
  }
  return std::nullopt;
}

Result<OutFile> stream_of(int descriptor, const std::string& path) {
  if (descriptor < 0) return process::cannot_write(path, errno);
  if (std::FILE* file = ::fdopen(descriptor, "w")) return OutFile(file, &std::fclose);
  const int error = errno;
  ::close(descriptor);
  return process::cannot_write(path, error);
}

// Judges what was opened and not its name, which may be another file's by now.
Status empty_if_own(int descriptor, const std::string& path, IsOwnOutput is_own) {
  struct stat info {};
  if (::fstat(descriptor, &info) != 0) return process::cannot_write(path, errno);
  if (S_ISFIFO(info.st_mode) || S_ISCHR(info.st_mode)) return {};
  char start[1024];
  const ssize_t got = ::pread(descriptor, start, sizeof start, 0);
  if (got < 0) return process::cannot_write(path, errno);
  const bool is_free =
      got == 0 ? info.st_nlink == 1 : is_own({start, static_cast<std::size_t>(got)});
  if (!S_ISREG(info.st_mode) || !is_free) {
    return bad_input(
        path + " would be written over, and is not of this verb: remove it, or name another file");
  }
  return ::ftruncate(descriptor, 0) == 0 ? Status() : process::cannot_write(path, errno);
}

Result<OutFile> open_out(const std::string& path, IsOwnOutput is_own) {
  if (const auto given = descriptor_named(path)) return stream_of(::dup(*given), path);
  if (Status plain = check_no_link(path); !plain) return plain.error();
  // Who opens a pipe to read it, too, neither waits for its reader nor sees it go.
  std::error_code ignored;
  const auto kind = std::filesystem::status(path, ignored);
  const int use = is_fifo(kind) || is_character_file(kind) ? O_WRONLY : O_RDWR;
  auto file = stream_of(
      ::open(path.c_str(), use | O_CREAT | O_NOFOLLOW | O_NOCTTY | O_CLOEXEC, 0666), path);
  if (!file) return file;
  if (Status free = empty_if_own(::fileno(file->get()), path, is_own); !free) return free.error();
  return file;
}

Status check_replaceable(const std::string& path, IsOwnOutput is_own) {
  if (path == "-" || descriptor_named(path)) {
    return bad_input("--out needs a file: omit it to write to standard output");
  }
  if (Status plain = check_no_link(path); !plain) return plain;
  std::error_code ignored;
  if (!std::filesystem::exists(path, ignored)) return {};
  if (std::filesystem::is_regular_file(path, ignored)) {
    std::ifstream file(path, std::ios::binary);
    Bytes start(1024, '\0');
    file.read(start.data(), static_cast<std::streamsize>(start.size()));
    start.resize(static_cast<std::size_t>(file.gcount()));
    if (std::filesystem::is_empty(path, ignored) || is_own(start)) return {};
  }
  return bad_input(
      path + " would be written over, and is not of this verb: remove it, or name another file");
}

std::string name_of_descriptor(int descriptor) {
  return "/proc/self/fd/" + std::to_string(descriptor);
}

// A file without a name vanishes even if the process is killed. Returns -1 where it is not possible
// to make one and name it later.
int open_unnamed(const std::string& folder) {
  if (::access("/proc/self/fd", X_OK) != 0) return -1;
  return ::open(folder.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, crypto::kSecretFileMode);
}

Status write_durably(std::FILE* file, const std::string& path,
                     const std::function<Status(std::FILE*)>& write) try {
  if (Status written = write(file); !written) return written;
  if (std::fflush(file) == 0 && std::ferror(file) == 0 && ::fsync(::fileno(file)) == 0) return {};
  return process::cannot_write(path, errno);
} catch (const std::system_error& failure) {
  return process::cannot_write(path, failure.code().value());
}

}  // namespace

Status write_whole_file(const std::string& path, IsOwnOutput is_own,
                        const std::function<Status(std::FILE*)>& write) {
  if (Status free = check_replaceable(path, is_own); !free) return free;
  const std::string folder = std::filesystem::path(path).replace_filename(".");
  const std::string partial = path + ".partial-" + to_hex(crypto::SecretBytes::random(4).view());
  const int unnamed = open_unnamed(folder);
  const auto file =
      stream_of(unnamed >= 0 ? unnamed
                             : ::open(partial.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                                      crypto::kSecretFileMode),
                path);
  if (!file) return file.error();
  Status status = write_durably(file->get(), path, write);
  if (status && unnamed >= 0 &&
      ::linkat(AT_FDCWD, name_of_descriptor(unnamed).c_str(), AT_FDCWD, partial.c_str(),
               AT_SYMLINK_FOLLOW) != 0) {
    return process::cannot_write(path, errno);
  }
  if (status && std::rename(partial.c_str(), path.c_str()) != 0) {
    status = process::cannot_write(path, errno);
  }
  if (status) return storage::sync_directory(folder);
  (void)::unlink(partial.c_str());
  return status;
}

// Some file systems have no modes, which is no reason to fail.
void make_private_if_new(int descriptor) {
  struct stat info {};
  if (::fstat(descriptor, &info) == 0 && S_ISREG(info.st_mode) && info.st_size == 0 &&
      info.st_uid == ::geteuid()) {
    (void)::fchmod(descriptor, crypto::kSecretFileMode);
  }
}

Status write_file(const std::string& path, IsOwnOutput is_own,
                  const std::function<void(std::FILE*)>& write) {
  auto file = open_out(path, is_own);
  if (!file) return file.error();
  try {
    write(file->get());
  } catch (const std::system_error& failure) {
    return process::cannot_write(path, failure.code().value());
  }
  const bool written = std::ferror(file->get()) == 0 && std::fclose(file->release()) == 0;
  return written ? Status() : process::cannot_write(path, errno);
}

Status write_file(const std::string& path, IsOwnOutput is_own, BytesView content) {
  return write_file(path, is_own, [content](std::FILE* file) {
    (void)std::fwrite(content.data(), 1, content.size(), file);
  });
}

bool is_standard_output(const std::string& path) { return descriptor_named(path) == STDOUT_FILENO; }

Status check_no_link(const std::string& path) {
  std::string name = path;
  while (name.ends_with('/') || name.ends_with("/.")) name.pop_back();  // these follow it
  std::error_code ignored;
  if (!std::filesystem::is_symlink(name, ignored)) return {};
  return bad_input(
      name + " is a symbolic link, and nothing is written through one: name the place itself");
}

}  // namespace steward::cli
