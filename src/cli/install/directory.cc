#include "cli/install/directory.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "cli/client/presentable.h"
#include "crypto/secret.h"

namespace steward::cli {
namespace {

constexpr int kOpenDirectory = O_RDONLY | O_DIRECTORY | O_CLOEXEC;

std::shared_ptr<const int> closed_at_end(int descriptor) {
  return {new int(descriptor), [](const int* held) {
            if (*held >= 0) ::close(*held);
            delete held;
          }};
}

Error file_failure(const char* action, const std::string& path) {
  const int error = errno;
  const std::string message = fmt::format("cannot {} {}: {}", action, path, std::strerror(error));
  if (error == EACCES || error == EPERM) {
    return {ErrorCode::kPermission, message + "; run the command as root"};
  }
  return {error == ENOENT ? ErrorCode::kNotFound : ErrorCode::kIo, message};
}

bool write_durably(int descriptor, BytesView content) {
  while (!content.empty()) {
    const ssize_t written = ::write(descriptor, content.data(), content.size());
    if (written <= 0) return false;
    content.remove_prefix(static_cast<std::size_t>(written));
  }
  return ::fsync(descriptor) == 0;
}

}  // namespace

Directory::Directory(int descriptor, std::string path)
    : descriptor_(closed_at_end(descriptor)), path_(std::move(path)) {}

Error Directory::failure(const char* action, const std::string& name) const {
  return file_failure(action, path_ + "/" + presentable(name));
}

Result<Directory> Directory::open(const std::string& path) {
  const int descriptor = ::open(path.c_str(), kOpenDirectory);
  if (descriptor < 0) return file_failure("open", path);
  return Directory(descriptor, path);
}

Result<Directory> Directory::child(const std::string& name) const {
  const int descriptor = ::openat(*descriptor_, name.c_str(), kOpenDirectory | O_NOFOLLOW);
  if (descriptor >= 0) return Directory(descriptor, path_ + "/" + presentable(name));
  if (errno != ENOTDIR && errno != ELOOP) return failure("open", name);
  return bad_input(fmt::format("{}/{} is a symbolic link or a file: put a directory in its place",
                               path_, presentable(name)));
}

Result<Directory> Directory::make_child(const std::string& name, unsigned mode) const {
  if (has(name)) return child(name);
  if (::mkdirat(*descriptor_, name.c_str(), mode) != 0 || ::fsync(*descriptor_) != 0) {
    return failure("create", name);
  }
  return child(name);
}

Status Directory::give_to(const std::optional<FileOwner>& owner) const {
  if (!owner || ::fchown(*descriptor_, owner->user, owner->group) == 0) return {};
  return file_failure("change the owner of", path_);
}

std::vector<std::string> Directory::names() const {
  std::vector<std::string> names;
  dirent** entries = nullptr;
  const int count = ::scandirat(*descriptor_, ".", &entries, nullptr, nullptr);
  for (int i = 0; i < count; ++i) {
    const std::string name = entries[i]->d_name;
    if (name != "." && name != "..") names.push_back(name);
    std::free(entries[i]);
  }
  std::free(static_cast<void*>(entries));
  std::ranges::sort(names);
  return names;
}

bool Directory::has(const std::string& name) const {
  struct stat info {};
  return ::fstatat(*descriptor_, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0;
}

bool Directory::is_mount_point(const std::string& name) const {
  struct statx info {};
  return ::statx(*descriptor_, name.c_str(), AT_SYMLINK_NOFOLLOW, 0, &info) == 0 &&
         (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

std::optional<Bytes> Directory::read(const std::string& name, std::size_t limit) const {
  const auto file = closed_at_end(
      ::openat(*descriptor_, name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat info {};
  if (*file < 0 || ::fstat(*file, &info) != 0 || !S_ISREG(info.st_mode) ||
      std::cmp_greater(info.st_size, limit)) {
    return std::nullopt;
  }
  Bytes content(static_cast<std::size_t>(info.st_size), '\0');
  if (::read(*file, content.data(), content.size()) != info.st_size) return std::nullopt;
  return content;
}

Result<std::string> Directory::write_draft(BytesView content, unsigned mode,
                                           const std::optional<FileOwner>& owner) const {
  std::string draft = ".new-" + to_hex(crypto::SecretBytes::random(8).view());
  const auto file = closed_at_end(
      ::openat(*descriptor_, draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (*file >= 0 && ::fchmod(*file, mode) == 0 &&
      (!owner || ::fchown(*file, owner->user, owner->group) == 0) &&
      write_durably(*file, content)) {
    return draft;
  }
  const Error error = file_failure("write in", path_);
  ::unlinkat(*descriptor_, draft.c_str(), 0);
  return error;
}

Status Directory::add(const std::string& name, BytesView content, unsigned mode,
                      const std::optional<FileOwner>& owner) const {
  if (has(name)) return {};
  const auto draft = write_draft(content, mode, owner);
  if (!draft) return draft.error();
  // A link, unlike a rename, does not replace what is there.
  const bool is_linked = ::linkat(*descriptor_, draft->c_str(), *descriptor_, name.c_str(), 0) == 0;
  Status added = is_linked ? Status() : failure("create", name);
  ::unlinkat(*descriptor_, draft->c_str(), 0);
  return !added || ::fsync(*descriptor_) == 0 ? added : failure("write", name);
}

Status Directory::replace(const std::string& name, BytesView content, unsigned mode,
                          const std::optional<FileOwner>& owner) const {
  if (read(name, content.size()) == content) return {};
  const auto draft = write_draft(content, mode, owner);
  if (!draft) return draft.error();
  if (::renameat(*descriptor_, draft->c_str(), *descriptor_, name.c_str()) == 0 &&
      ::fsync(*descriptor_) == 0) {
    return {};
  }
  const Error error = failure("replace", name);
  ::unlinkat(*descriptor_, draft->c_str(), 0);
  return error;
}

Status Directory::add_link(const std::string& name, const std::string& target) const {
  if (has(name) || ::symlinkat(target.c_str(), *descriptor_, name.c_str()) == 0) return {};
  return failure("create", name);
}

Status Directory::move(const std::string& name, const Directory& to) const {
  if (::renameat(*descriptor_, name.c_str(), *to.descriptor_, name.c_str()) == 0) return {};
  return failure("move", name);
}

Status Directory::erase(const std::string& name) const {
  if (::unlinkat(*descriptor_, name.c_str(), 0) == 0 || errno == ENOENT) return {};
  if (errno != EISDIR) return failure("remove", name);
  const auto inside = child(name);
  if (!inside) return inside.error();
  for (const std::string& entry : inside->names()) {
    if (Status erased = inside->erase(entry); !erased) return erased;
  }
  const auto is_mounted = [&inside](const std::string& one) { return inside->is_mount_point(one); };
  if (is_mount_point(name) || std::ranges::any_of(inside->names(), is_mounted)) return {};
  return ::unlinkat(*descriptor_, name.c_str(), AT_REMOVEDIR) == 0 ? Status()
                                                                   : failure("remove", name);
}

}  // namespace steward::cli
