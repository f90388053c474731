#include "gateway/commands/login_commands.h"

#include <algorithm>

#include "service/commands/command_table.h"
#include "service/request/reply.h"

namespace steward::gateway {
namespace {

// What may stand in names that CLIENT LIST shows in one line.
bool printable(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c >= '!' && c <= '~'; });
}

bool check_name(const std::string& name, kv::Value& reply) {
  if (printable(name)) return true;
  kv::set_error(reply, "ERR Client names cannot contain spaces, newlines or special characters.");
  return false;
}

// The options of a HELLO, of which none takes effect unless all are right.
struct Hello {
  std::optional<Protocol> protocol;
  std::optional<Credentials> credentials;
  const std::string* name = nullptr;
};

bool parse_hello(const kv::Command& command, Hello& hello, kv::Value& reply) {
  if (command.args_size() >= 2) {
    const auto version = kv::parse_integer(command.args(1));
    if (!version) {
      kv::set_error(reply, "ERR Protocol version is not an integer or out of range");
      return false;
    }
    if (*version != 2 && *version != 3) {
      kv::set_error(reply, "NOPROTO unsupported protocol version");
      return false;
    }
    hello.protocol = *version == 3 ? Protocol::kResp3 : Protocol::kResp2;
  }
  for (int i = 2; i < command.args_size(); ++i) {
    const std::string option = kv::lower_case(command.args(i));
    const int operands = command.args_size() - 1 - i;
    if (option == "auth" && operands >= 2) {
      hello.credentials = {command.args(0), command.args(i + 1), command.args(i + 2)};
      i += 2;
    } else if (option == "setname" && operands >= 1) {
      hello.name = &command.args(++i);
      if (!check_name(*hello.name, reply)) return false;
    } else {
      kv::set_error(reply, "ERR Syntax error in HELLO option '" + command.args(i) + "'");
      return false;
    }
  }
  return true;
}

bool accept_hello(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply) {
  Hello hello;
  if (!parse_hello(command, hello, reply)) return false;
  if (const auto error =
          hello.credentials ? log_in(shared, session, *hello.credentials) : std::nullopt) {
    kv::set_error(reply, *error);
    return false;
  }
  if (!session.authenticated) {
    kv::set_error(reply,
                  "NOAUTH HELLO must be called with the client already authenticated, otherwise "
                  "the HELLO AUTH <user> <pass> option can be used to authenticate the client "
                  "and select the RESP protocol version at the same time");
    return false;
  }
  if (hello.name != nullptr) session.name = *hello.name;
  session.protocol = hello.protocol.value_or(session.protocol);
  return true;
}

}  // namespace

std::optional<Credentials> credentials_of_auth(const kv::Command& command) {
  if (command.args_size() > 3) return std::nullopt;
  const BytesView user = command.args_size() == 3 ? command.args(1) : kv::kDefaultUser;
  return Credentials{command.args(0), user, *command.args().rbegin()};
}

std::optional<Credentials> credentials_of_hello(const kv::Command& command) {
  Hello hello;
  kv::Value ignored;
  return parse_hello(command, hello, ignored) ? hello.credentials : std::nullopt;
}

void run_auth(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply) {
  const auto given = credentials_of_auth(command);
  if (!given) return kv::set_error(reply, kv::kSyntaxError);
  if (command.args_size() == 2 && shared.permissions.is_known && is_open_to_all(shared)) {
    return kv::set_error(reply,
                         "ERR AUTH <password> called without any password configured for the "
                         "default user. Are you sure your configuration is correct?");
  }
  if (const auto error = log_in(shared, session, *given)) return kv::set_error(reply, *error);
  kv::set_ok(reply);
}

void run_hello(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply) {
  if (!accept_hello(shared, session, command, reply)) return;
  kv::Values& map = *reply.mutable_map();
  const auto add = [&map](std::string_view key) -> kv::Value& {
    map.add_values()->set_bulk(std::string(key));
    return *map.add_values();
  };
  add("server").set_bulk("redis");
  add("version").set_bulk(std::string(kRedisVersion));
  add("proto").set_integer(static_cast<int>(session.protocol));
  add("id").set_integer(static_cast<std::int64_t>(session.id));
  add("mode").set_bulk("standalone");
  add("role").set_bulk("master");
  add("modules").mutable_array();
}

void run_client_setname(Shared& /*shared*/, Session& session, const kv::Command& command,
                        kv::Value& reply) {
  if (!check_name(command.args(2), reply)) return;
  session.name = command.args(2);
  kv::set_ok(reply);
}

void run_client_setinfo(Shared& /*shared*/, Session& session, const kv::Command& command,
                        kv::Value& reply) {
  const std::string option = kv::lower_case(command.args(2));
  const std::string& text = command.args(3);
  if (option != "lib-name" && option != "lib-ver") {
    return kv::set_error(reply, "ERR Unrecognized option '" + command.args(2) + "'");
  }
  if (!printable(text)) {
    return kv::set_error(
        reply, "ERR " + option + " cannot contain spaces, newlines or special characters.");
  }
  (option == "lib-name" ? session.library_name : session.library_version) = text;
  kv::set_ok(reply);
}

}  // namespace steward::gateway
