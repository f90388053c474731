#include "sim/checks/subscriber_check.h"

#include <algorithm>
#include <utility>

namespace steward::sim {

std::optional<kv::Registration> registration_in(const Bytes& payload) {
  kv::Request request;
  kv::MessagesRequest asked;
  const bool is_parsed =
      request.ParseFromString(payload) && asked.ParseFromString(request.messages());
  return is_parsed && asked.has_registration() ? std::optional(asked.registration()) : std::nullopt;
}

std::optional<NaiveStore::Moment> moment_of_registration(const NaiveStore& order,
                                                         const kv::Registration& sent,
                                                         const Result<Bytes>& result) {
  kv::Response response;
  kv::MessagesResponse answer;
  if (!result || !response.ParseFromString(*result) ||
      !answer.ParseFromString(response.messages()) || answer.registered().serial() == 0) {
    return std::nullopt;
  }
  return order.registered_at(answer.registered().serial(), sent.follower().revision());
}

void SubscriberCheck::subscribed(NaiveStore::Moment moment) {
  if (std::exchange(is_subscribed_, true)) complain("is confirmed twice");
  version_ = moment.version;
  if (places_.empty()) places_.insert(moment.events);
}

// Servers decide who may see a notification when it is read, which is at any later time.
SubscriberCheck::Due SubscriberCheck::due(const NaiveStore::Event& event) const {
  const bool watches = topic_.kind() == kv::Topic::PREFIX;
  if (watches == (event.kind == kv::Message::PUBLISHED) ||
      !fits_pattern(topic_.name() + (watches ? "*" : ""), event.name)) {
    return Due::kNo;
  }
  if (event.key.empty()) return Due::kYes;
  const auto shows = [&](const NaiveRules& rules) { return rules.lets_read(asker_, event.key); };
  if (!order_.ever(shows, event.version)) return Due::kNo;
  return order_.ever(std::not_fn(shows), event.version) ? Due::kPerhaps : Due::kYes;
}

std::size_t SubscriberCheck::next_due(std::size_t from) const {
  while (from < order_.events().size() && due(order_.events()[from]) != Due::kYes) ++from;
  return from;
}

void SubscriberCheck::saw(const kv::Message& message) {
  if (!is_subscribed_) return complain("gets a message before its confirmation");
  // The keys of other workloads expire too.
  if (message.name().starts_with("__keyevent") && !message.value().starts_with('@')) return;
  const auto& events = order_.events();
  std::set<std::size_t> next;
  for (const std::size_t place : places_) {
    const std::size_t end = std::min(next_due(place) + 1, events.size());
    for (std::size_t i = place; i < end; ++i) {
      const bool is_same = events[i].kind == message.kind() && events[i].name == message.name() &&
                           events[i].value == message.value();
      if (is_same && due(events[i]) != Due::kNo) next.insert(i + 1);
    }
  }
  const std::string what = "gets '" + message.name() + " " + message.value() + "'";
  if (next.empty()) return complain(what + ", which is not its next message in the order");
  places_ = std::move(next);
  if (was_forbidden(version_, events[*places_.begin() - 1].version)) {
    complain(what + " from after its revocation");
  }
}

void SubscriberCheck::has_read_whole_log() const {
  if (!is_subscribed_ || is_draining()) return;
  if (was_forbidden(version_, order_.version())) return complain("outlives its permission");
  has_read_before(order_.events().size());
}

void SubscriberCheck::has_read_before(std::size_t end) const {
  const std::size_t missed = next_due(*places_.rbegin());
  if (missed >= end) return;
  const NaiveStore::Event& event = order_.events()[missed];
  complain("has missed '" + event.name + " " + event.value + "'");
}

bool SubscriberCheck::was_forbidden(std::size_t first_version, std::size_t last_version) const {
  const auto forbids = [this](const NaiveRules& rules) { return !rules.allows(asker_, topic_); };
  return order_.ever(forbids, first_version, last_version);
}

void SubscriberCheck::complain(const std::string& what) const {
  order_.violation("messages: a subscriber of " + asker_.client + " to " + topic_.name() + " " +
                   what);
}

}  // namespace steward::sim
