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

void AclLog::run(const kv::Command& command, kv::Value& reply) {
  if (command.args_size() > 3) {
    return kv::set_error(reply, "ERR unknown subcommand or wrong number of arguments for '" +
                                    command.args(1) + "'. Try ACL HELP.");
  }
  const std::string word = command.args_size() == 3 ? kv::lower_case(command.args(2)) : "10";
  if (word == "reset") {
    entries_.clear();
    return kv::set_ok(reply);
  }
  const auto wanted = kv::parse_integer(word);
  if (!wanted) return kv::set_error(reply, kv::kNotAnInteger);
  kv::Values& shown = *reply.mutable_array();
  for (const Entry& entry : entries_) {
    if (shown.values_size() >= *wanted) break;
    kv::Values& map = *shown.add_values()->mutable_map();
    add_entry(map, "count").set_integer(entry.count);
    add_entry(map, "reason").set_bulk(Bytes(entry.subject.reason));
    add_entry(map, "context").set_bulk(Bytes(entry.subject.context));
    add_entry(map, "object").set_bulk(entry.subject.object);
    add_entry(map, "username").set_bulk(entry.subject.user);
    const std::chrono::duration<double> age = host_.now() - entry.time;
    add_entry(map, "age-seconds").set_real(fmt::format("{:.3f}", age.count()));
    add_entry(map, "client-info").set_bulk(entry.client);
  }
}

}  // namespace steward::gateway
