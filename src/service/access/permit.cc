#include "service/access/permit.h"

#include <algorithm>
#include <array>
#include <initializer_list>

#include "service/request/glob.h"
#include "service/request/history_stream.h"
#include "service/request/words.h"

namespace steward::kv {
namespace {

constexpr std::size_t kMaxObjectBytes = 128;

// A request that is no command needs the permission of commands that can do the same. The answers
// are replicated, so these lists grow only with a feature.
struct Precedent {
  std::string_view name;
  Categories categories;
  std::optional<Feature> since = {};

  bool counts_under(Rules rules) const { return !since || rules.has(*since); }
};

namespace precedent {

using enum Category;
constexpr Categories kSubscribing{kPubSub, kSlow};
constexpr Categories kListWait{kWrite, kList, kSlow, kBlocking};
constexpr Categories kStreamWait{kRead, kStream, kSlow, kBlocking};
constexpr Precedent kListing{"scan", {kKeyspace, kRead, kSlow}};
constexpr Precedent kDeletion{"del", {kKeyspace, kWrite, kSlow}};
constexpr auto kWaits = std::to_array<Precedent>({
    {"blpop", kListWait},
    {"brpop", kListWait},
    {"blmove", kListWait},
    {"blmpop", kListWait},
    {"brpoplpush", kListWait},
    {"bzmpop", {kWrite, kSortedSet, kSlow, kBlocking}},
    {"bzpopmax", {kWrite, kSortedSet, kFast, kBlocking}},
    {"bzpopmin", {kWrite, kSortedSet, kFast, kBlocking}},
    {"xread", kStreamWait, Feature::kStreams},
    {"xreadgroup", {kWrite, kStream, kSlow, kBlocking}, Feature::kStreams},
});
constexpr auto kReadsOfEachType = std::to_array<Precedent>({
    {"get", {kRead, kString, kFast}},
    {"hscan", {kRead, kHash, kSlow}},
    {"sscan", {kRead, kSet, kSlow}},
    {"lrange", {kRead, kList, kSlow}},
    {"zscan", {kRead, kSortedSet, kSlow}},
    {"xrange", {kRead, kStream, kSlow}, Feature::kStreams},
});
constexpr auto kWritesOfEachType = std::to_array<Precedent>({
    {"set", {kWrite, kString, kSlow}},
    {"hset", {kWrite, kHash, kFast}},
    {"sadd", {kWrite, kSet, kFast}},
    {"rpush", {kWrite, kList, kFast}},
    {"zadd", {kWrite, kSortedSet, kFast}},
    {"xadd", {kWrite, kStream, kFast}, Feature::kStreams},
});

}  // namespace precedent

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

std::string name_with_subcommand(const CommandSpec& spec, const Command& command) {
  constexpr std::size_t kLongestSubcommand = 16;
  const std::string word = lower_case(BytesView(command.args(1)).substr(0, kLongestSubcommand));
  return std::string(spec.name) + (has_word(spec.subcommands, word) ? "|" + word : "");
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

std::optional<Refusal> Permit::check(const CheckedCommand& checked) const {
  if (is_unlimited()) return std::nullopt;
  const CommandSpec& spec = checked.spec();
  const Command& command = checked.command();
  const std::string_view name = spec.stands_for.empty() ? spec.name : spec.stands_for;
  auto refusal = spec.subcommands.empty()
                     ? check_command(name, spec.categories)
                     : check_command(name_with_subcommand(spec, command), spec.categories);
  checked.for_each_key([&](const Bytes& key, const Use& use) {
    if (refusal) return;
    // No pattern that happens to match the name of a history grants it.
    const auto prefix =
        spec.type == KeyType::kStream ? prefix_of_history_stream(key) : std::nullopt;
    refusal = prefix ? check_prefix(*prefix, {.read = true}) : check_key(key, use.needs);
  });
  const Form& form = checked.form();
  if (!refusal) refusal = check_past(form.past);
  if (!refusal && form.past == Past::kNames) {
    refusal = check_prefix(form.searched_prefix, {.read = true});
  }
  if (!refusal && spec.is_on(Target::kChannel)) refusal = check_channel(command.args(1));
  if (!refusal && form.affects_all_keys) refusal = check_prefix("", {.write = true});
  if (!refusal && demands_complete_searches_ && spec.searches_keys()) {
    refusal = check_prefix(form.searched_prefix, {.read = true});
    if (refusal) refusal->set_is_filtered_search(true);
  }
  return refusal;
}

// A rule that is older than the history cannot name its commands. It must not gain by them what it
// forbids through others.
std::optional<Refusal> Permit::check_past(Past past) const {
  const auto demand_all = [this](std::initializer_list<Precedent> all) {
    std::optional<Refusal> refusal;
    for (const Precedent& one : all) {
      if (!refusal) refusal = check_command(one.name, one.categories);
    }
    return refusal;
  };
  const Precedent& get = precedent::kReadsOfEachType.front();
  switch (past) {
    case Past::kNothing:
      break;
    case Past::kRevision:
      return demand_all({get});
    case Past::kRevisionToDelete:
      return demand_all({get, precedent::kDeletion});
    case Past::kNames:
      return demand_all({precedent::kListing});
    case Past::kStream:
      if (auto refusal = demand_all({precedent::kListing})) return refusal;
      [[fallthrough]];
    case Past::kEntries:
      return check_reads_of_each_type(Rules::first_with(Feature::kKeyHistory));
  }
  return std::nullopt;
}

std::optional<Refusal> Permit::check_reads_of_each_type(Rules rules) const {
  for (const Precedent& one : precedent::kReadsOfEachType) {
    if (!one.counts_under(rules)) continue;
    if (auto refusal = check_command(one.name, one.categories)) return refusal;
  }
  return std::nullopt;
}

std::optional<Refusal> Permit::check_wait_for_history(BytesView prefix) const {
  if (auto refusal = check_command("xread", precedent::kStreamWait)) return refusal;
  if (auto refusal = check_past(Past::kStream)) return refusal;
  return check_prefix(prefix, {.read = true});
}

std::optional<Refusal> Permit::check_wait(BytesView key, Rules rules) const {
  for (const Precedent& one : precedent::kWaits) {
    if (one.counts_under(rules) && !check_command(one.name, one.categories)) {
      return check_key(key, {.read = true});
    }
  }
  return check_command(precedent::kWaits.front().name, precedent::kWaits.front().categories);
}

std::optional<Refusal> Permit::check_watch(BytesView prefix) const {
  const Precedent& get = precedent::kReadsOfEachType.front();
  if (auto refusal = check_command(get.name, get.categories)) return refusal;
  return check_prefix(prefix, {.read = true});
}

std::optional<Refusal> Permit::check_subscribe(BytesView channel) const {
  if (auto refusal = check_command("subscribe", precedent::kSubscribing)) return refusal;
  return check_channel(channel);
}

std::optional<Refusal> Permit::check_psubscribe(BytesView pattern) const {
  if (auto refusal = check_command("psubscribe", precedent::kSubscribing)) return refusal;
  return demand(Refusal::CHANNEL, pattern,
                [&](const AccessRule& rule) { return allows_pattern(rule, pattern); });
}

std::optional<Refusal> Permit::check_command(std::string_view name, Categories categories) const {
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

bool Permit::may_read_everything(Rules rules) const {
  return !check_reads_of_each_type(rules) && may_read_prefix("");
}

bool Permit::may_write_everything(Rules rules) const {
  const auto may_run = [&](const Precedent& one) {
    return !one.counts_under(rules) || !check_command(one.name, one.categories);
  };
  return std::ranges::all_of(precedent::kWritesOfEachType, may_run) &&
         !check_prefix("", {.write = true});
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
