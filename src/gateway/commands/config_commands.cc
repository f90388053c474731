#include "gateway/commands/config_commands.h"

#include <algorithm>

#include "service/commands/command_table.h"
#include "service/messages/keyspace_events.h"
#include "service/request/glob.h"
#include "service/request/reply.h"

namespace steward::gateway {
namespace {

struct Parameter {
  std::string_view name;
  std::string_view value;  // fixed
};
constexpr std::string_view kReadParameter = "steward-read";
constexpr std::string_view kClientsParameter = "maxclients";
constexpr std::string_view kDatabasesParameter = "databases";
// Some libraries refuse a database beyond this number, and some tools list them all.
constexpr std::string_view kAnyDatabases = "1024";
// What tools ask for before they start; true of this service, and not to be changed.
constexpr Parameter kFixedParameters[] = {{"appendonly", "no"},
                                          {"maxmemory-policy", "noeviction"},
                                          {"proto-max-bulk-len", "524288"},
                                          {"save", ""}};

void config_error(kv::Value& reply, const std::string& parameter, std::string_view reason) {
  kv::set_error(reply, "ERR CONFIG SET failed (possibly related to argument '" + parameter +
                           "') - " + std::string(reason));
}

std::optional<std::string_view> why_not_settable(std::string_view name, std::string_view value) {
  if (name == kClientsParameter || name == kDatabasesParameter ||
      std::ranges::count(kFixedParameters, name, &Parameter::name) > 0) {
    return "can't set immutable config";
  }
  if (name == kMemoryParameter) return "operators set it with `steward maxmemory`";
  if (name == "requirepass") return "passwords stand in the file that the gateway was started with";
  if (name != kEventsParameter) return std::nullopt;
  if (!kv::KeyspaceEvents::parse(value))
    return "Invalid event class character. Use 'Ag$lshzxeKEtdn'.";
  return "it belongs to the whole cluster, so set it in a command of its own";
}

}  // namespace

void run_config_get(Shared& shared, Session& /*session*/, const kv::Command& command,
                    kv::Value& reply) {
  kv::Values& map = *reply.mutable_map();
  const auto add_if_wanted = [&](std::string_view name, std::string_view value) {
    for (int i = 2; i < command.args_size(); ++i) {
      const std::string pattern = kv::lower_case(command.args(i).substr(0, 256));
      if (!kv::glob_match(pattern, name)) continue;
      map.add_values()->set_bulk(std::string(name));
      map.add_values()->set_bulk(std::string(value));
      return;
    }
  };
  for (const auto& [name, value] : kFixedParameters) add_if_wanted(name, value);
  add_if_wanted(kDatabasesParameter, shared.any_database ? kAnyDatabases : "1");
  add_if_wanted(kMemoryParameter, "");
  add_if_wanted(kEventsParameter, "");
  add_if_wanted(kClientsParameter, std::to_string(shared.max_connections));
  add_if_wanted(kReadParameter, shared.reads == Reads::kLocal ? "local" : "linearizable");
}

kv::Value* setting_in(kv::Value& settings, std::string_view name) {
  for (int i = 0; i + 1 < settings.map().values_size(); i += 2) {
    if (settings.map().values(i).bulk() != name) continue;
    return settings.mutable_map()->mutable_values(i + 1);
  }
  return nullptr;
}

std::optional<kv::Command> as_service_command(const kv::Command& config_set) {
  if (config_set.args_size() != 4 || kv::lower_case(config_set.args(2)) != kEventsParameter ||
      !kv::KeyspaceEvents::parse(config_set.args(3))) {
    return std::nullopt;
  }
  kv::Command command;
  command.add_args(Bytes(kv::kNotifyCommand));
  command.add_args(config_set.args(3));
  return command;
}

// All or nothing, as in Redis.
void run_config_set(Shared& shared, Session& /*session*/, const kv::Command& command,
                    kv::Value& reply) {
  if (command.args_size() % 2 != 0) return kv::set_error(reply, kv::kSyntaxError);
  std::optional<bool> linearizable;
  for (int i = 2; i < command.args_size(); i += 2) {
    const std::string name = kv::lower_case(command.args(i));
    const std::string value = kv::lower_case(command.args(i + 1));
    if (const auto reason = why_not_settable(name, command.args(i + 1))) {
      return config_error(reply, command.args(i), *reason);
    }
    if (name != kReadParameter) {
      return kv::set_error(reply, "ERR Unknown option or number of arguments for CONFIG SET - '" +
                                      command.args(i) + "'");
    }
    if (linearizable) return config_error(reply, command.args(i), "duplicate parameter");
    if (value != "local" && value != "linearizable") {
      return config_error(reply, command.args(i),
                          "argument(s) must be one of the following: local, linearizable");
    }
    linearizable = value == "linearizable";
  }
  if (linearizable) shared.reads = *linearizable ? Reads::kAlwaysLinearizable : Reads::kLocal;
  kv::set_ok(reply);
}

}  // namespace steward::gateway
