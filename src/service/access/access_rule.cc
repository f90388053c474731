#include "service/access/access_rule.h"

#include <algorithm>

#include "common/probe.h"
#include "crypto/password_hash.h"
#include "service/request/glob.h"
#include "service/request/words.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

using Words = google::protobuf::RepeatedPtrField<std::string>;

constexpr std::size_t kSaltDigits = 22;
constexpr std::size_t kHashDigits = 43;

bool remove_word(Words& words, BytesView word) {
  const auto found = std::find(words.begin(), words.end(), word);
  if (found == words.end()) return false;
  words.erase(found);
  return true;
}

void add_to_line(std::string& line, std::string_view words) {
  if (!line.empty() && !words.empty()) line += ' ';
  line += words;
}

Status check_glob(BytesView glob) {
  if (glob.size() > limits::kMaxKeyBytes) return bad_input("a pattern has at most 1024 bytes");
  if (std::ranges::any_of(glob, [](unsigned char c) { return c <= ' '; })) {
    return bad_input("a pattern cannot contain blanks or control characters: use ? for them");
  }
  return {};
}

Status add_key_pattern(AccessRule& rule, BytesView word) {
  const std::size_t tilde = word.find('~');
  const std::string mode = tilde == 0 ? "%rw" : lower_case(word.substr(0, tilde));
  if (tilde == BytesView::npos || !has_word("%r %w %rw %wr", mode)) {
    return bad_input("a pattern of keys begins with ~, %R~, %W~ or %RW~");
  }
  const BytesView glob = word.substr(tilde + 1);
  if (Status status = check_glob(glob); !status) return status;
  const KeyUse use{mode != "%w", mode != "%r"};
  if (glob == "*" && use.read && use.write) rule.clear_keys();
  if (allows_prefix(rule, "", {true, true})) {
    return bad_input("the rule allows all keys already: put resetkeys before the pattern");
  }
  auto& keys = *rule.mutable_keys();
  const auto known = std::ranges::find(keys, glob, &KeyPattern::glob);
  KeyPattern& pattern = known == keys.end() ? *keys.Add() : *known;
  pattern.set_glob(Bytes(glob));
  pattern.set_read(pattern.read() || use.read);
  pattern.set_write(pattern.write() || use.write);
  return {};
}

Status add_channel_pattern(AccessRule& rule, BytesView glob) {
  if (Status status = check_glob(glob); !status) return status;
  if (glob == "*") rule.clear_channels();
  if (allows_pattern(rule, "*")) {
    return bad_input("the rule allows all channels already: put resetchannels before the pattern");
  }
  if (std::ranges::count(rule.channels(), glob) == 0) rule.add_channels(Bytes(glob));
  return {};
}

Status add_command_word(AccessRule& rule, std::string_view word, Rules version) {
  const std::string name(word.substr(1));
  if (name == "@all") {
    rule.clear_commands();
  } else if (name.starts_with('@')) {
    if (!category_called(name.substr(1))) {
      return bad_input("there is no such category: ACL CAT lists them");
    }
  } else if (version.has(Feature::kImportedRules) && allows_one_database(word)) {
    probe<"rule allows one database">();
  } else if (name.empty() ||
             name.find_first_not_of("abcdefghijklmnopqrstuvwxyz|-_") != Bytes::npos) {
    return bad_input("this is not the name of a command");
  }
  remove_word(*rule.mutable_commands(), "+" + name);
  remove_word(*rule.mutable_commands(), "-" + name);
  if (word != "-@all") rule.add_commands(Bytes(word));
  return {};
}

Status add_password(AccessRule& rule, BytesView hash, Rules version) {
  const bool is_imported = hash.ends_with(crypto::kImportedHashSuffix);
  if (credential_of(hash).empty() || (is_imported && !version.has(Feature::kImportedRules))) {
    return bad_input("this is not an Argon2id hash of Steward's: give the password itself");
  }
  remove_word(*rule.mutable_passwords(), hash);
  if (rule.passwords_size() == kMaxPasswords) return bad_input("a user has at most 4 passwords");
  if (is_imported) probe<"password hash imported">();
  rule.add_passwords(Bytes(hash));
  rule.set_nopass(false);
  return {};
}

Status apply_login_word(AccessRule& rule, BytesView word, std::string_view lower, Rules version) {
  if (word.starts_with('#')) return add_password(rule, word.substr(1), version);
  if (word.starts_with('!')) {
    if (remove_word(*rule.mutable_passwords(), word.substr(1))) return {};
    return bad_input("the user has no such password");
  }
  if (lower == "on" || lower == "off") {
    rule.set_enabled(lower == "on");
  } else {
    rule.clear_passwords();
    rule.set_nopass(lower == "nopass");
  }
  return {};
}

bool grants(const KeyPattern& pattern, KeyUse use) {
  return (pattern.read() || !use.read) && (pattern.write() || !use.write);
}

// A final star that is not quoted or within a class takes whatever follows the prefix.
bool covers(BytesView glob, BytesView prefix) {
  return glob.ends_with('*') && glob.find_first_of("[\\") == BytesView::npos &&
         glob_match(glob, prefix);
}

}  // namespace

std::optional<Category> category_called(std::string_view name) {
  const auto found = std::ranges::find(kCategories, name);
  if (found == kCategories.end()) return std::nullopt;
  return static_cast<Category>(found - kCategories.begin());
}

const AccessRule& open_rule() {
  static const AccessRule rule = [] {
    AccessRule open;
    for (const char* word : {"on", "nopass", "~*", "&*", "+@all"}) {
      const Status applied = apply_word(open, word, false);
      STEWARD_CHECK(applied.ok());
    }
    return open;
  }();
  return rule;
}

