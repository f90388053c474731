#include "gateway/commands/describe.h"

#include <algorithm>

#include "gateway/subscriptions/fan_out.h"
#include "service/commands/command_table.h"
#include "service/request/reply.h"

namespace steward::gateway {
namespace {

// Bounds what a short request can make us describe.
constexpr int kMaxDescribed = 1024;

// Whether too many names were given; the reply then says so.
bool too_many_names(const kv::Command& command, kv::Value& reply) {
  if (command.args_size() <= kMaxDescribed) return false;
  kv::set_error(reply, "ERR more than 1024 arguments");
  return true;
}

// Returns the map for the parameters of `method`. A keyword is searched for from `position` on.
kv::Values& add_key_spec(std::string_view access, int position, const char* method,
                         kv::Values& specs, const char* keyword = nullptr) {
  kv::Values& map = *specs.add_values()->mutable_map();
  kv::Values& flags = *add_entry(map, "flags").mutable_set();
  for (const std::string& word : words_in(access)) flags.add_values()->set_simple(word);
  kv::Values& begin = *add_entry(map, "begin_search").mutable_map();
  add_entry(begin, "type").set_bulk(keyword == nullptr ? "index" : "keyword");
  kv::Values& start = *add_entry(begin, "spec").mutable_map();
  if (keyword != nullptr) add_entry(start, "keyword").set_bulk(keyword);
  add_entry(start, keyword == nullptr ? "index" : "startfrom").set_integer(position);
  kv::Values& find = *add_entry(map, "find_keys").mutable_map();
  add_entry(find, "type").set_bulk(method);
  return *add_entry(find, "spec").mutable_map();
}

template <class Enum>
void add_names(kv::EnumSet<Enum> set, std::span<const std::string_view> names, const char* prefix,
               kv::Values& out) {
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (set.has(static_cast<Enum>(i))) out.add_values()->set_simple(prefix + Bytes(names[i]));
  }
}

void describe_keys(const kv::CommandSpec& spec, kv::Values& specs) {
  if (!spec.has_keys()) return;
  const auto add_range = [&](std::string_view access, int first, int last) {
    kv::Values& range = add_key_spec(access, first, "range", specs);
    add_entry(range, "lastkey").set_integer(last < 0 ? last : last - first);
    add_entry(range, "keystep").set_integer(spec.keys.step);
    add_entry(range, "limit").set_integer(0);
  };
  const std::string_view access = spec.keys.of_others.shown;
  int first = spec.keys.first;
  if (spec.keys.of_first.shown != access) {
    add_range(spec.keys.of_first.shown, 1, 1);
    first = 2;
  }
  if (spec.keys.count_at != 0) {
    kv::Values& counted = add_key_spec(access, spec.keys.count_at, "keynum", specs);
    add_entry(counted, "keynumidx").set_integer(0);
    add_entry(counted, "firstkey").set_integer(1);
    add_entry(counted, "keystep").set_integer(1);
  } else if (spec.keys.streams_from != 0) {
    kv::Values& half = add_key_spec(access, spec.keys.streams_from, "range", specs, "STREAMS");
    add_entry(half, "lastkey").set_integer(-1);
    add_entry(half, "keystep").set_integer(1);
    add_entry(half, "limit").set_integer(2);
  } else {
    add_range(access, first, spec.keys.last);
  }
}

// One element of COMMAND's reply, as documented for Redis 7; no command tips.
void describe_spec(const kv::CommandSpec& spec, kv::Value& reply) {
  kv::Values& parts = *reply.mutable_array();
  parts.add_values()->set_bulk(std::string(spec.name));
  parts.add_values()->set_integer(spec.arity);
  add_names(spec.flags, kv::kFlagNames, "", *parts.add_values()->mutable_set());
  parts.add_values()->set_integer(spec.keys.first);
  parts.add_values()->set_integer(spec.keys.last);
  parts.add_values()->set_integer(spec.keys.step);
  add_names(spec.categories, kv::kCategories, "@", *parts.add_values()->mutable_set());
  parts.add_values()->mutable_set();
  describe_keys(spec, *parts.add_values()->mutable_set());
  kv::Values& subcommands = *parts.add_values()->mutable_set();
  const std::string prefix = std::string(spec.name) + "|";
  for (const LocalCommand& row : local_commands()) {
    if (row.spec.name.starts_with(prefix)) describe_spec(row.spec, *subcommands.add_values());
  }
}

void document_spec(const kv::CommandSpec& spec, kv::Values& map) {
  kv::Values& entry = *add_entry(map, spec.name).mutable_map();
  add_entry(entry, "summary").set_bulk(std::string(spec.help.summary));
  add_entry(entry, "since").set_bulk(std::string(spec.help.since));
  add_entry(entry, "group").set_bulk(std::string(spec.group));
  add_entry(entry, "complexity").set_bulk(std::string(spec.help.complexity));
  const std::string prefix = std::string(spec.name) + "|";
  kv::Values* subcommands = nullptr;
  for (const LocalCommand& row : local_commands()) {
    if (!row.spec.name.starts_with(prefix)) continue;
    if (subcommands == nullptr) subcommands = add_entry(entry, "subcommands").mutable_map();
    document_spec(row.spec, *subcommands);
  }
}

class InfoBuilder {
 public:
  explicit InfoBuilder(const kv::Command& command) {
    for (int i = 1; i < command.args_size(); ++i)
      wanted_.push_back(kv::lower_case(command.args(i)));
  }
  bool wants(std::string_view section) const {
    if (wanted_.empty()) return true;
    return std::any_of(wanted_.begin(), wanted_.end(), [&](const std::string& word) {
      return word == section || word == "all" || word == "default" || word == "everything";
    });
  }
  // Whether its lines are to follow.
  bool begin(std::string_view section, std::string_view title) {
    if (!wants(section)) return false;
    if (!text_.empty()) text_ += "\r\n";
    text_ += "# " + std::string(title) + "\r\n";
    return true;
  }
  void line(std::string_view name, std::string_view value) {
    text_ += std::string(name) + ":" + std::string(value) + "\r\n";
  }
  std::string take() { return std::move(text_); }

