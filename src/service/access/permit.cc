#include "service/access/permit.h"

#include <algorithm>
#include <array>

#include "service/collections/scores.h"
#include "service/kv/command_table.h"
#include "service/kv/glob.h"
#include "service/kv/scan_options.h"
#include "service/kv/set_options.h"
#include "service/messages/keyspace_events.h"
#include "service/messages/messages.pb.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

constexpr std::size_t kMaxObjectBytes = 128;
constexpr std::array kReadsOfEachType = {"get", "hscan", "sscan", "lrange", "zscan"};
constexpr std::array kWritesOfEachType = {"set", "hset", "sadd", "rpush", "zadd"};

std::string_view categories_of(std::string_view name) { return find_command(name)->categories; }

Refusal refusal_of(Refusal::Reason reason, BytesView object, bool by_client) {
  Refusal refusal;
  refusal.set_reason(reason);
  refusal.set_object(Bytes(object.substr(0, kMaxObjectBytes)));
  refusal.set_by_client(by_client);
  return refusal;
}

std::uint64_t price_of_match(BytesView glob, BytesView name) {
  return 16 + bytes_after_star(glob) * name.size();
}

bool set_reveals_value(const Command& command) {
  if (command.args_size() == 3) return false;
  const auto options = parse_set_options(command, Rules::newest());
  return options && (options->get || options->only_equal_to != nullptr);
}

bool zadd_reveals_score(const Command& command) {
  for (int i = 2; i < command.args_size() && !parse_score(command.args(i)); ++i) {
    if (lower_case(command.args(i)) == "incr") return true;
  }
  return false;
}

KeyUse use_of(const CommandSpec& spec, const Command& command, const Bytes& key) {
  if (spec.name == "set") return {set_reveals_value(command), true};
  if (spec.name == "zadd") return {zadd_reveals_score(command), true};
  if (spec.runs_script() || spec.name == "delifeq") return {true, true};
  if (only_reads(spec, command, key)) return {true, false};
  const bool has_target = spec.name == "copy" || spec.name.starts_with("rename") || spec.moves();
  if (has_target && &key == &command.args(2)) return {false, true};
  return {has_word(spec.key_access, "access"), !spec.key_access.starts_with("RO")};
}

std::string name_with_subcommand(const CommandSpec& spec, const Command& command) {
  constexpr std::size_t kLongestSubcommand = 16;
  const std::string word = lower_case(BytesView(command.args(1)).substr(0, kLongestSubcommand));
  return std::string(spec.name) + (has_word(spec.subcommands, word) ? "|" + word : "");
}

// Every key that this KEYS or SCAN could return begins with the result.
BytesView searched_prefix(const CommandSpec& spec, const Command& command) {
  if (spec.name == "keys")
    return literal_prefix(BytesView(command.args(1)).substr(0, limits::kMaxKeyBytes));
  ScanOptions options;
  Value error;
  return parse_scan_options(command, Scanned::kKeys, options, error)
             ? literal_prefix(options.pattern)
             : BytesView();
}

// Flushing deletes every key. The others would silence or forge the notifications of any key.
bool affects_all_keys(const CommandSpec& spec, const Command& command) {
  if (spec.name == "publish") return is_notification_channel(command.args(1));
  return spec.name == kNotifyCommand ||
         (spec.write != nullptr && !spec.has_keys() && !spec.has_no_data && !spec.runs_script());
}

}  // namespace

Permit Permit::of_revoked_login(BytesView user) {
  Permit permit(nullptr, &AccessRule::default_instance());
  permit.revoked_user_ = user.substr(0, kMaxObjectBytes);
  return permit;
}

template <class Allows>
bool Permit::both(Allows allows) const {
  return (user_ == nullptr || allows(*user_)) && (client_ == nullptr || allows(*client_));
}

template <class Allows>
std::optional<Refusal> Permit::demand(Refusal::Reason reason, BytesView object,
                                      Allows allows) const {
  if (revoked_user_) return check_login();
  if (user_ != nullptr && !allows(*user_)) return refusal_of(reason, object, false);
  if (client_ != nullptr && !allows(*client_)) return refusal_of(reason, object, true);
  return std::nullopt;
}

std::optional<Refusal> Permit::check_login() const {
  if (!revoked_user_) return std::nullopt;
  return refusal_of(Refusal::LOGIN, *revoked_user_, false);
}

