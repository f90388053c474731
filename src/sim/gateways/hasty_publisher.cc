#include "sim/gateways/hasty_publisher.h"

#include <utility>

#include "common/probe.h"
#include "sim/checks/collection_check.h"
#include "sim/gateways/redis_user.h"

namespace steward::sim {

HastyPublisher::HastyPublisher(GatewayProcess& process, SiteId id, Random random, MessageSite site)
    : process_(process), id_(id), random_(random), site_(std::move(site)) {
  site_.env.events.after(RedisUser::kBeat, [this] { beat(); });
}

void HastyPublisher::beat() {
  site_.env.events.after(RedisUser::kBeat, [this] { beat(); });
  const bool may_work = site_.is_active() && process_.is_listening();
  if (!listener_) {
    if (may_work && random_.below(10 * site_.env.config.sites.size()) == 0) join();
  } else if (!may_work || listener_->has_failed() || publisher_->has_failed()) {
    end_round();
  } else if (!listener_->replies().empty() && !publisher_->replies().empty()) {
    is_leaving_ ? judge() : leave();
  }
}

// Most rules allow this channel, and no other subscriber's pattern matches it.
void HastyPublisher::join() {
  channel_ = "b" + std::to_string(id_) + "." + std::to_string(++rounds_);
  listener_ = std::make_unique<ScriptedConnection>(process_, "listener:" + channel_);
  publisher_ = std::make_unique<ScriptedConnection>(process_, "publisher:" + channel_);
  listener_->send("SUBSCRIBE " + channel_);
  publisher_->send("PUBLISH " + channel_ + " inside", 1);
}

// A gateway reads no command while it waits to write a message, so the second message is published
// only once the first has arrived. A lapsed subscriber gets that although PUBLISH has counted
// nobody.
void HastyPublisher::leave() {
  const bool has_message = listener_->replies().size() > 1;
  if (!has_message && publisher_->replies().front().integer() > 0) return;
  if (!listener_->is_drained() || !process_.has_passed_on(0)) return;
  is_leaving_ = true;
  listener_->send("UNSUBSCRIBE " + channel_);
  if (has_message) publisher_->send("PUBLISH " + channel_ + " outside", 1);
}

void HastyPublisher::judge() {
  const auto& replies = listener_->replies();
  if (flatten(replies.back()).front() != "unsubscribe") return;
  probe<"user publishes without awaiting its subscription">();
  if (replies.size() != 3) {
    const std::string verb = replies.size() < 3 ? "SUBSCRIBE " : "UNSUBSCRIBE ";
    site_.order.violation("messages: a PUBLISH has overtaken " + verb + channel_);
  }
  end_round();
}

void HastyPublisher::end_round() {
  std::exchange(listener_, nullptr)->close();
  std::exchange(publisher_, nullptr)->close();
  is_leaving_ = false;
}

}  // namespace steward::sim
