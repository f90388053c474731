// The limits of an EpochRequest that offers links, which anybody may send
// (docs/protocols/epochs.md).
#pragma once

#include <cstddef>

#include "wire/epoch.pb.h"
#include "wire/limits.h"

namespace steward::verify {

// The links of one answer of epochs::Chain fit: 256 KiB, or one link with its signatures and
// tickets.
inline constexpr std::size_t kMaxOfferBytes = 2 * limits::kMaxChangeBytes;

// Empty links and signatures would take forty times as much memory as they take of the frame.
inline bool is_bounded_offer(const wire::EpochRequest& request, std::size_t frame_bytes) {
  constexpr std::size_t kLeastBytesOfMessage = 16;
  std::size_t messages = 0;
  for (const wire::EpochLink& link : request.links()) {
    messages += 1 + static_cast<std::size_t>(link.votes_size() + link.tickets_size() +
                                             link.change().signatures_size());
  }
  return messages > 0 && request.route().empty() && frame_bytes <= kMaxOfferBytes &&
         messages * kLeastBytesOfMessage <= frame_bytes;
}

}  // namespace steward::verify
