#include "cli/acl/load_order.h"

#include <algorithm>
#include <chrono>

#include "cli/acl/redis_commands.h"
#include "process/output.h"
#include "service/access/rule_table.h"
#include "wire/limits.h"

namespace steward::cli {
namespace {

// Deleting a user without a rule would fail, so an edit without words first ensures that it has
// one.
void add_user_deletion(kv::RulesOrder& order, const Bytes& name) {
  for (const bool removes : {false, true}) {
    kv::RuleEdit& edit = *order.add_edits();
    edit.set_name(name);
    edit.set_removes(removes);
  }
}

// Servers skip the checks for "default" while it has no rule.
bool opens_default_user(const FileRule& line) {
  return line.name == kv::kDefaultUser && kv::are_equal(line.rule, kv::open_rule());
}

// This spares the operator the slow hashing of a file that cannot fit.
Status check_room_for_hashes(const std::vector<FileRule>& file) {
  constexpr std::size_t kBytesOfHash = 97;
  std::size_t bytes = 0;
  for (const FileRule& line : file) {
    bytes += line.name.size() + line.rule.ByteSizeLong() + line.passwords.size() * kBytesOfHash;
  }
  if (bytes <= kv::RuleTable::kMaxBytes) return {};
  return bad_input("the rules would exceed 1 MiB together: remove some from the file");
}

// Saving and loading can reword a user's commands without changing their meaning.
FileRule in_present_words(FileRule line, const kv::RuleTable& table) {
  const auto present = table.users().find(line.name);
  if (line.of_client || present == table.users().end()) return line;
  kv::AccessRule reloaded = present->second;
  name_extra_commands(reloaded);
  narrow_to_redis(reloaded);
  if (std::ranges::equal(reloaded.commands(), line.rule.commands())) {
    *line.rule.mutable_commands() = present->second.commands();
  }
  return line;
}

// Servers do not answer an update that is too large.
Status check_room_in_update(const kv::RulesOrder& order) {
  constexpr std::size_t kEnvelopeBytes = 16 << 10;
  if (order.ByteSizeLong() + kEnvelopeBytes <= limits::kMaxUpdateBytes) return {};
  return bad_input(
      "no rule has changed, because the file's rules and the names of the users to delete exceed "
      "one update of 2 MiB: first delete some of those users, for example by loading a shortened "
      "file of `steward acl save`");
}

}  // namespace

Result<LoadOrder> prepare_load(const std::vector<FileRule>& file, kv::RuleSet before) {
  if (Status fits = check_room_for_hashes(file); !fits) return fits.error();
  before.clear_own();  // It repeats the rule of the operator's key.
  const kv::RuleTable old(before);
  kv::RuleTable::ByName omitted = old.users();
  LoadOrder load;
  load.order.set_replaces_users(true);
  auto shown_at = std::chrono::steady_clock::now();
  for (std::size_t done = 0; done < file.size(); ++done) {
    if (const auto now = std::chrono::steady_clock::now();
        now > shown_at + std::chrono::seconds(2)) {
      process::remark("hashing passwords: {} of {} rules are done\n", done, file.size());
      shown_at = now;
    }
    const FileRule line = in_present_words(file[done], old);
    kv::RuleEdit& edit = *load.order.add_edits() = edit_of_line(line);
    if (line.of_client) continue;
    const auto hashes = line.passwords.hashes(omitted[line.name]);
    if (!hashes) return hashes.error();
    for (const Bytes& hash : *hashes) edit.add_words("#" + hash);
    omitted.erase(line.name);
    if (opens_default_user(line) && !old.users().contains(line.name)) {
      add_user_deletion(load.order, line.name);
    }
  }
  // Cluster version 8 deletes only the users that the order names.
  for (const auto& [name, rule] : omitted) {
    if (name != kv::kDefaultUser) add_user_deletion(load.order, name);
  }
  kv::RuleTable next = old;
  if (Status fits = next.follow(load.order, Rules::newest()); !fits) return fits.error();
  if (Status fits = check_room_in_update(load.order); !fits) return fits.error();
  load.changes_rules = !next.has_same_rules(old);
  load.after = next.shown_to("", true);
  return load;
}

Status check_load(const LoadOrder& load, const kv::RuleSet& answer) {
  const kv::RuleTable expected(load.after);
  for (const kv::NamedRule& user : answer.users()) {
    if (user.name() == kv::kDefaultUser || expected.users().contains(user.name())) continue;
    return Error{ErrorCode::kUnavailable, "the file is loaded, but somebody has added the user '" +
                                              user.name() +
                                              "' meanwhile: load it again to delete that user"};
  }
  return {};
}

}  // namespace steward::cli
