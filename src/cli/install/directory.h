// An open directory in which root can work although another user may write there. No method
// follows a symbolic link in it. A `name` has no slash.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"

namespace steward::cli {

struct FileOwner {
  uid_t user;
  gid_t group;
};

class Directory {
 public:
  // This follows links, so only root may be able to change `path`. kNotFound if it is missing.
  static Result<Directory> open(const std::string& path);

  Result<Directory> child(const std::string& name) const;  // kNotFound if it is missing
  Result<Directory> make_child(const std::string& name, unsigned mode) const;  // or opens it
  Status give_to(const std::optional<FileOwner>& owner) const;

  std::vector<std::string> names() const;  // sorted
  bool has(const std::string& name) const;
  bool is_mount_point(const std::string& name) const;
  // Nullopt unless it is a readable regular file of at most `limit` bytes.
  std::optional<Bytes> read(const std::string& name, std::size_t limit) const;

  // With both, the file appears whole and is durable. `add` leaves an existing file as it is.
  Status add(const std::string& name, BytesView content, unsigned mode,
             const std::optional<FileOwner>& owner = {}) const;
  Status replace(const std::string& name, BytesView content, unsigned mode,
                 const std::optional<FileOwner>& owner = {}) const;
  Status add_link(const std::string& name, const std::string& target) const;
  Status move(const std::string& name, const Directory& to) const;
  // Removes it with all that it contains, if it exists. A mount point is only emptied.
  Status erase(const std::string& name) const;

 private:
  Directory(int descriptor, std::string path);

  Result<std::string> write_draft(BytesView content, unsigned mode,
                                  const std::optional<FileOwner>& owner) const;
  Error failure(const char* action, const std::string& name) const;  // from errno

  std::shared_ptr<const int> descriptor_;
  std::string path_;
};

}  // namespace steward::cli
