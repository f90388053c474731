#include "sim/workloads/follower_host.h"

#include <array>
#include <iterator>
#include <utility>

#include "service/messages/topic_limits.h"
#include "sim/exemptions.h"

namespace steward::sim {
namespace {

constexpr std::size_t kMostSubscribers = 8;
constexpr std::array kWatchedPrefixes = {"@", "@a", "@a0", "@b"};

}  // namespace

FollowerHost::FollowerHost(MessageSite site, Random random, std::function<bool()> is_quiet)
    : site_(std::move(site)),
      random_(random),
      is_quiet_(std::move(is_quiet)),
      follower_(random_.next()) {
  tick();
}

void FollowerHost::tick() {
  site_.env.events.after(random_.between(50ms, 500ms), [this] { tick(); });
  const Duration now = site_.env.events.now();
  if (!site_.is_active() && !exemptions::waits_for_lapses(site_.env.config)) stalled_until_ = now;
  if (now < stalled_until_) return;
  if (now >= next_renewal_) {
    next_renewal_ = now + kv::kRenewalPeriod;
    follower_.renew();
  }
  const bool has_read_all = follower_.position() >= site_.order.log_end();
  for (const auto& [handle, check] : subscribers_) {
    if (has_read_all) check.has_read_whole_log();
  }
  site_.is_active() ? act() : wind_down(has_read_all);
  send_requests();
}

void FollowerHost::act() {
  if (subscribers_.empty()) return join();
  const auto index = static_cast<std::ptrdiff_t>(random_.below(subscribers_.size()));
  const auto handle = std::next(subscribers_.begin(), index)->first;
  const std::uint64_t choice = random_.below(32);
  if (choice == 0) {
    const Duration stall = random_.below(6) == 0 ? kLongestStall : random_.between(500ms, 3s);
    stalled_until_ = site_.env.events.now() + stall;
  } else if (choice == 1) {
    leave(handle);
  } else if (choice < 5) {
    const bool has_begun = follower_.position() >= last_subscribed_at_;
    if (has_begun && subscribers_.at(handle).is_subscribed()) resume(handle);
  } else if (choice < 10 && follower_.shares_watches() && subscribers_.size() < kMostSubscribers) {
    join();
  }
}

void FollowerHost::wind_down(bool has_read_all) {
  if (!subscribers_.empty() && (!has_read_all || !is_quiet_())) return;
  while (!subscribers_.empty()) leave(subscribers_.begin()->first);
  if (exemptions::waits_for_lapses(site_.env.config)) return;
  for (const Bytes& update : std::exchange(farewells_, {})) {
    site_.clients.submit(update, [](const Result<Bytes>& /*result*/) {});
  }
}

void FollowerHost::join() {
  kv::Topic topic;
  *topic.mutable_login() = draw_login(random_);
  if (subscribers_.empty()) {
    if (!follower_.is_idle()) return;
    restart(std::nullopt);
    wanted_since_.clear();
  }
  topic.set_kind(kv::Topic::PREFIX);
  topic.set_name(kWatchedPrefixes.at(random_.below(kWatchedPrefixes.size())));
  wanted_since_.try_emplace(topic.SerializeAsString(), site_.order.version());
  subscribers_.try_emplace(follower_.subscribe(topic), site_.order, site_.name, topic);
}

void FollowerHost::leave(Follower::Handle handle) {
  subscribers_.erase(handle);
  follower_.unsubscribe(handle);
}

void FollowerHost::restart(std::optional<std::uint64_t> position) {
  ++life_;
  follower_ = Follower(random_.next(), position);
  is_resuming_ = position.has_value();
}

// The earlier follower either cancels the watch, or is abandoned as in a crash.
void FollowerHost::resume(Follower::Handle handle) {
  auto watch = subscribers_.extract(handle);
  while (!subscribers_.empty()) leave(subscribers_.begin()->first);
  const bool cancels = follower_.shares_watches() && random_.below(2) == 0;
  cancels ? follower_.suspend(handle) : follower_.unsubscribe(handle);
  for (const Follower::Request& request : follower_.take_requests()) {
    if (request.kind != Follower::Request::Kind::kUpdate) continue;
    cancels ? send(request) : farewells_.push_back(request.payload);
  }
  restart(follower_.position());
  watch.mapped().suspend();
  watch.key() = follower_.subscribe(watch.mapped().topic());
  subscribers_.insert(std::move(watch));
  stalled_until_ = site_.env.events.now() + random_.between(0ms, 1s);
}

void FollowerHost::later(Duration delay, std::uint64_t life, const std::function<void()>& work) {
  site_.env.events.after(delay, [this, life, work] {
    if (life != life_) return;
    site_.env.events.now() < stalled_until_ ? later(200ms, life, work) : work();
  });
}

void FollowerHost::send_requests() {
  for (const Follower::Request& request : follower_.take_requests()) {
    later(request.pause, life_, [this, request] { send(request); });
  }
}

// Some results are late, so that they overtake each other. A short delay for each keeps the
// follower from reading once for each write of a full load.
void FollowerHost::send(const Follower::Request& request) {
  const auto done = [this, request, life = life_](const client::Completion& completion) {
    const Duration delay = random_.between(0ms, random_.below(8) == 0 ? 500ms : 40ms);
    later(delay, life, [this, request, completion] { receive(request, completion); });
  };
  switch (request.kind) {
    case Follower::Request::Kind::kUpdate:
      position_at_registration_ = follower_.position();
      return site_.clients.order(request.payload, done);
    case Follower::Request::Kind::kQuery:
      return site_.clients.read(request.payload, request.min_sequence, done);
    case Follower::Request::Kind::kSignal:
      return site_.clients.await_signal({wire::Signal::kMessages, request.at_least}, done);
  }
}

void FollowerHost::receive(const Follower::Request& request, const client::Completion& completion) {
  const auto sent = registration_in(request.payload);
  const auto registered =
      sent ? moment_of_registration(site_.order, *sent, completion.result) : std::nullopt;
  follower_.on_result(request.kind, completion.result, completion.sequence);
  for (const Follower::Notice& notice : follower_.take_notices()) {
    for (const Follower::Handle handle : notice.handles) {
      hear(notice, handle, registered, !completion.result);
    }
  }
  if (registered) {
    safe_position_ = position_at_registration_;
    is_resuming_ = false;
  }
  send_requests();
}

void FollowerHost::hear(const Follower::Notice& notice, Follower::Handle handle,
                        std::optional<NaiveStore::Moment> registered, bool has_failed) {
  if (notice.kind == Follower::Notice::Kind::kUnsubscribed) return;
  const std::string who = "messages: a subscriber of " + site_.name;
  if (!subscribers_.contains(handle)) return site_.order.violation(who + " is told after its end");
  SubscriberCheck& check = subscribers_.at(handle);
  if (notice.kind == Follower::Notice::Kind::kMessage) {
    ++messages_seen_;
    check.saw(notice.message);
  } else if (notice.kind == Follower::Notice::Kind::kEnded) {
    if (!is_justified(notice.error, check, has_failed)) {
      site_.order.violation(who + " is ended without a reason: " + notice.error);
    }
    subscribers_.erase(handle);
  } else if (registered) {
    check.subscribed(*registered);
    last_subscribed_at_ = notice.position;
  } else {
    site_.order.violation(who + " is confirmed without a registration in the order");
  }
}

// The changes for a revoked watch are no longer logged, so it may be unable to resume.
bool FollowerHost::is_justified(BytesView error, const SubscriberCheck& check,
                                bool has_failed) const {
  if (error.starts_with("CLUSTERDOWN")) return has_failed && !check.is_subscribed();
  const std::size_t since = wanted_since_.at(check.topic().SerializeAsString());
  const bool was_forbidden = check.was_forbidden(since, site_.order.version());
  if (error.starts_with("NOPERM")) return was_forbidden;
  return error.starts_with("LOST") &&
         (site_.order.may_have_dropped(safe_position_) || (is_resuming_ && was_forbidden));
}

}  // namespace steward::sim
