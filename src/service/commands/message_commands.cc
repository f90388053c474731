// These commands publish messages, and tell who subscribes. Gateways turn SUBSCRIBE and its
// relatives into registrations (docs/protocols/messages.md).

#include <cstdint>
#include <string>

#include "service/commands/call.h"
#include "service/commands/command_groups.h"
#include "service/commands/request_trace.h"
#include "service/messages/publisher.h"
#include "service/messages/topic_limits.h"
#include "service/request/glob.h"
#include "service/request/reply.h"
#include "service/request/words.h"

namespace steward::kv {
namespace {

// A message on such a channel could forge the notification of any key.
void refine_publish(const Command& command, Rules /*rules*/, Form& form) {
  form.affects_all_keys = is_notification_channel(command.args(1));
}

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
  if (pattern.size() > limits::kMaxKeyBytes) return call.meet(Limit::kPatternTooLarge, reply);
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

// The setting can silence the notifications of any key.
void refine_notify(const Command& /*command*/, Rules /*rules*/, Form& form) {
  form.affects_all_keys = true;
}

void run_notify(Keyspace& /*map*/, const Call& call, Value& reply) {
  const auto events = KeyspaceEvents::parse(call.command.args(1));
  if (!events) return set_error(reply, "ERR Invalid event class character. Use 'Ag$lshzxeKEtdn'.");
  if (call.setting.publisher != nullptr) call.setting.publisher->set_events(*events);
  set_ok(reply);
}

}  // namespace

namespace row {

// clang-format off
constexpr CommandSpec kMessageCommands[] = {
  {kNotifyCommand, 2, run_notify, Feature::kMessageLog, kOnServer, {kAdmin, kNoScript},
   on(Target::kNoData), kShortReply, Work::kPlain, kNoEvent,
   {"2.8.0", "O(1)", "Chooses the keyspace notifications"},
   {.refine = refine_notify, .stands_for = "config|set"}},
  {"publish", 3, run_publish, Feature::kMessageLog, kOnMessages, {kPubSub, kLoading, kStale, kFast},
   on(Target::kChannel), kShortReply, Work::kMetered, kNoEvent,
   {"2.0.0", "O(M) in the number of patterns that begin like the channel",
    "Sends a message to the subscribers of a channel at all gateways"}, {.refine = refine_publish}},
  {"pubsub", -2, run_pubsub, Feature::kMessageLog, kOnMessages, {kNoScript},
   on(Target::kNoData), kLongReply, Work::kSearchOfChannels, kNoEvent,
   {"2.8.0", "O(N) in the number of channels or patterns",
    "Lists channels, or counts subscribers and patterns"},
   {.subcommands = "channels help numpat numsub"}},
};
// clang-format on

}  // namespace row

CommandGroup message_commands() { return row::kMessageCommands; }

}  // namespace steward::kv
