#include "replica/heavy_keys.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/probe.h"

namespace steward::replica {
namespace {

// A key is heavy if its updates in one batch weigh more than this.
constexpr std::size_t kLightWeight = 10 << 10;
constexpr std::size_t kWeightOfUpdate = 1 << 10;  // in addition to its bytes
constexpr Duration kLongestTiming = 10s;          // Some updates are never executed.

}  // namespace

HeavyKeys::HeavyKeys(const ClusterConfig& config)
    : longest_pause_(std::min(config.timeouts.client_retry, config.timeouts.view_change)),
      throttle_(longest_pause_) {}

void HeavyKeys::before_step(const Input& input, Duration now) {
  if (const auto* client = std::get_if<FromClient>(&input)) {
    if (const auto* update = std::get_if<CheckedUpdate>(&*client->message)) asked(*update, now);
  } else if (const auto* server = std::get_if<FromServer>(&input)) {
    const auto* forwarded = std::get_if<ForwardedUpdates>(&*server->message);
    if (forwarded == nullptr || forwarded->overdue) return;
    for (const CheckedUpdate& update : forwarded->updates) asked(update, now);
  }
}

void HeavyKeys::asked(const CheckedUpdate& update, Duration now) {
  Key& key = keys_[update.client];
  if (key.timed && now - key.asked < kLongestTiming) return;
  key.timed = {update.client, update.session, update.timestamp};
  key.asked = now;
}

void HeavyKeys::after_step(const Output& output, Duration now) {
  for (const Executed& batch : output.executed) {
    std::vector<site::UpdateKey> updates;
    std::map<Bytes, std::size_t> weights;
    for (const Bytes& item : batch.batch->items) {
      auto update = site::update_key(item);
      if (!update) continue;
      weights[update->client] += item.size() + kWeightOfUpdate;
      updates.push_back(std::move(*update));
    }
    for (const auto& [client, weight] : weights) {
      if (weight > kLightWeight) keys_[client].heavy_at = now;
      if (throttled_.contains(client)) throttle_.heavy_ended(now);
    }
    for (const site::UpdateKey& update : updates) executed(update, now);
  }
}

void HeavyKeys::executed(const site::UpdateKey& update, Duration now) {
  Key& key = keys_[update.client];
  if (!key.timed || key.timed->session != update.session) return;
  // If a later one is executed, the timed update was a repeat.
  if (std::exchange(key.timed, std::nullopt) != update) return;
  if (key.asked - key.heavy_at <= longest_pause_ || !key.baseline.is_slow(key.asked, now)) return;
  for (const auto& [client, other] : keys_) {
    if (other.heavy_at < key.asked) continue;
    throttled_.insert(client);
    throttle_.slowed(key.asked, now);
  }
}

std::optional<Resting> HeavyKeys::take_change(Duration now) {
  if (now >= throttle_.until()) throttled_.clear();
  if (throttled_ == told_) return std::nullopt;
  if (told_.empty()) {
    probe<"heavy key is throttled">();
    ++pauses_;
  }
  told_ = throttled_;
  return Resting{told_};
}

}  // namespace steward::replica