std::optional<Refusal> Permit::check(const CommandSpec& spec, const Command& command) const {
  if (is_unlimited()) return std::nullopt;
  const std::string_view name = spec.stands_for.empty() ? spec.name : spec.stands_for;
  auto refusal = spec.subcommands.empty()
                     ? check_command(name, spec.categories)
                     : check_command(name_with_subcommand(spec, command), spec.categories);
  for_each_key(spec, command, [&](const Bytes& key) {
    if (!refusal) refusal = check_key(key, use_of(spec, command, key));
  });
  if (!refusal && spec.name == "publish") refusal = check_channel(command.args(1));
  if (!refusal && affects_all_keys(spec, command)) refusal = check_prefix("", {.write = true});
  if (!refusal && demands_complete_searches_ && (spec.name == "scan" || spec.name == "keys")) {
    refusal = check_prefix(searched_prefix(spec, command), {.read = true});
    if (refusal) refusal->set_is_filtered_search(true);
  }
  return refusal;
}

std::optional<Refusal> Permit::check(const Topic& topic) const {
  if (topic.kind() == Topic::KEY) {
    const bool may_wait = std::ranges::any_of(commands(), [this](const CommandSpec& spec) {
      return spec.blocks && !check_command(spec.name, spec.categories);
    });
    return may_wait ? check_key(topic.name(), {.read = true})
                    : check_command("blpop", categories_of("blpop"));
  }
  if (topic.kind() == Topic::PREFIX) {
    if (auto refusal = check_command("get", categories_of("get"))) return refusal;
    return check_prefix(topic.name(), {.read = true});
  }
  const bool is_pattern = topic.kind() == Topic::PATTERN;
  if (auto refusal = check_command(is_pattern ? "psubscribe" : "subscribe", "pubsub slow")) {
    return refusal;
  }
  if (!is_pattern) return check_channel(topic.name());
  return demand(Refusal::CHANNEL, topic.name(),
                [&](const AccessRule& rule) { return allows_pattern(rule, topic.name()); });
}

std::optional<Refusal> Permit::check_command(std::string_view name,
                                             std::string_view categories) const {
  return demand(Refusal::COMMAND, name,
                [&](const AccessRule& rule) { return allows_command(rule, name, categories); });
}

std::optional<Refusal> Permit::check_key(BytesView key, KeyUse use) const {
  return demand(Refusal::KEY, key,
                [&](const AccessRule& rule) { return allows_key(rule, key, use); });
}

std::optional<Refusal> Permit::check_prefix(BytesView prefix, KeyUse use) const {
  return demand(Refusal::KEY, Bytes(prefix) + "*",
                [&](const AccessRule& rule) { return allows_prefix(rule, prefix, use); });
}

std::optional<Refusal> Permit::check_channel(BytesView channel) const {
  return demand(Refusal::CHANNEL, channel,
                [&](const AccessRule& rule) { return allows_channel(rule, channel); });
}

bool Permit::may_read(BytesView key) const {
  return both([key](const AccessRule& rule) { return allows_key(rule, key, {.read = true}); });
}

bool Permit::may_use_channel(BytesView channel) const {
  return both([channel](const AccessRule& rule) { return allows_channel(rule, channel); });
}

bool Permit::may_read_everything() const {
  const auto may_run = [this](BytesView name) { return !check_command(name, categories_of(name)); };
  return std::ranges::all_of(kReadsOfEachType, may_run) && !check_prefix("", {.read = true});
}

bool Permit::may_write_everything() const {
  const auto may_run = [this](BytesView name) { return !check_command(name, categories_of(name)); };
  return std::ranges::all_of(kWritesOfEachType, may_run) && !check_prefix("", {.write = true});
}

std::uint64_t Permit::price_of_key(BytesView key) const {
  std::uint64_t price = 0;
  for (const AccessRule* rule : {client_, user_}) {
    if (rule == nullptr) continue;
    for (const KeyPattern& pattern : rule->keys()) price += price_of_match(pattern.glob(), key);
  }
  return price;
}

std::uint64_t Permit::price_of_channel(BytesView channel) const {
  std::uint64_t price = 0;
  for (const AccessRule* rule : {client_, user_}) {
    if (rule == nullptr) continue;
    for (const Bytes& glob : rule->channels()) price += price_of_match(glob, channel);
  }
  return price;
}

std::string error_of(const Refusal& refusal) {
  if (refusal.reason() == Refusal::LOGIN) {
    return refusal.object() == kDefaultUser
               ? "NOAUTH Authentication required."
               : "NOPERM this user or its password has been revoked: authenticate again";
  }
  const std::string start = std::string("NOPERM this ") +
                            (refusal.by_client() ? "client's key" : "user") +
                            " has no permissions to ";
  if (refusal.reason() == Refusal::COMMAND) {
    return start + "run the '" + refusal.object() + "' command";
  }
  if (refusal.is_filtered_search()) {
    return start +
           "read all matching keys, and this release would not notice that some are missing: "
           "upgrade "
           "the gateway or program to Steward 0.4 or later";
  }
  return start + "access one of the " + (refusal.reason() == Refusal::KEY ? "keys" : "channels") +
         " used as arguments";
}

}  // namespace steward::kv
