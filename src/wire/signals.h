// A signal is a number in the replicated state that only grows, and for which a client can wait
// without polling (docs/protocols/messages.md#signals). The request is a probe whose id says what
// it waits for.
#pragma once

#include <cstdint>
#include <optional>

#include "common/bytes.h"

namespace steward::wire {

enum class Signal : std::uint8_t {
  kPermissions,  // the version of the access rules
  kMessages,     // the end of the message log
};

struct SignalWait {
  static constexpr unsigned kValueBits = 56;
  static constexpr std::uint64_t kMaxValue = (std::uint64_t{1} << kValueBits) - 1;
  static constexpr std::uint64_t kFirstTag = 0xc0;  // No ordinary probe has such a high id.

  Signal signal = Signal::kPermissions;
  std::uint64_t at_least = 0;

  std::uint64_t id() const {
    return (kFirstTag + static_cast<std::uint64_t>(signal)) << kValueBits | (at_least & kMaxValue);
  }
  static std::optional<SignalWait> of(std::uint64_t id) {
    const std::uint64_t number = (id >> kValueBits) - kFirstTag;
    if (number > static_cast<std::uint64_t>(Signal::kMessages)) return std::nullopt;
    return SignalWait{static_cast<Signal>(number), id & kMaxValue};
  }
};

inline Bytes encode_signal(std::uint64_t value) {
  Bytes result;
  append_u64(result, value);
  return result;
}

inline std::uint64_t decode_signal(BytesView result) {
  return result.size() == sizeof(std::uint64_t) ? read_u64(result, 0) : 0;
}

}  // namespace steward::wire
