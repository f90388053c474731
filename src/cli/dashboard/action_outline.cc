#include "cli/dashboard/action_outline.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <optional>
#include <ranges>
#include <vector>

#include "cli/actions/action_text.h"
#include "cli/client/presentable.h"
#include "cli/client/value_text.h"
#include "service/access/rule_table.h"
#include "service/audit/request_form.h"
#include "service/commands/command_table.h"
#include "service/request/history.pb.h"

namespace steward::cli::dashboard {
namespace {

constexpr int kMostOwners = 5;
constexpr std::size_t kMostOwnerBytes = 64;

std::string outline_rules(const Bytes& encoded) {
  kv::RulesOrder order;
  order.ParseFromString(encoded);
  std::vector<std::string> parts;
  if (order.replaces_users()) parts.emplace_back("replace all users");
  for (const kv::RuleEdit& edit : order.edits() | std::views::take(kMostOwners)) {
    parts.push_back(fmt::format("{} the rule of {} {}{}", edit.removes() ? "delete" : "change",
                                edit.of_client() ? "key" : "user",
                                in_quotes(edit.name().substr(0, kMostOwnerBytes)),
                                edit.name().size() > kMostOwnerBytes ? "..." : ""));
  }
  if (order.edits_size() > kMostOwners)
    parts.push_back(fmt::format("and {} more", order.edits_size() - kMostOwners));
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string outline_history(const Bytes& encoded) {
  kv::HistoryOrder order;
  order.ParseFromString(encoded);
  if (order.has_add()) return "begin a history of keys";
  if (order.has_set()) return "change the settings of a history of keys";
  return order.remove() ? "remove a history of keys" : "redact the history of a key";
}

std::string outline_graph_order(const audit::Order& order) {
  if (order.has_mark()) return "add a mark to the Accountability Graph";
  if (order.has_withdraw()) return "remove a mark from the Accountability Graph";
  if (order.has_adopt()) return "adopt a regenerated state";
  return order.forgive() ? "run steward graph forgive" : "regenerate a state";
}

// A payload that can be described has exactly one effect, so no second one hides behind its kind.
std::optional<std::string> outline_payload(const Bytes& payload, const crypto::KeyDirectory& keys) {
  if (!describe_payload(payload, keys)) return std::nullopt;
  const std::optional<audit::Request> wrapped = audit::parse_wrapped(payload, Rules::newest());
  if (wrapped && wrapped->has_order()) return outline_graph_order(wrapped->order());
  kv::Request request;
  request.ParseFromString(wrapped ? wrapped->service() : payload);
  if (!request.commands().empty())
    return fmt::format("run the command {}", kv::check(request.commands(0)).spec().name);
  if (request.has_new_maxmemory()) return "set maxmemory";
  if (request.work_factor() > 0) return "set the budgets of work";
  if (request.has_messages()) return "set the size of the message log";
  if (request.has_script_order()) return "change the allowed scripts";
  if (request.has_rules_order()) return outline_rules(request.rules_order());
  return outline_history(request.history_order());
}

// The servers' other words may quote values.
std::string outline_words(std::string_view words) {
  constexpr auto kOfRestores =
      std::to_array<std::string_view>({"a restore begins", "a snapshot is restored",
                                       "the restore is cancelled", "the restore has failed"});
  const std::string_view start = words.substr(0, words.find(':'));
  return std::string(std::ranges::contains(kOfRestores, start) ? start : "another admin command");
}

}  // namespace

std::string outline_action(BytesView encoded, const crypto::KeyDirectory& keys) {
  wire::Action action;
  if (!action.ParseFromString(Bytes(encoded))) action.Clear();
  if (action.has_restore()) return describe_action(action, keys).text;
  return outline_payload(action.payload(), keys).value_or("send other bytes to the service");
}

std::string outline_entry(const wire::LogEntry& entry, const crypto::KeyDirectory& keys) {
  if (entry.kind() == wire::ENTRY_CHANGE) return "change the configuration";
  if (entry.kind() == wire::ENTRY_UPGRADE) return "upgrade to " + presentable(entry.words());
  if (entry.kind() == wire::ENTRY_ACTION)
    return entry.content().empty() ? "a large action" : outline_action(entry.content(), keys);
  wire::Update update;
  if (!update.ParseFromString(entry.content())) update.Clear();
  return outline_payload(update.payload(), keys).value_or(outline_words(entry.words()));
}

}  // namespace steward::cli::dashboard
