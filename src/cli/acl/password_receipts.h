// Lets `steward acl load` recognise unchanged passwords without hashing each of them again
// (docs/protocols/permissions.md#receipts). A *receipt* is one Argon2id hash over the passwords of
// a group of users and the hashes that the cluster has for them. Receipts are only a cache, so no
// function fails. One thread.
#pragma once

#include <array>
#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "cli/acl/acl_file.h"
#include "common/bytes.h"
#include "crypto/sha256.h"
#include "service/access/access.pb.h"
#include "service/access/rule_table.h"

namespace steward::cli {

// The rule of the line's user. It is empty for a new user, and for a client key.
const kv::AccessRule& present_rule_of(const FileRule& line, const kv::RuleTable& table);

class PasswordReceipts {
 public:
  // It reads the receipts of this cluster from the user's cache directory.
  explicit PasswordReceipts(const crypto::Digest& cluster);

  // Says for each line whether a receipt shows that `table` has the hashes of just its passwords.
  std::vector<bool> find_unchanged(const std::vector<FileRule>& file, const kv::RuleTable& table);
  // `table` is the result of loading the file. A file with few passwords leaves no receipts.
  void save(const std::vector<FileRule>& file, const kv::RuleTable& table);

 private:
  // An unchanged file costs one hash for each group. A changed user adds those of its group.
  static constexpr std::size_t kGroups = 32;

  // A statement is what a receipt hashes. It is empty if the group has no password to hash.
  using Statements = std::array<Bytes, kGroups>;

  static std::size_t group_of(const FileRule& line);
  static Statements statements_about(const std::vector<FileRule>& file, const kv::RuleTable& table);

  std::filesystem::path path_;  // It is empty if the user has no cache directory.
  std::array<std::string, kGroups> receipts_;
  Statements confirmed_;  // The receipts are known to be of these.
};

}  // namespace steward::cli
