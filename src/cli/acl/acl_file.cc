#include "cli/acl/acl_file.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "accountability/import/plain_text.h"
#include "cli/acl/redis_commands.h"
#include "cli/acl/typed_rule.h"
#include "cli/out_file.h"
#include "common/text_file.h"
#include "crypto/key_file_io.h"
#include "process/output.h"
#include "service/access/rule_table.h"
#include "service/request/words.h"

namespace steward::cli {
namespace {

constexpr BytesView kSavedAclHeading = "# Access rules of Steward, for `steward acl load`.";
constexpr std::size_t kMaxAclFileBytes = 4 * kv::RuleTable::kMaxBytes;
constexpr std::size_t kMaxAclLineBytes = 4 * kv::kMaxRuleBytes;
constexpr std::size_t kMostAclMistakes = 20;

BytesView without_margins(BytesView text) {
  constexpr BytesView kBlanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

// Patterns and passwords are bytes, so only a file that Redis cannot read is converted to UTF-8.
Result<Bytes> read_acl_text(const std::string& path) {
  std::error_code failed;
  if (std::filesystem::file_size(path, failed) > kMaxAclFileBytes && !failed) {
    return bad_input(path + " is too large: an ACL file has at most 4 MiB");
  }
  const auto content = crypto::read_public_file(path);
  if (!content) return content.error();
  Bytes text = decode_text(Bytes(content->view()), TextKind::kByteStrings);
  if (without_margins(text).find('\n') == BytesView::npos && !text.ends_with("\r\n")) {
    std::ranges::replace(text, '\r', '\n');
  }
  return text;
}

// Redis takes a tab as a part of a password or of a first argument. It refuses a line that has one
// anywhere else, so tabs can separate the words of such a line.
std::vector<BytesView> split_acl_line(BytesView line) {
  BytesView before_tab = line.substr(0, line.find('\t'));
  before_tab.remove_prefix(before_tab.rfind(' ') + 1);
  const bool keeps_tabs =
      before_tab.find_first_of("><") == 0 || before_tab.find('|') != BytesView::npos;
  std::vector<BytesView> words;
  while (!line.empty()) {
    const BytesView word = line.substr(0, line.find_first_of(keeps_tabs ? " " : " \t"));
    if (!word.empty()) words.push_back(word);
    line.remove_prefix(std::min(word.size() + 1, line.size()));
  }
  return words;
}

// A hash that a space has separated from its '#' is a mistake, and not a comment.
void drop_acl_comment(std::vector<BytesView>& words) {
  const auto mark = std::ranges::find(words, BytesView("#"));
  if (words.end() - mark > 1 && FilePasswords().apply("#" + Bytes(mark[1])).ok()) return;
  words.erase(mark, words.end());
}

// Redis compares the ends of a range as `char`, which is signed on some processors only.
bool has_unportable_range(BytesView pattern) {
  const auto is_ascii = [](char c) { return static_cast<unsigned char>(c) < 0x80; };
  for (std::size_t at = std::min(pattern.find('['), pattern.size()) + 2; at + 1 < pattern.size();
       ++at) {
    if (pattern[at] == '-' && is_ascii(pattern[at - 1]) != is_ascii(pattern[at + 1])) return true;
  }
  return false;
}

Status apply_file_word(FileRule& line, BytesView word, bool is_saved) {
  if (word.find_first_of("><#!") == 0) {
    if (line.of_client) return bad_input("only users have passwords");
    line.rule.set_nopass(false);
    return line.passwords.apply(word);
  }
  if (word.starts_with('(')) {
    return bad_input(
        "Steward does not support selectors: remove this one, or give its rights to another user");
  }
  if (is_omitted_word(word)) return {};
  const bool is_exempt = is_saved && is_legacy_command_word(word);
  if (Status known = check_command_word(word); !known) {
    if (!is_exempt) return known;
    process::remark("warning: a word of the file has no effect: {}\n", known.error().message);
  }
  const std::string lower = kv::lower_case(word);
  if (kv::has_word("nopass resetpass reset", lower)) line.passwords = {};
  return kv::apply_word(line.rule, word, line.of_client);
}

Result<FileRule> parse_acl_line(BytesView text, bool is_saved) {
  if (text.size() > kMaxAclLineBytes) return bad_input("a line has at most 32 KiB");
  std::vector<BytesView> words = split_acl_line(text);
  drop_acl_comment(words);
  if (words.size() < 2 || !kv::has_word("user key", kv::lower_case(words[0]))) {
    return bad_input("a rule begins with `user NAME` or `key NAME`, and has one line");
  }
  FileRule line;
  line.of_client = kv::lower_case(words[0]) == "key";
  line.name = words[1];
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (const Status applied = apply_file_word(line, words[i], is_saved); !applied) {
      return mistake_in_word(words[i], i - 1, applied.error());
    }
  }
  if (Status usable = check_databases({words.begin() + 2, words.end()}); !usable) {
    return usable.error();
  }
  if (std::cmp_greater(line.passwords.size(), kv::kMaxPasswords)) {
    return bad_input("a user has at most 4 passwords");
  }
  if (!line.of_client) narrow_to_redis(line.rule);
  kv::RulesOrder trial;
  *trial.add_edits() = edit_of_line(line);
  if (Status fits = kv::RuleTable().follow(trial, Rules::newest()); !fits) return fits.error();
  return line;
}

bool has_unportable_pattern(const kv::AccessRule& rule) {
  return std::ranges::any_of(rule.keys(), has_unportable_range, &kv::KeyPattern::glob) ||
         std::ranges::any_of(rule.channels(), has_unportable_range);
}

// Collects the rules of a file, line by line.
struct AclLines {
  Status add(BytesView text, std::size_t number) {
    // An editor may show a new line there, which a comment or a password would swallow.
    if (text.find_first_of(BytesView("\0\r", 2)) != BytesView::npos) {
      return bad_input("it contains a carriage return or a zero byte: save the file as plain text");
    }
    if (text.empty() || text.starts_with('#') || text == "\x1a") return {};
    auto line = parse_acl_line(text, is_saved);
    if (!line) return line.error();
    if (!is_saved && has_unportable_pattern(line->rule)) {
      return bad_input(
          "Redis gives no fixed meaning to a range such as [a-z] if only one end is ASCII: list "
          "the characters instead");
    }
    const auto [first, is_new] = numbers.try_emplace({line->of_client, line->name}, number);
    if (!is_new) {
      return bad_input(fmt::format("'{}' already has a rule in line {}: keep only one of them",
                                   line->name, first->second));
    }
    rules.push_back(std::move(*line));
    return {};
  }