 private:
  std::vector<std::string> wanted_;
  std::string text_;
};

}  // namespace

void run_command(const LocalCall& call) {
  kv::Values& list = *call.reply.mutable_array();
  for (const kv::CommandSpec* spec : all_commands()) describe_spec(*spec, *list.add_values());
}

void run_command_count(const LocalCall& call) {
  kv::set_integer(call.reply, static_cast<std::int64_t>(all_commands().size()));
}

void run_command_docs(const LocalCall& call) {
  if (too_many_names(call.command, call.reply)) return;
  kv::Values& map = *call.reply.mutable_map();
  if (call.command.args_size() == 2) {
    for (const kv::CommandSpec* spec : all_commands()) document_spec(*spec, map);
  }
  for (int i = 2; i < call.command.args_size(); ++i) {
    if (const kv::CommandSpec* spec = find_any(call.command.args(i))) document_spec(*spec, map);
  }
}

void run_command_getkeys(const LocalCall& call) {
  kv::Command inner;
  for (int i = 2; i < call.command.args_size(); ++i) inner.add_args(call.command.args(i));
  const kv::CommandSpec* spec = find_any(inner.args(0));
  if (spec == nullptr) return kv::set_error(call.reply, "ERR Invalid command specified");
  if (!spec->has_keys() && !spec->runs_script()) {
    return kv::set_error(call.reply, "ERR The command has no key arguments");
  }
  if (!spec->accepts(inner.args_size())) {
    return kv::set_error(call.reply, "ERR Invalid number of arguments specified for command");
  }
  const kv::CheckedCommand checked(*spec, inner);
  const int count_at = spec->keys.count_at;
  const bool lacks_keys =
      count_at != 0 ? kv::declared_keys(inner, count_at) == 0 : checked.count_keys() == 0;
  if (lacks_keys && !spec->runs_script()) {
    return kv::set_error(call.reply, "ERR Invalid arguments specified for command");
  }
  kv::Values& keys = *call.reply.mutable_array();
  checked.for_each_key(
      [&](const Bytes& key, const kv::Use& /*use*/) { keys.add_values()->set_bulk(key); });
}

void run_command_info(const LocalCall& call) {
  if (too_many_names(call.command, call.reply)) return;
  if (call.command.args_size() == 2) return run_command(call);
  kv::Values& list = *call.reply.mutable_array();
  for (int i = 2; i < call.command.args_size(); ++i) {
    kv::Value& entry = *list.add_values();
    if (const kv::CommandSpec* spec = find_any(call.command.args(i))) describe_spec(*spec, entry);
  }
}

void run_command_list(const LocalCall& call) {
  if (call.command.args_size() > 2) {
    const bool filters = kv::lower_case(call.command.args(2)) == "filterby";
    return kv::set_error(call.reply,
                         filters ? "ERR Steward does not support FILTERBY" : kv::kSyntaxError);
  }
  kv::Values& names = *call.reply.mutable_array();
  for (const kv::CommandSpec* spec : all_commands()) {
    names.add_values()->set_bulk(std::string(spec->name));
  }
}

kv::Value& add_entry(kv::Values& map, std::string_view key) {
  map.add_values()->set_bulk(std::string(key));
  return *map.add_values();
}

