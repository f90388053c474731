#include "cli/acl/load_order.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <optional>
#include <thread>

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

using Hashes = Result<std::vector<Bytes>>;

// Returns the hashes for each line. Those of a client key are empty.
std::vector<std::optional<Hashes>> hash_passwords(const std::vector<FileRule>& file,
                                                  const kv::RuleTable& old,
                                                  PasswordReceipts& receipts) {
  constexpr unsigned kMostThreads = 8;  // Each takes 19 MiB.
  const std::vector<bool> is_unchanged = receipts.find_unchanged(file, old);
  std::vector<std::optional<Hashes>> hashes(file.size());
  std::atomic<std::size_t> next = 0;
  const auto hash_next = [&] {
    const std::size_t i = next++;
    if (i >= file.size()) return false;
    const kv::AccessRule& before = present_rule_of(file[i], old);
    hashes[i] = is_unchanged[i] ? Hashes({before.passwords().begin(), before.passwords().end()})
                                : file[i].passwords.hashes(before);
    return true;
  };
  // A helper that gets no thread is deferred, and then finds nothing left to do.
  std::vector<std::future<void>> helpers;
  for (unsigned i = 1; i < std::min(std::thread::hardware_concurrency(), kMostThreads); ++i) {
    helpers.push_back(std::async(std::launch::async | std::launch::deferred, [&hash_next] {
      while (hash_next()) continue;
    }));
  }
  for (auto shown_at = std::chrono::steady_clock::now(); hash_next();) {
    const auto now = std::chrono::steady_clock::now();
    if (now < shown_at + std::chrono::seconds(2)) continue;
    process::remark("hashing passwords: {} of {} rules are done\n",
                    std::min(next.load(), file.size()), file.size());
    shown_at = now;
  }
  for (std::future<void>& helper : helpers) helper.get();
  return hashes;
}

// Servers do not answer an update that is too large.
Status check_room_in_update(const kv::RulesOrder& order) {
  constexpr std::size_t kEnvelopeBytes = 16 << 10;
  if (order.ByteSizeLong() + kEnvelopeBytes <= limits::kMaxUpdateBytes) return {};
  return bad_input(
      "no rule has changed, because the file's rules exceed one update of 2 MiB: load fewer, and "
      "add the others with `steward acl set`");
}

}  // namespace

Result<LoadOrder> prepare_load(const std::vector<FileRule>& file, kv::RuleSet before,
                               PasswordReceipts& receipts) {
  if (Status fits = check_room_for_hashes(file); !fits) return fits.error();
  before.clear_own();  // It repeats the rule of the operator's key.
  const kv::RuleTable old(before);
  LoadOrder load;
  load.order.set_replaces_users(true);
  const auto hashes_of_lines = hash_passwords(file, old, receipts);
  for (std::size_t done = 0; done < file.size(); ++done) {
    const FileRule line = in_present_words(file[done], old);
    kv::RuleEdit& edit = *load.order.add_edits() = edit_of_line(line);
    if (line.of_client) continue;
    const Hashes& hashes = hashes_of_lines[done].value();
    if (!hashes) return hashes.error();
    for (const Bytes& hash : *hashes) edit.add_words("#" + hash);
    if (opens_default_user(line) && !old.users().contains(line.name)) {
      add_user_deletion(load.order, line.name);
    }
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
