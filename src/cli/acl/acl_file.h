// Reads and writes ACL files (docs/permissions.md#load-and-save-rules).
#pragma once

#include <string>
#include <vector>

#include "cli/acl/file_passwords.h"
#include "common/result.h"
#include "service/access/access.pb.h"

namespace steward::cli {

// The meaning of one line.
struct FileRule {
  bool of_client = false;
  std::string name;
  kv::AccessRule rule;  // It has no passwords.
  FilePasswords passwords;
};

// The error lists the wrong lines, and contains no password. A warning goes to standard error if
// the file has passwords and everybody can read it.
Result<std::vector<FileRule>> read_acl_file(const std::string& path);

// Returns the edit that replaces any rule by that of the line, without its passwords.
kv::RuleEdit edit_of_line(const FileRule& line);

// The file appears at once, with mode 0600. It replaces only one that this function has written.
Status write_acl_file(const std::string& path, const kv::RuleSet& rules);

}  // namespace steward::cli