std::vector<std::string> words_in(std::string_view list) {
  std::vector<std::string> words;
  while (!list.empty()) {
    const std::size_t end = std::min(list.find(' '), list.size());
    words.emplace_back(list.substr(0, end));
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return words;
}

std::string upper_case(std::string_view name) {
  std::string upper(name);
  for (char& c : upper) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return upper;
}

void run_help(const LocalCall& call) {
  const auto add = [&call](const std::string& line) {
    call.reply.mutable_array()->add_values()->set_simple(line);
  };
  add(upper_case(call.command.args(0)) +
      " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
  const std::string prefix = kv::lower_case(call.command.args(0)) + "|";
  for (const LocalCommand& row : local_commands()) {
    if (!row.spec.name.starts_with(prefix)) continue;
    add(upper_case(row.spec.name.substr(prefix.size())) + (row.arguments.empty() ? "" : " ") +
        std::string(row.arguments));
    add("    " + std::string(row.spec.help.summary) + ".");
  }
}

// Libraries insist on every field of Redis 7.0; what is not counted here is 0.
std::string describe_session(const Session& session, Instant now, std::size_t longest) {
  std::string flags = session.subscriptions() > 0 ? "P" : "";
  if (session.transaction.is_open()) flags += 'x';
  if (session.is_blocked) flags += 'b';
  const std::string multi = session.transaction.is_open()
                                ? std::to_string(session.transaction.commands().size())
                                : std::string("-1");
  return "id=" + std::to_string(session.id) + " addr=" + session.address +
         " laddr=" + session.local_address + " fd=-1 name=" + session.name.substr(0, longest) +
         " age=" + std::to_string((now - session.connected) / 1s) +
         " idle=" + std::to_string((now - session.active) / 1s) +
         " flags=" + (flags.empty() ? "N" : flags) +
         " db=0 sub=" + std::to_string(session.channels) +
         " psub=" + std::to_string(session.patterns) + " ssub=0 multi=" + multi +
         " qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0 omem=0 tot-mem=0"
         " events=r cmd=" +
         session.last_command + " user=" + Bytes(user_name(session.login)) +
         " redir=-1 resp=" + std::to_string(static_cast<int>(session.protocol)) +
         " lib-name=" + session.library_name.substr(0, longest) +
         " lib-ver=" + session.library_version.substr(0, longest);
}

InfoText describe_gateway(const Shared& shared, const Session& session,
                          const kv::Command& command) {
  InfoBuilder info(command);
  if (info.begin("server", "Server")) {
    info.line("redis_version", kRedisVersion);
    info.line("redis_mode", "standalone");
    info.line("steward_version", STEWARD_VERSION);
    info.line("tcp_port", std::to_string(shared.port));
    info.line("uptime_in_seconds", std::to_string((shared.host.now() - shared.started) / 1s));
  }
  if (info.begin("clients", "Clients")) {
    info.line("connected_clients", std::to_string(shared.sessions.size()));
    info.line("maxclients", std::to_string(shared.max_connections));
    info.line("blocked_clients",
              std::to_string(shared.fan_out ? shared.fan_out->waiters().size() : 0));
  }
  if (info.begin("stats", "Stats")) {
    info.line("total_connections_received", std::to_string(shared.connections_received));
    info.line("total_commands_processed", std::to_string(shared.commands_processed));
    info.line("rejected_connections", std::to_string(shared.rejected.count()));
    info.line("evicted_clients", std::to_string(shared.evicted.count()));
    info.line("acl_access_denied_auth", std::to_string(shared.acl_log.count(kv::Refusal::LOGIN)));
    info.line("acl_access_denied_cmd", std::to_string(shared.acl_log.count(kv::Refusal::COMMAND)));
    info.line("acl_access_denied_key", std::to_string(shared.acl_log.count(kv::Refusal::KEY)));
    info.line("acl_access_denied_channel",
              std::to_string(shared.acl_log.count(kv::Refusal::CHANNEL)));
  }
  if (info.begin("replication", "Replication")) {
    info.line("role", "master");
    info.line("connected_slaves", "0");
  }
  if (info.begin("steward", "Steward")) {
    info.line("steward_read", shared.reads == Reads::kLocal ? "local" : "linearizable");
    // CLIENT INFO cannot show this, because some libraries fail on an unknown flag there.
    info.line("steward_client_linearizable", session.linearizable_reads ? "on" : "off");
    info.line("steward_client_read", shared.reads_linearizably(session) ? "linearizable" : "local");
    info.line("steward_wrong_passwords", std::to_string(shared.wrong_passwords.count()));
    info.line("steward_failed_handshakes", std::to_string(shared.failed_handshakes.count()));
    info.line("steward_foreign_connections", std::to_string(shared.foreign.count()));
    info.line("steward_acl_version", std::to_string(shared.permissions.table.version()));
    info.line("steward_dropped_subscribers", std::to_string(shared.subscribers.dropped.count()));
    info.line("steward_queued_message_bytes", std::to_string(shared.subscribers.queued_bytes));
    if (shared.accountability) {
      info.line("steward_dependencies_dropped", std::to_string(shared.users.dropped));
    }
    if (shared.backend_facts) {
      for (const auto& [name, value] : shared.backend_facts()) info.line(name, value);
    }
  }
  return {info.take(), info.wants("keyspace"), info.wants("memory")};
}

bool has_sections_of_cluster(const kv::Command& info) {
  const InfoBuilder sections(info);
  return sections.wants("keyspace") || sections.wants("memory");
}

}  // namespace steward::gateway
