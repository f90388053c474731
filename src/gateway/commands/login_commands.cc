#include "gateway/commands/login_commands.h"

#include <algorithm>

#include "gateway/commands/describe.h"
#include "service/commands/command_table.h"
#include "service/request/reply.h"

namespace steward::gateway {
namespace {

// What may stand in names that CLIENT LIST shows in one line.
bool printable(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c >= '!' && c <= '~'; });
}

constexpr const char* kUnprintableName =
    "ERR Client names cannot contain spaces, newlines or special characters.";

// The options of a HELLO, of which none takes effect unless all are right.
struct Hello {
  std::optional<Protocol> protocol;
  std::optional<Credentials> credentials;
  const std::string* name = nullptr;
};

// The message of an error is the reply.
Result<Hello> parse_hello(const kv::Command& command) {
  Hello hello;
  if (command.args_size() >= 2) {
    const auto version = kv::parse_integer(command.args(1));
    if (!version) return bad_input("ERR Protocol version is not an integer or out of range");
    if (*version != 2 && *version != 3) return bad_input("NOPROTO unsupported protocol version");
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
      if (!printable(*hello.name)) return bad_input(kUnprintableName);
    } else {
      return bad_input("ERR Syntax error in HELLO option '" + command.args(i) + "'");
    }
  }
  return hello;
}

}  // namespace

std::optional<Credentials> credentials_of_auth(const kv::Command& command) {
  if (command.args_size() > 3) return std::nullopt;
  const BytesView user = command.args_size() == 3 ? command.args(1) : kv::kDefaultUser;
  return Credentials{command.args(0), user, *command.args().rbegin()};
}

std::optional<Credentials> credentials_of_hello(const kv::Command& command) {
  const auto hello = parse_hello(command);
  return hello ? hello->credentials : std::nullopt;
}

void run_auth(const LocalCall& call) {
  const auto given = credentials_of_auth(call.command);
  if (!given) return kv::set_error(call.reply, kv::kSyntaxError);
  if (call.command.args_size() == 2 && call.shared.permissions.is_known &&
      is_open_to_all(call.shared)) {
    return kv::set_error(call.reply,
                         "ERR AUTH <password> called without any password configured for the "
                         "default user. Are you sure your configuration is correct?");
  }
  if (const auto error = log_in(call.shared, call.session, *given))
    return kv::set_error(call.reply, *error);
  kv::set_ok(call.reply);
}

void run_hello(const LocalCall& call) {
  const auto hello = parse_hello(call.command);
  if (!hello) return kv::set_error(call.reply, hello.error().message);
  if (const auto& given = hello->credentials) {
    if (const auto error = log_in(call.shared, call.session, *given))
      return kv::set_error(call.reply, *error);
  }
  if (!call.session.authenticated) {
    return kv::set_error(
        call.reply,
        "NOAUTH HELLO must be called with the client already authenticated, otherwise "
        "the HELLO AUTH <user> <pass> option can be used to authenticate the client "
        "and select the RESP protocol version at the same time");
  }
  if (hello->name != nullptr) call.session.name = *hello->name;
  call.session.protocol = hello->protocol.value_or(call.session.protocol);
  kv::Values& map = *call.reply.mutable_map();
  add_entry(map, "server").set_bulk("redis");
  add_entry(map, "version").set_bulk(std::string(kRedisVersion));
  add_entry(map, "proto").set_integer(static_cast<int>(call.session.protocol));
  add_entry(map, "id").set_integer(static_cast<std::int64_t>(call.session.id));
  add_entry(map, "mode").set_bulk("standalone");
  add_entry(map, "role").set_bulk("master");
  add_entry(map, "modules").mutable_array();
}

void run_client_setname(const LocalCall& call) {
  if (!printable(call.command.args(2))) return kv::set_error(call.reply, kUnprintableName);
  call.session.name = call.command.args(2);
  kv::set_ok(call.reply);
}

void run_client_setinfo(const LocalCall& call) {
  const std::string option = kv::lower_case(call.command.args(2));
  const std::string& text = call.command.args(3);
  if (option != "lib-name" && option != "lib-ver") {
    return kv::set_error(call.reply, "ERR Unrecognized option '" + call.command.args(2) + "'");
  }
  if (!printable(text)) {
    return kv::set_error(
        call.reply, "ERR " + option + " cannot contain spaces, newlines or special characters.");
  }
  (option == "lib-name" ? call.session.library_name : call.session.library_version) = text;
  kv::set_ok(call.reply);
}

}  // namespace steward::gateway
