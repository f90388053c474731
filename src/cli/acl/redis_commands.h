// The differences between the commands of Redis and of Steward that matter to a rule.
#pragma once

#include <vector>

#include "common/bytes.h"
#include "common/result.h"
#include "service/access/access.pb.h"

namespace steward::cli {

// Fails if the word allows or forbids a command that neither Steward nor Redis has, or a first
// argument that Steward cannot check. It passes all other words.
Status check_command_word(BytesView word);

// Servers do not take these words of Redis and Valkey, so the command leaves them out. They choose
// databases, or name categories and commands of which Steward has nothing.
bool is_omitted_word(BytesView word);

// Fails unless the words leave their owner database 0, which is the only one that Steward has.
Status check_databases(const std::vector<BytesView>& words);

// Steward 0.4 lacked some of today's commands, and accepted any subcommand of those in a rule.
bool is_legacy_command_word(BytesView word);

// Some categories have more commands here than in Redis. For example, "+@read -mget" would allow
// GETANY, which does what MGET does. This function forbids each such command unless the rule allows
// it by name, or allows its equivalent in Redis.
void narrow_to_redis(kv::AccessRule& rule);

// Allows by name what narrow_to_redis() would forbid, so that it gives the original rule back.
void name_extra_commands(kv::AccessRule& rule);

}  // namespace steward::cli
