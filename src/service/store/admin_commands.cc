#include "service/store/admin_commands.h"

#include <string>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "service/history/history_orders.h"
#include "service/messages/publisher.h"
#include "service/messages/topic_limits.h"
#include "service/request/reply.h"
#include "service/store/parsed_request.h"

namespace steward::kv {
namespace {

constexpr std::string_view kNoRightToMessages =
    "NOPERM this operator's key has no rule, and so no right to messages";

}  // namespace

bool AdminCommands::update(const Request& request, StoreParts& parts) {
  STEWARD_CHECK(request.commands().empty());
  if (request.has_new_maxmemory() && caller_.version.has(Feature::kWorkBudget)) {
    set_maxmemory(request.new_maxmemory(), parts.keys);
  } else if (request.has_script_order() && caller_.version.has(Feature::kScripts)) {
    allow_scripts(request.script_order(), parts.scripts);
  } else if (request.has_rules_order() && caller_.version.has(Feature::kPermissions)) {
    edit_rules(request.rules_order(), parts);
  } else if (request.has_messages() && caller_.version.has(Feature::kMessageLog)) {
    update_messages(request.messages(), *parts.broker, parts.keys.time());
  } else if (request.has_work_factor() && caller_.version.has(Feature::kRaisedWorkBudgets)) {
    set_work_factor(request.work_factor(), parts.keys);
  } else if (request.has_history_order() && caller_.version.has(Feature::kKeyHistory)) {
    edit_history(request.history_order(), parts);
  } else {
    return false;
  }
  return true;
}

bool AdminCommands::query(const Request& request, const StoreParts& parts) {
  STEWARD_CHECK(request.commands().empty());
  if (request.has_rules_order() && caller_.version.has(Feature::kPermissions)) {
    show_rules();
  } else if (request.has_messages() && caller_.version.has(Feature::kMessageLog)) {
    read_messages(request.messages(), *parts.broker);
  } else {
    return false;
  }
  return true;
}

void AdminCommands::set_maxmemory(std::uint64_t bytes, Keyspace& keys) {
  if (!caller_.is_operator) return fail("NOPERM only operators set maxmemory");
  keys.set_limit(bytes);
  change_ = "set maxmemory to " + (bytes == 0 ? "none" : std::to_string(bytes) + " bytes");
  set_ok(*response_.add_values());
}

// A factor of 0 only asks.
void AdminCommands::set_work_factor(std::uint32_t factor, Keyspace& keys) {
  if (factor != 0) {
    if (!caller_.is_operator) return fail("NOPERM only operators set the budgets of work");
    if (factor > kMaxWorkFactor) {
      return fail("ERR the work factor is at most " + std::to_string(kMaxWorkFactor));
    }
    probe<"work factor set">();
    keys.set_work_factor(factor);
    change_ = "set the work factor to " + std::to_string(factor);
  }
  set_integer(*response_.add_values(), keys.work_factor());
}

void AdminCommands::allow_scripts(const Bytes& encoded, ScriptStore& scripts) {
  if (!(encoded.empty() ? caller_.may_inspect : caller_.is_operator)) {
    return fail("NOPERM only operators decide about scripts");
  }
  ScriptOrder order;
  if (!order.ParseFromString(encoded)) return fail(kMalformedRequest);
  scripts.begin_pinning(caller_.version);
  if (order.has_allow() || order.has_deny()) {
    if (const Status status = scripts.follow(order, caller_.version); !status) {
      return fail("ERR " + status.error().message);
    }
    const ScriptPolicy now = scripts.policy();
    change_ = "allowed scripts: " + (now.all() ? "all" : std::to_string(now.digests_size()));
  }
  *response_.mutable_scripts() = scripts.policy();
  set_ok(*response_.add_values());
}

void AdminCommands::edit_rules(const Bytes& encoded, StoreParts& parts) {
  if (!encoded.empty()) {
    if (!caller_.is_operator) {
      ++caller_.refusals;
      return fail("NOPERM only operators change rules");
    }
    RulesOrder order;
    if (!order.ParseFromString(encoded)) return fail(kMalformedRequest);
    if (const Status status = parts.access.follow(order, caller_.version); !status) {
      return fail("ERR " + status.error().message);
    }
    change_ = in_words(order, caller_.version);
    parts.broker->revoke_forbidden(parts.access, caller_.version);
  } else if (!caller_.is_operator && caller_.has_spent_budget) {
    return response_.set_stop(STOP_BUDGET_SPENT);
  }
  show_rules();
}

void AdminCommands::show_rules() {
  caller_.work = kMaxRequestWork;
  RuleSet shown = caller_.rules.shown_to(caller_.client, caller_.may_inspect);
  if (caller_.lacks_rights) shown.mutable_own();  // An empty rule allows nothing.
  response_.set_rules(shown.SerializeAsString());
}

void AdminCommands::edit_history(const Bytes& encoded, StoreParts& parts) {
  if (!(encoded.empty() ? caller_.may_inspect : caller_.is_operator)) {
    return fail("NOPERM only operators manage the history of keys");
  }
  if (!caller_.is_operator && caller_.has_spent_budget)
    return response_.set_stop(STOP_BUDGET_SPENT);
  HistoryOrder order;
  if (!order.ParseFromString(encoded)) return fail(kMalformedRequest);
  Publisher publisher(parts.keys, *parts.broker);
  auto words = follow_history_order(parts.keys, order, caller_.client);
  if (!words) return fail("ERR " + words.error().message);
  publisher.commit();
  if (!words->empty()) change_ = *std::move(words);
  caller_.work = kMaxRequestWork;
  response_.set_history(report_history(parts.keys).SerializeAsString());
}

void AdminCommands::update_messages(const Bytes& encoded, Broker& broker, UnixMs now) {
  if (caller_.has_spent_budget) return response_.set_stop(STOP_BUDGET_SPENT);
  MessagesRequest request;
  if (!request.ParseFromString(encoded) ||
      request.registration().changes_size() > kMaxRegistrationChanges) {
    return fail(kMalformedRequest);
  }
  if (request.has_range()) return read_messages(encoded, broker);
  MessagesResponse answer;
  if (request.has_registration()) {
    if (caller_.lacks_rights) return fail(kNoRightToMessages);
    *answer.mutable_registered() = broker.enroll(request.registration(), caller_, now);
  } else if (request.log_bytes() != 0) {
    if (!caller_.is_operator) return fail("NOPERM only operators set the size of the message log");
    if (const Status status = broker.set_log_bytes(request.log_bytes()); !status) {
      return fail("ERR " + status.error().message);
    }
    change_ = "set the message log to " + std::to_string(request.log_bytes()) + " bytes";
  }
  answer.set_log_bytes(broker.log_bytes());
  response_.set_messages(answer.SerializeAsString());
}

void AdminCommands::read_messages(const Bytes& encoded, const Broker& broker) {
  MessagesRequest request;
  if (!request.ParseFromString(encoded) || !request.has_range()) {
    return fail(kMalformedRequest);
  }
  if (caller_.lacks_rights) return fail(kNoRightToMessages);
  MessagesResponse answer;
  *answer.mutable_page() = broker.read(request.range(), caller_);
  response_.set_messages(answer.SerializeAsString());
}

void AdminCommands::fail(std::string_view error) { set_error(*response_.add_values(), error); }

}  // namespace steward::kv
