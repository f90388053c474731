#include "sim/gateways/redis_subscriber.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/probe.h"
#include "gateway/session.h"
#include "sim/checks/collection_check.h"

namespace steward::sim {
namespace {

constexpr std::size_t kMostTopicsOfUser = 4;
constexpr std::array kChannelsAndPatterns = {"a0",
                                             "a1",
                                             "b0",
                                             "a*",
                                             "b?",
                                             "?0",
                                             "?1",
                                             "__keyspace@0__:@a0",
                                             "__keyspace@0__:@*",
                                             "__keyevent@0__:expired"};

}  // namespace

RedisSubscriber::RedisSubscriber(GatewayProcess& gateway, const std::string& label, Random draws,
                                 MessageSite site, std::function<bool()> is_quiet)
    : RedisUser(gateway, label, draws), site_(std::move(site)), is_quiet_(std::move(is_quiet)) {
  gateway.backend().observe([this](const Bytes& payload) { return observe(payload); });
}

void RedisSubscriber::on_connected() {
  subscriptions_.clear();
  copied_version_ = process().rules_version();
  safe_position_ = std::min(safe_position_, process().log_position());
  const kv::Login wanted = draw_login(random());
  login_ = wanted.key_only() ? std::optional(kv::Login()) : std::nullopt;
  if (!login_) send({{"AUTH", wanted.user(), wanted.credential()}});
}

void RedisSubscriber::on_beat() {
  const bool has_read_all = unanswered().empty() && socket().is_drained() &&
                            process().has_passed_on(site_.order.log_end());
  for (const auto& [topic, one] : subscriptions_) {
    if (has_read_all) one.check.has_read_whole_log();
  }
  if (is_active()) {
    if (login_ && (subscriptions_.empty() || random().below(4) == 0)) act();
  } else if (subscriptions_.empty() || (has_read_all && is_quiet_())) {
    disconnect();
  }
}

// It does not wait for the replies to its earlier commands.
void RedisSubscriber::act() {
  if (random().below(32) == 0) return socket().stop_reading_for(random().between(0s, 3s));
  kv::Topic topic;
  topic.set_name(kChannelsAndPatterns.at(random().below(kChannelsAndPatterns.size())));
  *topic.mutable_login() = login_.value();
  if (topic.name().find_first_of("?*") != Bytes::npos) topic.set_kind(kv::Topic::PATTERN);
  const Bytes prefix = topic.kind() == kv::Topic::PATTERN ? "P" : "";
  if (const auto found = subscriptions_.find(topic.name()); found != subscriptions_.end()) {
    SubscriberCheck& check = found->second.check;
    if (!check.is_subscribed() || check.is_draining()) return;
    check.begins_to_drain();
    found->second.has_change_failed = false;
    send({{prefix + "UNSUBSCRIBE", topic.name()}});
  } else if (subscriptions_.size() < kMostTopicsOfUser) {
    subscriptions_.emplace(topic.name(), Subscription{{site_.order, site_.name, topic}});
    send({{prefix + "SUBSCRIBE", topic.name()}});
  }
}

// No reply says where in the order a subscription begins, so the check listens to the
// registrations.
SiteClients::Done RedisSubscriber::observe(const Bytes& payload) {
  const auto registration = registration_in(payload);
  if (!registration) return nullptr;
  for (const kv::Subscription& change : registration->changes()) {
    wanted_since_.try_emplace(change.topic().SerializeAsString(), site_.order.version());
  }
  return [this, sent = *registration, position = process().log_position()](const auto& result) {
    for (auto& [topic, one] : subscriptions_) one.has_change_failed |= !result;
    const auto moment = moment_of_registration(site_.order, sent, result);
    if (!moment) return;
    on_registered(sent, *moment);
    // A subscriber that the gateway has dropped may take a while to notice that.
    const bool is_served = session() != nullptr && session()->subscriptions() > 0;
    if (is_served || !is_connected()) safe_position_ = position;
  };
}

// Another user of the gateway may have joined the same topic, so several registrations can fit.
void RedisSubscriber::on_registered(const kv::Registration& registration,
                                    NaiveStore::Moment moment) {
  for (const kv::Subscription& change : registration.changes()) {
    if (!change.has_topic() || change.subscribers() == 0) continue;  // It adds nobody.
    const auto found = subscriptions_.find(change.topic().name());
    if (found == subscriptions_.end() || found->second.is_confirmation_written) continue;
    found->second.check.may_begin_at(moment);
    found->second.registered = moment;
  }
}

void RedisSubscriber::on_written(const kv::Value& reply, bool is_present) {
  const FlatReply words = flatten(reply);
  if (!is_present || words.size() != 3) return;
  if (words[0] != "subscribe" && words[0] != "psubscribe") return;
  const auto found = subscriptions_.find(words[1]);
  if (found != subscriptions_.end()) found->second.is_confirmation_written = true;
}

// The login has a credential only if the user needed a password at that moment.
void RedisSubscriber::on_login(const kv::Value& reply) {
  if (reply.has_error() || session() == nullptr) return disconnect();
  probe<"Redis user logs in">();
  login_ = session()->login;
}

void RedisSubscriber::on_reply(const CommandWords& command, const kv::Value& reply) {
  if (command[0] == "AUTH") return on_login(reply);
  Subscription& one = subscriptions_.at(command[1]);
  if (reply.has_error()) {
    if (!is_justified(reply.error(), one)) complain("is refused wrongly: " + reply.error());
    if (one.check.is_subscribed()) return disconnect();
    subscriptions_.erase(command[1]);
    return;
  }
  if (one.check.is_draining()) {
    one.check.has_drained();
    subscriptions_.erase(command[1]);
  } else if (one.registered) {
    one.check.subscribed(*one.registered);
  } else {
    complain("is confirmed without a registration in the order");
  }
  const auto open = std::ranges::count_if(
      subscriptions_, [](const auto& entry) { return entry.second.check.is_subscribed(); });
  const FlatReply words = flatten(reply);
  if (words.size() != 3 || words[1] != command[1] || words[2] != std::to_string(open)) {
    complain("gets a wrong confirmation of " + command[0] + " " + command[1]);
  }
}

bool RedisSubscriber::takes_as_message(const kv::Value& value) {
  const FlatReply words = flatten(value);
  if (words.size() < 3 || !words[0].ends_with("message")) return false;
  ++messages_seen_;
  kv::Message message;
  message.set_name(words[words.size() - 2]);
  message.set_value(words.back());
  const auto found = subscriptions_.find(words[1]);
  found == subscriptions_.end() ? complain("gets a message of " + words[1] + " after its end")
                                : found->second.check.saw(message);
  return true;
}

bool RedisSubscriber::was_forbidden(const SubscriberCheck& check) const {
  const auto wanted = wanted_since_.find(check.topic().SerializeAsString());
  const std::size_t since =
      wanted == wanted_since_.end() ? copied_version_ : std::min(wanted->second, copied_version_);
  return check.was_forbidden(since, site_.order.version());
}

bool RedisSubscriber::is_justified(BytesView error, const Subscription& one) const {
  if (error.starts_with("CLUSTERDOWN")) return one.has_change_failed;
  if (error.starts_with("NOPERM") || error.starts_with("NOAUTH")) return was_forbidden(one.check);
  return error.starts_with("LOST") && site_.order.may_have_dropped(safe_position_);
}

// A gateway ends a subscription by closing the connection, and does not say why.
bool RedisSubscriber::may_be_disconnected() const {
  const auto revokes_login = [this](const NaiveRules& rules) {
    return login_ && !rules.lets_log_in({site_.name, *login_});
  };
  const auto may_end = [this](const auto& entry) {
    const SubscriberCheck& check = entry.second.check;
    return was_forbidden(check) || (check.is_draining() && entry.second.has_change_failed) ||
           site_.order.may_have_dropped(safe_position_);
  };
  return site_.order.ever(revokes_login, copied_version_) ||
         std::ranges::any_of(subscriptions_, may_end);
}

}  // namespace steward::sim
