#include "server/replica/heavy_keys.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "wire/limits.h"

namespace steward::replica {
namespace {

// A key is heavy if its updates in one batch weigh more than this.
constexpr std::size_t kLightWeight = 10 << 10;
constexpr std::size_t kWeightOfUpdate = 1 << 10;  // in addition to its bytes

}  // namespace

HeavyKeys::HeavyKeys(const ClusterConfig& config)
    : longest_pause_(std::min(config.timeouts.client_retry, config.timeouts.view_change)),
      throttle_(longest_pause_) {}

void HeavyKeys::before_step(const Input& input, Duration now) {
  if (const auto* client = std::get_if<FromClient>(&input)) {
    if (const auto* update = std::get_if<verify::CheckedUpdate>(&*client->message))
      asked(*update, now);
  } else if (const auto* server = std::get_if<FromServer>(&input)) {
    const auto* forwarded = std::get_if<verify::ForwardedUpdates>(&*server->message);
    if (forwarded == nullptr || forwarded->overdue) return;
    for (const verify::CheckedUpdate& update : forwarded->updates) asked(update, now);
  }
}

void HeavyKeys::asked(const verify::CheckedUpdate& update, Duration now) {
  auto& sessions = keys_[update.client].sessions;
  // Clients number their sessions upwards, so the lowest is the oldest.
  if (sessions.size() > limits::kMaxSessionsPerClient) sessions.erase(sessions.begin());
  Session& session = sessions[update.session];
  if (!session.asked && update.timestamp > session.timestamp) session = {update.timestamp, now};
}

void HeavyKeys::after_step(const step::Output& output, Duration now) {
  for (const step::Executed& batch : output.executed) {
    std::vector<site::UpdateKey> updates;
    std::map<Bytes, std::size_t> weights;
    for (const Bytes& item : batch.batch->items) {
      auto update = site::update_key(item);
      if (!update) continue;
      weights[update->client] += item.size() + kWeightOfUpdate;
      updates.push_back(std::move(*update));
    }
    for (const auto& [client, weight] : weights) {
      Key& key = keys_[client];
      if (weight > kLightWeight) key.heavy_at = now;
      if (now - key.heavy_at > longest_pause_ / 2) key.light_at = now;
      if (throttled_.contains(client)) throttle_.heavy_ended(now);
    }
    for (const site::UpdateKey& update : updates) executed(update, now);
  }
  if (!output.executed.empty()) find_liable(now);
}

// A leader sees requests that this server does not, but both execute the same batches. It can
// throttle only a key that was heavy while another was light, and only for the longest pause.
void HeavyKeys::find_liable(Duration now) {
  liable_.clear();
  const auto is_light = [&](const Key& key) { return now - key.light_at <= longest_pause_; };
  const auto light_keys = std::ranges::count_if(std::views::values(keys_), is_light);
  for (const auto& [client, key] : keys_) {
    const bool is_another_light = light_keys > (is_light(key) ? 1 : 0);
    if (is_another_light && now - key.heavy_at <= 2 * longest_pause_) liable_.insert(client);
  }
}

void HeavyKeys::executed(const site::UpdateKey& update, Duration now) {
  Key& key = keys_[update.client];
  const auto session = key.sessions.find(update.session);
  if (session == key.sessions.end() || update.timestamp < session->second.timestamp) return;
  const auto [timed, asked] = std::exchange(session->second, {update.timestamp});
  if (!asked || timed != update.timestamp) return;
  if (*asked - key.heavy_at <= longest_pause_ || !key.baseline.is_slow(*asked, now)) return;
  for (const auto& [client, other] : keys_) {
    if (other.heavy_at < *asked) continue;
    throttled_.insert(client);
    throttle_.slowed(*asked, now);
  }
}

std::optional<Resting> HeavyKeys::take_change(Duration now) {
  if (now >= throttle_.until()) throttled_.clear();
  if (throttled_ == told_.clients && liable_ == told_.liable) return std::nullopt;
  if (told_.clients.empty() && !throttled_.empty()) {
    probe<"heavy key is throttled">();
    ++pauses_;
  }
  told_ = {throttled_, liable_};
  return told_;
}

}  // namespace steward::replica
