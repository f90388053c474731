#include "cli/acl/typed_rule.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

#include "crypto/key_file_io.h"
#include "crypto/password_hash.h"
#include "gateway/commands/local_commands.h"
#include "service/access/access_rule.h"
#include "service/commands/command_table.h"
#include "service/request/unsupported.h"

namespace steward::cli {
namespace {

constexpr std::size_t kMaxUserPasswordBytes = 512;

// The commands of Redis that Steward lacks count too, so that a rule can be copied from Redis.
bool is_known_command(const std::string& name) {
  const auto has_name = [&name](const gateway::LocalCommand& one) { return one.spec.name == name; };
  if (std::ranges::any_of(gateway::local_commands(), has_name)) return true;
  const std::size_t bar = name.find('|');
  const std::string container = name.substr(0, bar);
  if (kv::is_unsupported(name)) return true;
  const kv::CommandSpec* spec = kv::find_command(container);
  if (spec == nullptr) return !gateway::find_any(container) && kv::is_unsupported(container);
  if (!spec->stands_for.empty()) return false;
  return bar == std::string::npos || kv::has_word(spec->subcommands, name.substr(bar + 1));
}

std::optional<std::string> find_hash(const kv::AccessRule& rule, BytesView password) {
  for (const Bytes& hash : rule.passwords()) {
    if (!kv::credential_of(hash).empty() && crypto::is_password_of(hash, password)) return hash;
  }
  return std::nullopt;
}

// A password that the user has already keeps its hash, so that its logins stay valid.
Result<std::string> word_that_adds(BytesView password, const kv::AccessRule& before,
                                   const kv::AccessRule& now) {
  if (password.empty() || password.size() > kMaxUserPasswordBytes) {
    return bad_input("a password has 1 to 512 bytes; nopass lets a user log in without one");
  }
  for (const kv::AccessRule* rule : {&now, &before}) {
    if (const auto known = find_hash(*rule, password)) return "#" + *known;
  }
  const auto hash = crypto::hash_password(password);
  if (!hash) return hash.error();
  return "#" + *hash;
}

Result<std::string> word_for_servers(const std::string& word, const kv::AccessRule& before,
                                     const kv::AccessRule& now) {
  if (word.starts_with('>')) return word_that_adds(BytesView(word).substr(1), before, now);
  if (word.starts_with('<')) {
    if (const auto hash = find_hash(now, BytesView(word).substr(1))) return "!" + *hash;
    return bad_input("the rule has no such password; resetpass removes all of a user's");
  }
  if (word.starts_with("--")) return bad_input("options belong before the --");
  const bool names_command = word.find_first_of("+-") == 0 && word.find('@') != 1;
  if (names_command && !is_known_command(kv::lower_case(word.substr(1)))) {
    return bad_input("there is no such command or subcommand: COMMAND LIST shows them");
  }
  return word;
}

// Any other word may be a password that has lost its '>'.
Error mistake_in_word(const std::string& word, std::size_t number, const Error& error) {
  const bool is_shown = word.find_first_of("+-~%&") == 0;
  return {error.code, fmt::format("word {} of the rule{}: {}", number,
                                  is_shown ? ", '" + word + "'" : "", error.message)};
}

}  // namespace

Result<std::string> read_user_password(const std::string& path) {
  constexpr BytesView kByteOrderMark = "\xef\xbb\xbf";
  const auto content = crypto::read_secret_file(path);
  if (!content) return content.error();
  BytesView text = content->view();
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  while (text.ends_with('\n') || text.ends_with('\r')) text.remove_suffix(1);
  if (text.empty() || text.size() > kMaxUserPasswordBytes ||
      text.find_first_of(BytesView("\0\r\n", 3)) != BytesView::npos) {
    return bad_input(path + " must hold the password as its only line, in 1 to 512 bytes of UTF-8");
  }
  return std::string(text);
}

Result<std::vector<std::string>> words_for_servers(const std::vector<std::string>& typed,
                                                   const kv::AccessRule& before, bool of_client) {
  kv::AccessRule now = before;
  std::vector<std::string> words;
  for (const std::string& one : typed) {
    const auto word = word_for_servers(one, before, now);
    const Status applied = word ? kv::apply_word(now, *word, of_client) : word.error();
    if (!applied) return mistake_in_word(one, words.size() + 1, applied.error());
    words.push_back(*word);
  }
  return words;
}

}  // namespace steward::cli
