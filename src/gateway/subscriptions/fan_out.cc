#include "gateway/subscriptions/fan_out.h"

#include <algorithm>

#include "common/log.h"
#include "gateway/subscriptions/subscriber.h"
#include "service/messages/topic_limits.h"

namespace steward::gateway {
namespace {

constexpr Duration kCutOffAfter = 3 * kv::kRenewalPeriod;

Bytes encode_message(const kv::Message& message, const std::optional<Bytes>& pattern) {
  constexpr std::size_t kFramingBytes = 56;
  Bytes text;
  text.reserve(kFramingBytes + (pattern ? pattern->size() : 0) + message.name().size() +
               message.value().size());
  write_array_header(pattern ? 4 : 3, text);
  write_bulk(pattern ? "pmessage" : "message", text);
  if (pattern) write_bulk(*pattern, text);
  write_bulk(message.name(), text);
  write_bulk(message.value(), text);
  return text;
}

}  // namespace

FanOut::FanOut(connect::Backend& backend, Sequence& seen, Shared& shared)
    : shared_(shared),
      follower_(std::make_shared<LogFollower>(
          shared.host, backend, seen,
          [this](const std::vector<LogFollower::Notice>& notices) { on_answer(notices); })),
      waiters_({[this](const kv::Topic& topic) { return follower_->subscribe(topic); },
                [this](Handle handle) { follower_->unsubscribe(handle); }}) {}

FanOut::Handle FanOut::subscribe(const kv::Topic& topic, Subscriber& subscriber) {
  const Handle handle = follower_->subscribe(topic);
  const bool is_pattern = topic.kind() == kv::Topic::PATTERN;
  members_[handle] = {&subscriber, is_pattern ? std::optional(topic.name()) : std::nullopt};
  barrier().note_change();
  return handle;
}

bool FanOut::unsubscribe(Handle handle) {
  const bool is_draining = follower_->drain(handle);
  if (is_draining) barrier().note_change();
  return is_draining;
}

void FanOut::forget(Handle handle) {
  if (members_.erase(handle) > 0) follower_->unsubscribe(handle);
}

Duration FanOut::unconfirmed_for() const {
  const auto is_subscribed = [](const auto& entry) { return entry.second->is_subscribed(); };
  if (std::ranges::none_of(shared_.subscribers.all, is_subscribed)) return 0s;
  return std::chrono::duration_cast<Duration>(shared_.host.now() - confirmation_arrived_at_);
}

void FanOut::check_confirmation() {
  const Duration age = unconfirmed_for();
  const std::string problem = fmt::format(
      "the cluster has not confirmed the subscriptions for {} s, so this site may be cut off",
      age / 1s);
  const bool was_cut_off = std::exchange(is_cut_off_, age >= kCutOffAfter);
  if (is_cut_off_ && !was_cut_off) log::warning("{}; see `steward status`", problem);
  if (was_cut_off && !is_cut_off_ && age > 0s)
    log::info("the cluster confirms the subscriptions again");
  Subscribers& subscribers = shared_.subscribers;
  if (subscribers.timeout == 0s || age < subscribers.timeout) return;
  for (const auto& [id, one] : subscribers.all) {
    if (one->is_subscribed()) one->disconnect(subscribers.timed_out, problem);
  }
}

void FanOut::on_answer(const std::vector<LogFollower::Notice>& notices) {
  if (std::exchange(confirmed_at_, follower_->confirmed_at()) != follower_->confirmed_at()) {
    confirmation_arrived_at_ = shared_.host.now();
  }
  for (const auto& notice : notices) on_notice(notice);
}

void FanOut::on_notice(const LogFollower::Notice& notice) {
  using Kind = LogFollower::Notice::Kind;
  waiters_.on_notice(notice);
  if (notice.kind == Kind::kMessage) return deliver(notice);
  for (const Handle handle : notice.handles) {
    const auto found = members_.find(handle);
    if (found == members_.end()) continue;
    if (notice.kind == Kind::kEnded) {
      found->second.subscriber->on_ended(handle, notice.error);
    } else {
      found->second.subscriber->on_confirmed(handle);
    }
  }
}

// The handles of one topic are adjacent.
void FanOut::deliver(const LogFollower::Notice& notice) {
  Subscribers& all = shared_.subscribers;
  std::shared_ptr<const Push> push;
  std::optional<Bytes> pattern;
  for (const Handle handle : notice.handles) {
    const auto found = members_.find(handle);
    if (found == members_.end()) continue;
    if (!push || pattern != found->second.pattern) {
      pattern = found->second.pattern;
      push = std::make_shared<const Push>(encode_message(notice.message, pattern), all.queued_bytes,
                                          notice.message.source());
    }
    ++all.messages;
    found->second.subscriber->on_message(handle, push);
    if (all.queued_bytes > all.max_queued_bytes) drop_slowest();
  }
}

// Slow subscribers share their messages, so dropping only one of them might free nothing.
void FanOut::drop_slowest() {
  std::size_t most = 0;
  for (const auto& [id, one] : shared_.subscribers.all) most = std::max(most, one->queued_bytes());
  for (const auto& [id, one] : shared_.subscribers.all) {
    if (one->queued_bytes() > most / 2) one->drop_as_slow();
  }
}

}  // namespace steward::gateway
