// Names one contribution to a key renewal. A slot is filled by the first message for it that is
// ordered, so a server queues at most one.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>

#include "common/bytes.h"
#include "common/features.h"
#include "common/ids.h"

namespace steward::site {

struct RenewalSlot {
  enum class Kind : std::uint8_t {
    kOrder,
    kNote,
    kOffer,
    kDeal,
    kComplaint,
    kDone,
    kConfirmation,
    kRecovery
  };

  Kind kind = Kind::kOrder;
  ServerIndex from = 0;  // 0 for an operator's order
  // Of the deal that a complaint is about.
  std::uint64_t epoch = 0;
  ServerIndex dealer = 0;
  // Of a message of a share recovery.
  ServerIndex asker = 0;
  std::uint32_t step = 0;

  auto operator<=>(const RenewalSlot&) const = default;
};

class KeyRenewal;

// The slot that this LmEvent would fill now, or nullopt if it would have no effect. `site_asks`
// says that the site has restarted and is not yet answered.
std::optional<RenewalSlot> slot_filled_by(const Bytes& encoded_event, const KeyRenewal& refresh,
                                          Rules rules, bool site_asks);

// Does judging this LmEvent take arithmetic on curves?
bool is_costly_to_judge(const Bytes& encoded_event);

}  // namespace steward::site
