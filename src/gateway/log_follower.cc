#include "gateway/log_follower.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "crypto/secret.h"
#include "service/messages/topic_limits.h"

namespace steward::gateway {

LogFollower::LogFollower(boost::asio::io_context& context, connect::Backend& backend,
                         Sequence& seen, Listener listener, std::optional<std::uint64_t> resumes_at)
    : context_(context),
      backend_(backend),
      seen_(seen),
      listener_(std::move(listener)),
      follower_(read_u64(crypto::SecretBytes::random(8).view(), 0), resumes_at),
      renewal_(context) {}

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
  boost::asio::post(context_, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->will_advance_ = false;
    self->advance();
  });
}

void LogFollower::advance() {
  const std::uint64_t begun = follower_.last_begun();
  if (follower_.last_confirmed() == begun) confirmed_at_ = begun_at_;
  std::vector<kv::Follower::Request> requests = follower_.take_requests();
  if (follower_.last_begun() != begun) begun_at_ = std::chrono::steady_clock::now();
  for (auto& request : requests) send_after_pause(std::move(request));
  schedule_renewal();
  std::vector<Notice> notices = follower_.take_notices();
  if (!notices.empty()) seen_ = std::max(seen_, follower_.sequence());
  listener_(std::move(notices));
  schedule_turn();  // behind the writes that the listener has queued
}

void LogFollower::schedule_turn() {
  if (!follower_.has_backlog() || std::exchange(awaits_turn_, true)) return;
  turns_->add([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->awaits_turn_ = false;
    if (self->follower_.has_backlog()) self->follower_.next_turn();
    self->advance();
  });
}

void LogFollower::send_after_pause(kv::Follower::Request request) {
  if (request.pause == 0ms) return send(std::move(request));
  const auto timer = std::make_shared<boost::asio::steady_timer>(context_, request.pause);
  timer->async_wait([weak = weak_from_this(), timer,
                     request = std::move(request)](const boost::system::error_code&) mutable {
    if (const auto self = weak.lock()) self->send(std::move(request));
  });
}

void LogFollower::send(kv::Follower::Request request) {
  using Kind = kv::Follower::Request::Kind;
  auto done = [weak = weak_from_this(), kind = request.kind](Result<connect::Answer> answer) {
    const auto self = weak.lock();
    if (!self) return;
    if (answer) {
      self->follower_.on_result(kind, std::move(answer->result), answer->sequence);
    } else {
      self->follower_.on_result(kind, answer.error(), 0);
    }
    self->advance();
  };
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

void LogFollower::schedule_renewal() {
  if (follower_.is_idle() || std::exchange(will_renew_, true)) return;
  renewal_.expires_after(kv::kRenewalPeriod);
  renewal_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
    const auto self = weak.lock();
    if (error || !self) return;
    self->will_renew_ = false;
    self->follower_.renew();
    self->advance();
  });
}

}  // namespace steward::gateway
