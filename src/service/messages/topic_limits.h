// What servers and followers have to agree on. All of it is part of Feature::kMessageLog.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "common/time.h"
#include "service/access/permit.h"
#include "service/messages/messages.pb.h"
#include "wire/limits.h"

namespace steward::kv {

inline constexpr Duration kRenewalPeriod = 5s;
inline constexpr int kMaxRegistrationChanges = 1024;
// A channel has room for the notifications of the longest key.
inline constexpr std::size_t kMaxChannelBytes = limits::kMaxKeyBytes + 16;
// Every write may have to be compared with this many beginnings of its key.
inline constexpr std::size_t kMaxPatternBytes = 256;

inline constexpr std::string_view kMalformedTopic = "ERR malformed request";
inline constexpr std::string_view kChannelTooLong = "ERR channel exceeds 1040 bytes";
inline constexpr std::string_view kSubscriptionRevoked =
    "NOPERM the permission for this subscription has been revoked";
inline constexpr std::string_view kCannotResume =
    "LOST the message log does not hold the changes from this position: read the state again";

inline bool is_wanted(const Subscription& one) { return one.subscribers() > 0 || one.is_kept(); }

// The error of a topic that no rule could allow.
inline std::optional<std::string_view> check_topic(const Topic& topic) {
  if (!Topic::Kind_IsValid(topic.kind()) || topic.login().user().size() > limits::kMaxUserBytes ||
      topic.login().credential().size() > limits::kMaxUserBytes) {
    return kMalformedTopic;
  }
  const bool is_exact = topic.kind() == Topic::CHANNEL || topic.kind() == Topic::KEY;
  if (!is_exact && topic.name().size() > kMaxPatternBytes) {
    return "ERR pattern or prefix exceeds 256 bytes";
  }
  if (topic.name().size() > kMaxChannelBytes) return kChannelTooLong;
  return std::nullopt;
}

inline std::optional<Refusal> check_permission(const Permit& permit, const Topic& topic,
                                               Rules version) {
  if (topic.kind() == Topic::KEY) return permit.check_wait(topic.name(), version);
  if (topic.kind() == Topic::HISTORY) return permit.check_wait_for_history(topic.name());
  if (topic.kind() == Topic::PREFIX) return permit.check_watch(topic.name());
  if (topic.kind() == Topic::PATTERN) return permit.check_psubscribe(topic.name());
  return permit.check_subscribe(topic.name());
}

}  // namespace steward::kv