  bool is_saved = false;  // Steward has written the file.
  std::vector<FileRule> rules;
  std::map<std::pair<bool, std::string>, std::size_t> numbers;
};

void warn_about_readable_passwords(const std::string& path, const std::vector<FileRule>& rules) {
  using std::filesystem::perms;
  std::error_code failed;
  const perms mode = std::filesystem::status(path, failed).permissions();
  const auto has_passwords = [](const FileRule& one) { return one.passwords.size() > 0; };
  if (failed || (mode & perms::others_read) == perms::none) return;
  if (std::ranges::none_of(rules, has_passwords)) return;
  process::remark("warning: others can read the passwords or hashes in {0}: run `chmod 600 {0}`\n",
                  path);
}

// "%R~* ~a %W~*" is shown as "~* ~a", but no pattern may follow one that allows all keys.
std::string loadable_words(kv::AccessRule rule, bool of_client) {
  if (kv::allows_prefix(rule, "", {true, true})) *rule.mutable_keys() = kv::open_rule().keys();
  return kv::describe_rule(rule, of_client);
}

bool is_saved_acl(BytesView start) {
  const Bytes text = decode_text(Bytes(start), TextKind::kByteStrings);
  return without_margins(text).starts_with(kSavedAclHeading);
}

}  // namespace

Result<std::vector<FileRule>> read_acl_file(const std::string& path) {
  const auto text = read_acl_text(path);
  if (!text) return text.error();
  AclLines lines;
  lines.is_saved = is_saved_acl(*text);
  std::string mistakes;
  BytesView rest = *text;
  for (std::size_t number = 1, wrong = 0; !rest.empty() && wrong < kMostAclMistakes; ++number) {
    const Status added = lines.add(without_margins(accountability::take_until(rest, '\n')), number);
    if (added) continue;
    mistakes += fmt::format("\n  line {}: {}", number, added.error().message);
    ++wrong;
  }
  if (!rest.empty()) mistakes += "\n  The later lines were not checked.";
  if (!mistakes.empty())
    return bad_input(path + " is not loaded, and no rule has changed:" + mistakes);
  warn_about_readable_passwords(path, lines.rules);
  return std::move(lines.rules);
}

kv::RuleEdit edit_of_line(const FileRule& line) {
  kv::RuleEdit edit;
  edit.set_of_client(line.of_client);
  edit.set_name(line.name);
  edit.add_words("reset");
  const std::string words = loadable_words(line.rule, line.of_client);
  for (const BytesView word : split_acl_line(words)) {
    // "reset" includes these, and an update must have room for the largest table of rules.
    if (!kv::has_word("off resetchannels -@all", word)) edit.add_words(Bytes(word));
  }
  return edit;
}

Status write_acl_file(const std::string& path, const kv::RuleSet& rules) {
  if (path == "-" || is_standard_output(path)) {
    return bad_input("name a file: to print the rules, use `steward acl list`");
  }
  const kv::RuleTable table(rules);
  kv::RuleTable::ByName users = table.users();
  users.try_emplace(Bytes(kv::kDefaultUser), kv::open_rule());
  return write_whole_file(path, is_saved_acl, [&](std::FILE* file) {
    fmt::print(file, "{}\n", kSavedAclHeading);
    for (const auto& [name, rule] : table.clients()) {
      if (name.empty()) continue;  // This entry repeats the rule of the operator's key.
      fmt::print(file, "key {} {}\n", name, loadable_words(rule, true));
    }
    for (auto& [name, rule] : users) {
      name_extra_commands(rule);
      fmt::print(file, "user {} {}\n", name, loadable_words(rule, false));
    }
    return Status();
  });
}

}  // namespace steward::cli
