#include "cli/acl/typed_rule.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

#include "cli/acl/redis_commands.h"
#include "crypto/key_file_io.h"
#include "crypto/password_hash.h"
#include "process/output.h"
#include "service/access/access_rule.h"

namespace steward::cli {
namespace {

constexpr std::size_t kMaxUserPasswordBytes = 512;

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
  if (word.starts_with('#') && word.size() > 1 && from_hex(word.substr(1))) {
    return bad_input("give the password itself, or import Redis' hash with `steward acl load`");
  }
  if (Status known = check_command_word(word); !known) {
    if (!is_legacy_command_word(word)) return known.error();
    process::remark("warning: a word of the rule has no effect: {}\n", known.error().message);
  }
  return word;
}

}  // namespace

// Any other word may be a password that has lost its '>'.
Error mistake_in_word(BytesView word, std::size_t number, const Error& error) {
  constexpr std::size_t kLongest = 100;
  const auto is_plain = [](unsigned char c) { return c >= ' ' && c <= '~' && c != '>'; };
  const bool is_shown = word.find_first_of("+-~%&") == 0 && word.size() <= kLongest &&
                        std::ranges::all_of(word, is_plain);
  return {error.code, fmt::format("word {} of the rule{}: {}", number,
                                  is_shown ? fmt::format(", '{}'", word) : "", error.message)};
}

Result<std::string> read_user_password(const std::string& path) {
  const auto content = crypto::read_secret_text(path);
  if (!content) return content.error();
  BytesView text = content->view();
  while (text.ends_with('\n') || text.ends_with('\r')) text.remove_suffix(1);
  if (text.empty() || text.size() > kMaxUserPasswordBytes ||
      text.find_first_of(BytesView("\0\r\n", 3)) != BytesView::npos) {
    return bad_input(path + " must hold the password as its only line, in 1 to 512 bytes of UTF-8");
  }
  if (const auto blank = crypto::blank_around(text)) {
    process::remark(
        "warning: {}: the password {}, which is a part of it: remove it if you did not mean it\n",
        path, *blank);
  }
  return std::string(text);
}

Result<std::vector<std::string>> words_for_servers(const std::vector<std::string>& typed,
                                                   const kv::AccessRule& before, bool of_client) {
  if (Status usable = check_databases({typed.begin(), typed.end()}); !usable) return usable.error();
  kv::AccessRule now = before;
  std::vector<std::string> words;
  for (std::size_t i = 0; i < typed.size(); ++i) {
    const std::string& one = typed[i];
    if (is_omitted_word(one)) continue;
    // A user can have both an ordinary and an imported hash of the password that is removed.
    for (bool is_due = true; is_due;) {
      const auto word = word_for_servers(one, before, now);
      const Status applied = word ? kv::apply_word(now, *word, of_client) : word.error();
      if (!applied) return mistake_in_word(one, i + 1, applied.error());
      words.push_back(*word);
      is_due = one.starts_with('<') && find_hash(now, BytesView(one).substr(1));
    }
  }
  return words;
}

}  // namespace steward::cli
