#include "sim/workloads/queue_consumer.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "service/messages/topic_limits.h"
#include "sim/workloads/collection_commands.h"

namespace steward::sim {

QueueConsumer::QueueConsumer(const CollectionSite& site, Random random, std::set<Bytes>& taken,
                             std::function<bool()> is_quiet)
    : site_(site),
      random_(random),
      taken_(taken),
      is_quiet_(std::move(is_quiet)),
      follower_(random_.next()) {
  site_.env.events.after(0ms, [this] { tick(); });
}

void QueueConsumer::tick() {
  site_.env.events.after(random_.between(20ms, 300ms), [this] { tick(); });
  if (site_.env.events.now() >= next_renewal_) {
    next_renewal_ = site_.env.events.now() + kv::kRenewalPeriod;
    follower_.renew();
  }
  if (pop_.empty() && site_.is_active()) {
    pop_ = draw_blocking_pop(random_);
    is_attempt_due_ = true;
  }
  if (is_attempt_due_ && !is_attempting_) attempt();
  if (is_subscribed_ && !is_attempting_ && follower_.position() >= site_.check.log_end()) {
    if (site_.check.exists(pop_[1])) {
      site_.check.violation("a consumer is not woken, although " + pop_[1] + " has elements");
    }
    if (!site_.is_active() && is_quiet_()) finish();
  }
  send_requests();
}

void QueueConsumer::attempt() {
  is_attempt_due_ = false;
  is_attempting_ = true;
  site_.send({pop_}, CollectionSite::Form::kPipeline,
             [this](const std::optional<kv::Value>& reply) { on_reply(reply); });
}

void QueueConsumer::on_reply(const std::optional<kv::Value>& reply) {
  is_attempting_ = false;
  if (!reply || reply->has_error()) return finish();
  if (const FlatReply words = flatten(*reply); !words.empty()) {
    const Bytes& job = words.at(pop_[0] == "BLMOVE" ? 0 : 1);
    if (!taken_.insert(job).second) site_.check.violation(job + " is taken twice");
    return finish();
  }
  if (handle_ != 0) return;
  if (!site_.is_active()) return finish();
  kv::Topic topic;
  topic.set_kind(kv::Topic::KEY);
  topic.set_name(pop_[1]);
  topic.mutable_login()->set_key_only(true);
  handle_ = follower_.subscribe(topic);
  send_requests();
}

void QueueConsumer::finish() {
  follower_.unsubscribe(std::exchange(handle_, 0));
  is_subscribed_ = is_attempt_due_ = false;
  pop_.clear();
}

// The delay keeps the follower from reading once for each write of a full load.
void QueueConsumer::send_requests() {
  for (const kv::Follower::Request& request : follower_.take_requests()) {
    site_.env.events.after(request.pause + random_.between(0ms, 80ms),
                           [this, request] { send(request); });
  }
}

void QueueConsumer::send(const kv::Follower::Request& request) {
  const auto done = [this, kind = request.kind](const client::Completion& completion) {
    follower_.on_result(kind, completion.result, completion.sequence);
    for (const kv::Follower::Notice& notice : follower_.take_notices()) hear(notice);
    send_requests();
  };
  switch (request.kind) {
    case kv::Follower::Request::Kind::kUpdate:
      return site_.clients.order(request.payload, done);
    case kv::Follower::Request::Kind::kQuery:
      return site_.clients.read(request.payload, request.min_sequence, done);
    case kv::Follower::Request::Kind::kSignal:
      return site_.clients.await_signal({wire::Signal::kMessages, request.at_least}, done);
  }
}

// No rule of the simulator forbids these keys.
void QueueConsumer::hear(const kv::Follower::Notice& notice) {
  using Kind = kv::Follower::Notice::Kind;
  if (std::ranges::count(notice.handles, handle_) == 0) return;
  if (notice.kind == Kind::kMessage) probe<"waiting consumer is woken">();
  is_attempt_due_ = true;
  is_subscribed_ = notice.kind != Kind::kEnded;
  if (is_subscribed_) return;
  handle_ = 0;
  if (!notice.error.starts_with("LOST") && !notice.error.starts_with("CLUSTERDOWN")) {
    site_.check.violation("a consumer may not wait: " + notice.error);
  }
}

}  // namespace steward::sim