Status apply_word(AccessRule& rule, BytesView word, bool of_client, Rules version) {
  if (word.starts_with('~') || word.starts_with('%')) return add_key_pattern(rule, word);
  if (word.starts_with('&')) return add_channel_pattern(rule, word.substr(1));
  if (word.starts_with('(')) return bad_input("Steward does not support selectors");
  const std::string lower = lower_case(word);
  if (word.starts_with('+') || word.starts_with('-')) return add_command_word(rule, lower, version);
  if (word.starts_with('#') || word.starts_with('!') ||
      has_word("on off nopass resetpass", lower)) {
    if (of_client) return bad_input("only users log in, so the rule of a key cannot have this");
    return apply_login_word(rule, word, lower, version);
  }
  if (lower == "allkeys") return add_key_pattern(rule, "~*");
  if (lower == "allchannels") return add_channel_pattern(rule, "*");
  if (lower == "allcommands") return add_command_word(rule, "+@all", version);
  if (lower == "nocommands") return add_command_word(rule, "-@all", version);
  if (lower == "resetkeys") {
    rule.clear_keys();
  } else if (lower == "resetchannels") {
    rule.clear_channels();
  } else if (lower == "reset") {
    rule.Clear();
  } else if (!has_word("sanitize-payload skip-sanitize-payload clearselectors", lower)) {
    return bad_input("this is not a word of a rule: see `steward acl set --help`");
  }
  return {};
}

bool allows_one_database(std::string_view word) {
  constexpr std::string_view kStart = "+select|";
  return word.starts_with(kStart) && word != kStart &&
         word.find_first_not_of("0123456789", kStart.size()) == std::string_view::npos;
}

BytesView credential_of(BytesView password_hash) {
  constexpr BytesView kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  if (!password_hash.starts_with(kPasswordHashPrefix)) return {};
  BytesView rest = password_hash.substr(kPasswordHashPrefix.size());
  if (rest.ends_with(crypto::kImportedHashSuffix)) {
    rest.remove_suffix(crypto::kImportedHashSuffix.size());
  }
  const bool is_sound = rest.size() == kSaltDigits + 1 + kHashDigits && rest[kSaltDigits] == '$' &&
                        rest.find_first_not_of(kDigits) == rest.find_last_not_of(kDigits);
  return is_sound ? rest.substr(0, kSaltDigits) : BytesView();
}

std::string describe_keys(const AccessRule& rule) {
  std::string line;
  for (const KeyPattern& one : rule.keys()) {
    const char* partly = one.read() ? "%R~" : "%W~";
    add_to_line(line, (one.read() && one.write() ? "~" : partly) + one.glob());
  }
  return line;
}

std::string describe_channels(const AccessRule& rule) {
  std::string line;
  for (const Bytes& glob : rule.channels()) add_to_line(line, "&" + glob);
  return line;
}

std::string describe_commands(const AccessRule& rule) {
  std::string line = !rule.commands().empty() && rule.commands(0) == "+@all" ? "" : "-@all";
  for (const Bytes& word : rule.commands()) add_to_line(line, word);
  return line;
}

std::string describe_rule(const AccessRule& rule, bool of_client) {
  std::string line;
  if (!of_client) line = rule.enabled() ? "on" : "off";
  if (rule.nopass()) add_to_line(line, "nopass");
  for (const Bytes& hash : rule.passwords()) add_to_line(line, "#" + hash);
  add_to_line(line, describe_keys(rule));
  const std::string channels = describe_channels(rule);
  if (channels != "&*") add_to_line(line, "resetchannels");
  add_to_line(line, channels);
  add_to_line(line, describe_commands(rule));
  return line;
}

bool allows_login(const AccessRule& rule, BytesView credential) {
  const auto is_meant = [credential](BytesView hash) {
    return hash.size() > kPasswordHashPrefix.size() &&
           hash.substr(kPasswordHashPrefix.size(), kSaltDigits) == credential;
  };
  return rule.enabled() && (rule.nopass() || std::ranges::any_of(rule.passwords(), is_meant));
}

bool allows_command(const AccessRule& rule, std::string_view name, Categories categories) {
  const auto is_in = [categories](std::optional<Category> one) {
    return one && categories.has(*one);
  };
  const std::string_view container = name.substr(0, name.find('|'));
  for (int i = rule.commands_size() - 1; i >= 0; --i) {
    const std::string_view word = rule.commands(i);
    const std::string_view named = word.substr(word.empty() ? 0 : 1);
    const bool applies = named.starts_with('@')
                             ? named == "@all" || is_in(category_called(named.substr(1)))
                             : named == name || named == container;
    if (applies) return word.starts_with('+');
  }
  return false;
}

bool allows_key(const AccessRule& rule, BytesView key, KeyUse use) {
  return std::ranges::any_of(rule.keys(), [&](const KeyPattern& one) {
    return grants(one, use) && glob_match(one.glob(), key);
  });
}

bool allows_prefix(const AccessRule& rule, BytesView prefix, KeyUse use) {
  return std::ranges::any_of(rule.keys(), [&](const KeyPattern& one) {
    return grants(one, use) && covers(one.glob(), prefix);
  });
}

bool allows_channel(const AccessRule& rule, BytesView channel) {
  return std::ranges::any_of(rule.channels(),
                             [channel](BytesView glob) { return glob_match(glob, channel); });
}

// Redis demands the very same pattern. Two different rules could then allow none together.
bool allows_pattern(const AccessRule& rule, BytesView pattern) {
  return std::ranges::any_of(rule.channels(), [pattern](BytesView glob) {
    return glob == pattern || covers(glob, literal_prefix(pattern));
  });
}

}  // namespace steward::kv
