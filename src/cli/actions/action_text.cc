#include "cli/actions/action_text.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "cli/client/value_text.h"
#include "cli/graph/time_of_day.h"
#include "common/readable.h"
#include "service/access/rule_table.h"
#include "service/audit/account.h"
#include "service/audit/request_form.h"
#include "service/commands/command_table.h"
#include "service/exchange/exchange.h"
#include "service/messages/messages.pb.h"
#include "service/request/history.pb.h"
#include "wire/restore.pb.h"

namespace steward::cli {
namespace {

using TextLines = std::vector<std::string>;

template <class Message>
Message parsed_or_empty(BytesView encoded) {
  Message message;
  if (!message.ParseFromString(Bytes(encoded))) message.Clear();
  return message;
}

std::string as_text(const TextLines& lines) { return fmt::format("{}", fmt::join(lines, "\n")); }

// Each of the following copies what it shows from its first argument into `shown`.

std::string show_policy(const kv::ScriptPolicy& policy, kv::ScriptPolicy& shown) {
  shown.set_all(policy.all());
  *shown.mutable_digests() = policy.digests();
  return (policy.all() ? "all scripts " : "the scripts ") + words_text(policy.digests());
}

ActionText show_scripts(const kv::ScriptOrder& order, kv::ScriptOrder& shown) {
  TextLines lines;
  if (order.has_deny()) lines.push_back("deny " + show_policy(order.deny(), *shown.mutable_deny()));
  if (order.has_allow())
    lines.push_back("allow " + show_policy(order.allow(), *shown.mutable_allow()));
  for (std::string& line : lines) line.erase(line.find_last_not_of(' ') + 1);
  return {as_text(lines)};
}

ActionText show_rules(const kv::RulesOrder& order, kv::RulesOrder& shown) {
  TextLines lines;
  bool has_password = false;
  shown.set_replaces_users(order.replaces_users());
  if (order.replaces_users()) lines.emplace_back("delete all users except default");
  for (const kv::RuleEdit& edit : order.edits()) {
    kv::RuleEdit& same = *shown.add_edits();
    same.set_of_client(edit.of_client());
    same.set_name(edit.name());
    same.set_removes(edit.removes());
    if (!edit.removes()) *same.mutable_words() = edit.words();
    const std::string owner = (edit.of_client() ? "key " : "user ") + in_quotes(edit.name());
    lines.push_back(edit.removes()
                        ? "delete the rule of " + owner
                        : "change the rule of " + owner + ": " + words_text(edit.words()));
    has_password |=
        std::ranges::any_of(edit.words(), [](const Bytes& word) { return word.starts_with('#'); });
  }
  return {as_text(lines), has_password ? "whoever has proposed this may know the password" : ""};
}

std::string show_retention(const kv::Retention& retention, kv::Retention& shown) {
  std::string text;
  if (retention.has_keep_ms()) {
    shown.set_keep_ms(retention.keep_ms());
    text += fmt::format(", with entries kept for {} ms ({:.1f} days)", retention.keep_ms(),
                        static_cast<double>(retention.keep_ms()) / 86'400'000);
  }
  if (retention.has_quota()) {
    shown.set_quota(retention.quota());
    text += fmt::format(", with a quota of {} bytes", retention.quota());
  }
  return text;
}

ActionText show_history(const kv::HistoryOrder& order, kv::HistoryOrder& shown) {
  shown.set_name(order.name());
  const std::string history = "the history of the prefix " + in_quotes(order.name());
  if (order.has_add())
    return {"begin " + history + show_retention(order.add(), *shown.mutable_add())};
  if (order.has_set())
    return {"go on with " + history + show_retention(order.set(), *shown.mutable_set())};
  if (order.remove()) {
    shown.set_remove(true);
    return {"remove " + history + ", with all its entries"};
  }
  TextLines lines;
  for (const kv::Redaction::Part& part : order.redact().parts()) {
    kv::Redaction::Part& same = *shown.mutable_redact()->add_parts();
    same.set_revision(part.revision());
    same.set_of_old(part.of_old());
    same.set_of_new(part.of_new());
    lines.push_back(fmt::format("redact in revision {} of the key {}:{}{}",
                                in_quotes(part.revision()), in_quotes(order.name()),
                                part.of_old() ? " old value" : "",
                                part.of_new() ? " new value" : ""));
  }
  return {as_text(lines)};
}

ActionText show_command(const kv::Request& request, kv::Request& shown) {
  const kv::Command& command = request.commands(0);
  if (command.args().empty() || !kv::check(command).is_valid()) return {};
  *shown.add_commands()->mutable_args() = command.args();
  shown.set_client_time_ms(request.client_time_ms());
  std::string text = "run " + words_text(command.args());
  if (request.client_time_ms() == 0) return {text};
  return {text + "\nby a clock that shows " + local_time(request.client_time_ms() / 1000)};
}

template <class Order>
ActionText show_nested(const Bytes& encoded, Bytes& shown,
                       ActionText (*show)(const Order&, Order&)) {
  Order same;
  ActionText text = show(parsed_or_empty<Order>(encoded), same);
  shown = same.SerializeAsString();
  return text;
}

ActionText show_request(const kv::Request& request, kv::Request& shown) {
  shown.set_login(kv::key_only_login());
  shown.set_wants_memory(request.wants_memory());  // It only asks.
  if (!request.commands().empty()) return show_command(request, shown);
  if (request.has_new_maxmemory()) {
    shown.set_new_maxmemory(request.new_maxmemory());
    if (request.new_maxmemory() == 0) return {"remove the limit of maxmemory"};
    return {fmt::format("set maxmemory to {} bytes", request.new_maxmemory())};
  }
  if (request.work_factor() > 0) {
    shown.set_work_factor(request.work_factor());
    return {fmt::format("set the factor of the budgets of work to {}", request.work_factor())};
  }
  if (const auto bytes = parsed_or_empty<kv::MessagesRequest>(request.messages()).log_bytes()) {
    kv::MessagesRequest size;
    size.set_log_bytes(bytes);
    shown.set_messages(size.SerializeAsString());
    return {fmt::format("set the message log to {} bytes", bytes)};
  }
  if (request.has_script_order())
    return show_nested(request.script_order(), *shown.mutable_script_order(), show_scripts);
  if (request.has_rules_order())
    return show_nested(request.rules_order(), *shown.mutable_rules_order(), show_rules);
  return show_nested(request.history_order(), *shown.mutable_history_order(), show_history);
}

bool copy_mark(const audit::GraphMark& mark, audit::GraphMark& shown) {
  shown.set_kind(mark.kind());
  if (mark.kind() == audit::MARK_CLIENT_FROM || mark.kind() == audit::MARK_RESTARTED) {
    shown.set_client(mark.client());
    shown.set_from(mark.from());
  } else {
    shown.set_update(mark.update());
  }
  return audit::MarkKind_IsValid(mark.kind());
}

bool is_regenerated(audit::View view) {
  return audit::View_IsValid(view) && view != audit::VIEW_LIVE;
}

ActionText show_graph_order(const audit::Order& order, audit::Order& shown,
                            const crypto::KeyDirectory& keys) {
  ActionText out{"steward graph " +
                 keys.with_names(escape_unreadable(audit::in_words(order, Rules::newest())))};
  if (order.has_mark() && copy_mark(order.mark(), *shown.mutable_mark())) return out;
  if (order.has_withdraw() && copy_mark(order.withdraw(), *shown.mutable_withdraw())) return out;
  if (order.forgive()) shown.set_forgive(true);
  if (is_regenerated(order.regenerate())) shown.set_regenerate(order.regenerate());
  if (order.forgive() || is_regenerated(order.regenerate())) return out;
  if (!is_regenerated(order.adopt().view())) return {};
  shown.mutable_adopt()->set_view(order.adopt().view());
  shown.mutable_adopt()->set_upto(order.adopt().upto());
  shown.mutable_adopt()->set_digest(order.adopt().digest());
  out.text += fmt::format("\nof the updates before {}", order.adopt().upto());
  out.warning = "an adoption erases the writes that the marks taint: see `steward graph affected`";
  return out;
}

}  // namespace

std::optional<ActionText> describe_payload(BytesView payload, const crypto::KeyDirectory& keys) {
  const std::optional<audit::Request> wrapped = audit::parse_wrapped(payload, Rules::newest());
  ActionText text;
  Bytes rebuilt;
  if (wrapped && wrapped->has_order()) {
    audit::Request shown;
    text = show_graph_order(wrapped->order(), *shown.mutable_order(), keys);
    rebuilt = shown.SerializeAsString();
  } else {
    kv::Request shown;
    text =
        show_request(parsed_or_empty<kv::Request>(wrapped ? wrapped->service() : payload), shown);
    rebuilt = kv::payload_of(shown, {.is_tracked = wrapped.has_value()});
  }
  return rebuilt == payload && !text.text.empty() ? std::optional(text) : std::nullopt;
}

ActionText describe_action(const wire::Action& action, const crypto::KeyDirectory& keys) {
  if (action.has_restore()) {
    wire::RestoreStep cancellation;
    cancellation.set_cancels(true);
    if (action.restore() == cancellation.SerializeAsString()) return {"cancel the restore"};
    return {.text = "restore a snapshot",
            .obstacle =
                "only your own copy of the snapshot shows what it would load: check that with "
                "`steward backup --verify`, and approve by running `steward restore` with it"};
  }
  if (const auto text = describe_payload(action.payload(), keys)) return *text;
  return {.text = fmt::format("execute {} bytes with the SHA-256 hash {}", action.payload().size(),
                              crypto::sha256(action.payload()).hex()),
          .obstacle =
              "no command of this program sends these bytes, so it cannot show their effect. If "
              "they are for your own service, give your own copy of them with --payload"};
}

}  // namespace steward::cli
