// What the gateway tells about itself: COMMAND and its subcommands, CLIENT LIST, INFO.
#pragma once

#include <string>

#include "gateway/commands/local_commands.h"

namespace steward::gateway {

void run_command(const LocalCall& call);
void run_command_count(const LocalCall& call);
void run_command_docs(const LocalCall& call);
void run_command_getkeys(const LocalCall& call);
void run_command_info(const LocalCall& call);
void run_command_list(const LocalCall& call);

std::string upper_case(std::string_view name);
std::vector<std::string> words_in(std::string_view list);  // Blanks separate them.
// Appends a key to a map, and returns its value.
kv::Value& add_entry(kv::Values& map, std::string_view key);

// HELP of any command that has subcommands.
void run_help(const LocalCall& call);

// One line of CLIENT LIST, without its end. The names that the client chose are cut to a length.
std::string describe_session(const Session& session, Instant now,
                             std::size_t longest = std::string::npos);

// What INFO shows, without memory and keyspace, which only the service knows.
struct InfoText {
  std::string text;
  bool wants_keyspace = false;
  bool wants_memory = false;
};
InfoText describe_gateway(const Shared& shared, const Session& session, const kv::Command& command);
bool has_sections_of_cluster(const kv::Command& info);

}  // namespace steward::gateway
