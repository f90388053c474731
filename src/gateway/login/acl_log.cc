#include "gateway/login/acl_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/time.h"
#include "gateway/commands/describe.h"
#include "service/commands/command_table.h"
#include "service/request/reply.h"

namespace steward::gateway {
namespace {

constexpr auto kReasonNames =
    std::to_array<std::string_view>({"command", "key", "channel", "auth"});
constexpr std::size_t kLoggedNameBytes = 128;
constexpr Duration kGroupingTime = 60s;  // Equal refusals within it share an entry, as in Redis.

}  // namespace

void AclLog::add(const kv::Refusal& refusal, BytesView user, const Session& session,
                 bool in_transaction) {
  if (!kv::Refusal::Reason_IsValid(refusal.reason())) return;
  const auto reason = static_cast<std::size_t>(refusal.reason());
  ++counts_.at(reason);
  const std::string_view outer = in_transaction ? "multi" : "toplevel";
  Entry entry{
      {kReasonNames.at(reason), refusal.in_script() ? "lua" : outer,
       refusal.object().substr(0, kLoggedNameBytes), Bytes(user.substr(0, kLoggedNameBytes))},
      describe_session(session, host_.now(), kLoggedNameBytes),
      host_.now()};
  const auto equal = std::ranges::find(entries_, entry.subject, &Entry::subject);
  if (equal != entries_.end() && entry.time - equal->time < kGroupingTime) {
    entry.count += equal->count;
    entries_.erase(equal);
  }
  entries_.push_front(std::move(entry));
  if (entries_.size() > kMostEntries) entries_.pop_back();
}

void AclLog::add_all(const kv::Request& request, const kv::Response& response,
                     const Session& session) {
  for (const Bytes& encoded : response.refusals()) {
    kv::Refusal refusal;
    kv::Login login;  // The session may have another one by now.
    if (!refusal.ParseFromString(encoded) || !login.ParseFromString(request.login())) continue;
    add(refusal, user_name(login), session, request.atomic());
  }
}

Bytes AclLog::run(const kv::Command& command, Protocol protocol) {
  if (command.args_size() > 3) {
    return error_line("ERR unknown subcommand or wrong number of arguments for '" +
                      command.args(1) + "'. Try ACL HELP.");
  }
  const std::string word = command.args_size() == 3 ? kv::lower_case(command.args(2)) : "10";
  if (word == "reset") {
    entries_.clear();
    return "+OK\r\n";
  }
  const auto wanted = kv::parse_integer(word);
  if (!wanted) return error_line(kv::kNotAnInteger);
  const auto shown =
      static_cast<std::size_t>(std::clamp<std::int64_t>(*wanted, 0, std::ssize(entries_)));
  Bytes out;
  write_array_header(shown, out);
  for (std::size_t i = 0; i < shown; ++i) write(entries_[i], protocol, out);
  return out;
}

void AclLog::write(const Entry& entry, Protocol protocol, Bytes& out) const {
  const auto field = [&out](std::string_view name, BytesView value) {
    write_bulk(name, out);
    write_bulk(value, out);
  };
  out += protocol == Protocol::kResp3 ? "%7\r\n" : "*14\r\n";
  write_bulk("count", out);
  out += fmt::format(":{}\r\n", entry.count);
  field("reason", entry.subject.reason);
  field("context", entry.subject.context);
  field("object", entry.subject.object);
  field("username", entry.subject.user);
  write_bulk("age-seconds", out);
  const std::string age =
      fmt::format("{:.3f}", std::chrono::duration<double>(host_.now() - entry.time).count());
  if (protocol == Protocol::kResp3) {
    out += "," + age + "\r\n";
  } else {
    write_bulk(age, out);
  }
  field("client-info", entry.client);
}

}  // namespace steward::gateway
