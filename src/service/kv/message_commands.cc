// These commands publish messages, and tell who subscribes. Gateways turn SUBSCRIBE and its
// relatives into registrations (docs/protocols/messages.md).

#include <array>
#include <cstdint>
#include <span>
#include <string>

#include "service/kv/command_groups.h"
#include "service/kv/command_table.h"
#include "service/kv/glob.h"
#include "service/kv/reply.h"
#include "service/kv/request_trace.h"
#include "service/messages/publisher.h"
#include "service/messages/topic_limits.h"

namespace steward::kv {
namespace {

void run_publish(Keyspace& /*map*/, const Call& call, Value& reply) {
  const Bytes& channel = call.command.args(1);
  if (channel.size() > kMaxChannelBytes) return set_error(reply, kChannelTooLong);
  RequestTrace& trace = *call.setting.trace;
  std::uint64_t count = 0;
  if (!call.setting.is_replay) {
    count = call.setting.publisher->publish(channel, call.command.args(2), call.setting.rules,
                                            call.work);
  } else if (trace.receivers.size() < call.setting.earlier_receivers.size()) {
    count = call.setting.earlier_receivers[trace.receivers.size()];
  }
  trace.receivers.push_back({trace.has_changed.size(), count});
  set_integer(reply, static_cast<std::int64_t>(count));
}

void list_channels(const Call& call, BytesView pattern, Value& reply) {
  constexpr std::uint64_t kPricePerPatternByte = 256;
  if (pattern.size() > limits::kMaxKeyBytes) return set_error(reply, kPatternTooLarge);
  const Permit& permit = call.setting.permit;
  Glob glob(pattern);
  call.work += kPricePerPatternByte * pattern.size();
  Values& names = *reply.mutable_array();
  std::size_t bytes = 0;
  for (const BytesView channel : call.setting.broker->topics().channels(call.work)) {
    if (bytes > call.reply_budget) return;
    call.work += (2 + pattern.size() / 64) * channel.size() + permit.price_of_channel(channel);
    if (!permit.may_use_channel(channel) || !glob.matches(channel)) continue;
    names.add_values()->set_bulk(Bytes(channel));
    bytes += channel.size();
  }
}

void count_subscribers(const Call& call, Value& reply) {
  Values& pairs = *reply.mutable_array();
  for (int i = 2; i < call.command.args_size(); ++i) {
    const Bytes& channel = call.command.args(i);
    const std::uint64_t count = call.setting.broker->topics().subscribers(channel);
    const bool is_shown = count > 0 && call.setting.permit.may_use_channel(channel);
    pairs.add_values()->set_bulk(channel);
    set_integer(*pairs.add_values(), is_shown ? static_cast<std::int64_t>(count) : 0);
  }
}

void explain_pubsub(Value& reply) {
  for (const char* line :
       {"PUBSUB <subcommand> [<arg> [value] [opt] ...]. Subcommands are:", "CHANNELS [<pattern>]",
        "    Lists the channels that have subscribers at any gateway.", "NUMPAT",
        "    Counts the patterns that have subscribers.", "NUMSUB [<channel> ...]",
        "    Counts the subscribers of each channel.", "HELP", "    Prints this help."}) {
    reply.mutable_array()->add_values()->set_simple(line);
  }
}

void run_pubsub(const Keyspace& /*map*/, const Call& call, Value& reply) {
  const Command& command = call.command;
  const std::string name = lower_case(command.args(1));
  const int operands = command.args_size() - 2;
  if (name == "numsub") return count_subscribers(call, reply);
  if (name == "help" && operands == 0) return explain_pubsub(reply);
  if (name == "channels" && operands <= 1) {
    return list_channels(call, operands == 0 ? BytesView("*") : command.args(2), reply);
  }
  if (name == "numpat" && operands == 0) {
    const std::uint64_t count = call.setting.broker->topics().count_patterns(call.work);
    return set_integer(reply, static_cast<std::int64_t>(count));
  }
  if (name == "numpat" || name == "help") {
    return set_error(reply, "ERR wrong number of arguments for 'pubsub|" + name + "' command");
  }
  set_error(reply, std::string("ERR unknown subcommand ") +
                       (name == "channels" ? "or wrong number of arguments for '" : "'") +
                       quotable(command.args(1), 128) + "'. Try PUBSUB HELP.");
}

void run_notify(Keyspace& /*map*/, const Call& call, Value& reply) {
  const auto events = KeyspaceEvents::parse(call.command.args(1));
  if (!events) return set_error(reply, "ERR Invalid event class character. Use 'Ag$lshzxeKEtdn'.");
  if (call.setting.publisher != nullptr) call.setting.publisher->set_events(*events);
  set_ok(reply);
}

constexpr auto kMessageCommands = std::to_array<CommandSpec>({
    {.name = kNotifyCommand,
     .arity = 2,
     .flags = "noscript",
     .categories = "admin slow dangerous",
     .write = run_notify,
     .feature = Feature::kMessageLog,
     .has_no_data = true,
     .stands_for = "config|set"},
    {.name = "publish",
     .arity = 3,
     .flags = "pubsub loading stale fast",
     .categories = "pubsub fast",
     .group = "pubsub",
     .since = "2.0.0",
     .summary = "Sends a message to the subscribers of a channel at all gateways",
     .complexity = "O(M) in the number of patterns that begin like the channel",
     .write = run_publish,
     .feature = Feature::kMessageLog,
     .is_metered = true,
     .has_no_data = true},
    {.name = "pubsub",
     .arity = -2,
     .flags = "noscript",
     .categories = "pubsub slow",
     .group = "pubsub",
     .since = "2.8.0",
     .summary = "Lists channels, or counts subscribers and patterns",
     .complexity = "O(N) in the number of channels or patterns",
     .searches = true,
     .read = run_pubsub,
     .feature = Feature::kMessageLog,
     .has_no_data = true,
     .subcommands = "channels help numpat numsub"},
});

}  // namespace

std::span<const CommandSpec> message_commands() { return kMessageCommands; }

}  // namespace steward::kv
