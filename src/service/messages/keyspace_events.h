// Redis' setting notify-keyspace-events, and the channels of its notifications.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace steward::kv {

// The command with which a gateway passes on CONFIG SET notify-keyspace-events.
inline constexpr std::string_view kNotifyCommand = "notifyevents";

inline constexpr std::string_view kKeyspaceChannel = "__keyspace@0__:";
inline constexpr std::string_view kKeyeventChannel = "__keyevent@0__:";

inline bool is_notification_channel(std::string_view channel) {
  return channel.starts_with("__keyspace@") || channel.starts_with("__keyevent@");
}

struct KeyspaceEvents {
  std::uint32_t bits = 0;

  // It refuses "m", because reads are not ordered and so cannot cause messages.
  static std::optional<KeyspaceEvents> parse(std::string_view letters);
  std::string letters() const;  // as CONFIG GET shows them
  bool has(char letter) const;
};

}  // namespace steward::kv
