// One rule in Redis' ACL syntax: how words change it, and what it allows. All functions are pure.
// What they accept is part of Feature::kPermissions and Feature::kImportedRules.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "common/result.h"
#include "service/access/access.pb.h"
#include "service/request/command_spec.h"

namespace steward::kv {

inline constexpr std::string_view kDefaultUser = "default";
inline constexpr std::size_t kMaxRuleBytes = 8 << 10;  // encoded
inline constexpr int kMaxPasswords = 4;                // A gateway tries each of them.
// The parameters are fixed, so that no rule can make a gateway spend more on a login.
inline constexpr std::string_view kPasswordHashPrefix = "$argon2id$v=19$m=19456,t=2,p=1$";

std::optional<Category> category_called(std::string_view name);

// The rule of the user "default" until an operator changes it.
const AccessRule& open_rule();

// Applies one word of ACL SETUSER. Passwords come as "#hash" and "!hash" only. The names of
// commands are not checked, because servers do not know those that gateways answer.
Status apply_word(AccessRule& rule, BytesView word, bool of_client,
                  Rules version = Rules::newest());

// Whether a word in lower case is like "+select|0", which allows SELECT for one database only.
bool allows_one_database(std::string_view word);

// The part of a hash that stands in Login.credential. It is empty if the hash is malformed.
BytesView credential_of(BytesView password_hash);

// The parts of a rule as ACL GETUSER shows them, and all of it as ACL LIST does.
std::string describe_keys(const AccessRule& rule);
std::string describe_channels(const AccessRule& rule);
std::string describe_commands(const AccessRule& rule);
std::string describe_rule(const AccessRule& rule, bool of_client);

bool allows_login(const AccessRule& rule, BytesView credential);
// `name` is in lower case, and is "client|id" for a subcommand.
bool allows_command(const AccessRule& rule, std::string_view name, Categories categories);
inline bool allows_auth(const AccessRule& rule) {
  return allows_command(rule, "auth", {Category::kFast, Category::kConnection});
}
bool allows_key(const AccessRule& rule, BytesView key, KeyUse use);
bool allows_prefix(const AccessRule& rule, BytesView prefix, KeyUse use);  // every key with it
bool allows_channel(const AccessRule& rule, BytesView channel);
bool allows_pattern(const AccessRule& rule, BytesView pattern);  // every channel that it matches

}  // namespace steward::kv
