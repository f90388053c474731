#include "gateway/subscriptions/log_follower.h"

#include <algorithm>
#include <utility>

#include "service/messages/topic_limits.h"

namespace steward::gateway {

LogFollower::LogFollower(Host& host, connect::Backend& backend, Sequence& seen, Listener listener,
                         std::optional<std::uint64_t> resumes_at)
    : host_(host),
      backend_(backend),
      seen_(seen),
      listener_(std::move(listener)),
      follower_(host.random(), resumes_at) {}

LogFollower::Handle LogFollower::subscribe(const kv::Topic& topic) {
  advance_soon();
  return follower_.subscribe(topic);
}

bool LogFollower::unsubscribe(Handle handle) {
  advance_soon();
  return follower_.unsubscribe(handle);
}

bool LogFollower::drain(Handle handle) {
  advance_soon();
  return follower_.drain(handle);
}

bool LogFollower::suspend(Handle handle) {
  advance_soon();
  return follower_.suspend(handle);
}

void LogFollower::advance_soon() {
  if (std::exchange(will_advance_, true)) return;
  host_.post(while_alive(this, [this] {
    will_advance_ = false;
    advance();
  }));
}

void LogFollower::advance() {
  const std::uint64_t begun = follower_.last_begun();
  if (follower_.last_confirmed() == begun) {
    confirmed_at_ = begun_at_;
    barrier_.on_confirmed();
  }
  std::vector<kv::Follower::Request> requests = follower_.take_requests();
  if (follower_.last_begun() != begun) {
    begun_at_ = host_.now();
    barrier_.on_begun(!follower_.has_unsent_changes());
  } else if (follower_.last_confirmed() == begun || follower_.is_idle()) {
    barrier_.on_idle();
  }
  for (auto& request : requests) send_after_pause(std::move(request));
  schedule_renewal();
  std::vector<Notice> notices = follower_.take_notices();
  if (!notices.empty()) seen_ = std::max(seen_, follower_.sequence());
  listener_(std::move(notices));
  schedule_turn();  // behind the writes that the listener has queued
}

void LogFollower::schedule_turn() {
  if (!follower_.has_backlog() || std::exchange(awaits_turn_, true)) return;
  turns_->add(while_alive(this, [this] {
    awaits_turn_ = false;
    if (follower_.has_backlog()) follower_.next_turn();
    advance();
  }));
}

void LogFollower::send_after_pause(kv::Follower::Request request) {
  if (request.kind == kv::Follower::Request::Kind::kUpdate &&
      std::exchange(last_sent_, follower_.last_begun()) == follower_.last_begun()) {
    barrier_.on_repeated();
  }
  if (request.pause == 0ms) return send(std::move(request));
  const auto place = pauses_.emplace(pauses_.end());
  *place = host_.after(request.pause, [this, place, request] {
    pauses_.erase(place);
    send(request);
  });
}

void LogFollower::send(kv::Follower::Request request) {
  using Kind = kv::Follower::Request::Kind;
  auto done = while_alive(this, [this, kind = request.kind](Result<connect::Answer> answer) {
    auto take = [this, kind, kept = std::move(answer)]() mutable {
      on_answer(kind, std::move(kept));
    };
    kind == Kind::kQuery ? turns_->add(while_alive(this, std::move(take))) : take();
  });
  switch (request.kind) {
    case Kind::kUpdate:
      return backend_.submit(std::move(request.payload), false, std::move(done));
    case Kind::kQuery:
      return backend_.query(std::move(request.payload), false, request.min_sequence,
                            std::move(done));
    case Kind::kSignal:
      return backend_.await_signal({wire::Signal::kMessages, request.at_least}, std::move(done));
  }
}

void LogFollower::on_answer(kv::Follower::Request::Kind kind, Result<connect::Answer> answer) {
  if (answer) {
    follower_.on_result(kind, std::move(answer->result), answer->sequence);
  } else {
    // The failure of an abandoned registration ends no change, and a disabled key is no outage.
    const bool is_current =
        kind == kv::Follower::Request::Kind::kUpdate && last_sent_ == follower_.last_begun();
    if (is_current && answer.error().code != ErrorCode::kPermission) barrier_.on_failed();
    follower_.on_result(kind, answer.error(), 0);
  }
  advance();
}

void LogFollower::schedule_renewal() {
  if (follower_.is_idle() || renewal_) return;
  const auto renew = [this] {
    renewal_.reset();
    follower_.renew();
    advance();
  };
  renewal_ = host_.after(kv::kRenewalPeriod, while_alive(this, renew));
}

}  // namespace steward::gateway
