#include "cli/acl/password_receipts.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string_view>
#include <system_error>

#include "cli/out_file.h"
#include "common/result.h"
#include "crypto/password_hash.h"
#include "service/access/access_rule.h"

namespace steward::cli {
namespace {

constexpr std::string_view kReceiptsHeading =
    "# `steward acl load` recognises unchanged passwords by these hashes. You may delete the file.";
// With fewer passwords, receipts would save little.
constexpr std::size_t kFewestPasswordsForReceipts = 64;

std::filesystem::path directory_of_receipts() {
  const char* const cache = ::secure_getenv("XDG_CACHE_HOME");
  if (cache != nullptr && *cache == '/') return std::filesystem::path(cache) / "steward";
  const char* const home = ::secure_getenv("HOME");
  if (home != nullptr && *home == '/') return std::filesystem::path(home) / ".cache/steward";
  return {};
}

bool is_file_of_receipts(BytesView start) { return start.starts_with(kReceiptsHeading); }

bool is_worth_receipts(const std::vector<FileRule>& file) {
  std::size_t passwords = 0;
  for (const FileRule& line : file) passwords += line.passwords.count_to_hash();
  return passwords >= kFewestPasswordsForReceipts;
}

}  // namespace

const kv::AccessRule& present_rule_of(const FileRule& line, const kv::RuleTable& table) {
  const auto user = line.of_client ? table.users().end() : table.users().find(line.name);
  return user == table.users().end() ? kv::AccessRule::default_instance() : user->second;
}

PasswordReceipts::PasswordReceipts(const crypto::Digest& cluster) : path_(directory_of_receipts()) {
  if (path_.empty()) return;
  path_ /= "receipts-" + cluster.hex();
  std::error_code failed;
  if (!std::filesystem::is_regular_file(path_, failed)) return;
  std::ifstream in(path_);
  std::array<char, 2 * kReceiptsHeading.size()> line{};
  in.getline(line.data(), line.size());
  for (std::string& receipt : receipts_) {
    // A hash names its own cost, so only one with the usual parameters is taken.
    if (in.getline(line.data(), line.size()) && !kv::credential_of(line.data()).empty()) {
      receipt = line.data();
    }
  }
}

std::size_t PasswordReceipts::group_of(const FileRule& line) {
  return static_cast<unsigned char>(crypto::sha256(line.name).bytes[0]) % kGroups;
}

PasswordReceipts::Statements PasswordReceipts::statements_about(const std::vector<FileRule>& file,
                                                                const kv::RuleTable& table) {
  std::vector<const FileRule*> lines;
  for (const FileRule& line : file) {
    if (line.passwords.count_to_hash() > 0) lines.push_back(&line);
  }
  std::ranges::sort(lines, {}, &FileRule::name);
  Statements statements;
  for (const FileRule* line : lines) {
    Bytes hashes;
    for (const Bytes& hash : present_rule_of(*line, table).passwords()) append_framed(hashes, hash);
    statements.at(group_of(*line)) +=
        crypto::sha256_parts({line->name, line->passwords.identity(), hashes}).view();
  }
  return statements;
}

std::vector<bool> PasswordReceipts::find_unchanged(const std::vector<FileRule>& file,
                                                   const kv::RuleTable& table) {
  confirmed_ = is_worth_receipts(file) ? statements_about(file, table) : Statements();
  for (std::size_t group = 0; group < kGroups; ++group) {
    Bytes& statement = confirmed_.at(group);
    const std::string& receipt = receipts_.at(group);
    if (statement.empty() || receipt.empty() || !crypto::is_password_of(receipt, statement)) {
      statement.clear();
    }
  }
  std::vector<bool> is_unchanged;
  is_unchanged.reserve(file.size());
  for (const FileRule& line : file) {
    is_unchanged.push_back(line.passwords.count_to_hash() > 0 &&
                           !confirmed_.at(group_of(line)).empty());
  }
  return is_unchanged;
}

void PasswordReceipts::save(const std::vector<FileRule>& file, const kv::RuleTable& table) {
  if (path_.empty() || !is_worth_receipts(file)) return;
  const Statements statements = statements_about(file, table);
  std::error_code failed;
  std::filesystem::create_directories(path_.parent_path(), failed);
  if (failed || statements == confirmed_) return;
  (void)write_whole_file(path_, is_file_of_receipts, [&](std::FILE* out) -> Status {
    fmt::print(out, "{}\n", kReceiptsHeading);
    for (std::size_t group = 0; group < kGroups; ++group) {
      const Bytes& statement = statements.at(group);
      Result<std::string> receipt = statement.empty() ? std::string() : receipts_.at(group);
      if (statement != confirmed_.at(group) && !statement.empty()) {
        receipt = crypto::hash_password(statement);
      }
      if (!receipt) return receipt.error();
      fmt::print(out, "{}\n", *receipt);
    }
    return {};
  });
}

}  // namespace steward::cli
