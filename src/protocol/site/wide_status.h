// The format of a Status between sites in cluster version 9. The upper half of `view_changes`,
// where no site has a bit, holds the values of three other fields. A replay of that version has to
// sign the same bytes. Sites execute a raise at different times, so they read both formats in every
// version.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/bytes.h"
#include "common/features.h"
#include "wire/agreement.pb.h"
#include "wire/limits.h"

namespace steward::site {

inline constexpr std::uint64_t kStatusHasMissed = std::uint64_t{1} << 32;
inline constexpr std::uint64_t kStatusAsksForRelays = std::uint64_t{1} << 33;
// The remaining bits say by how much `agreed_view` exceeds `view`.
inline constexpr unsigned kStatusAgreedShift = 34;
static_assert(limits::kMaxSites <= 32);

// Returns the body of the leaf for any message.
inline Bytes encode_for_sites(const wire::AgreementMessage& body, Rules rules) {
  if (!body.has_status() || rules.has(Feature::kPlainStatus)) return body.SerializeAsString();
  wire::AgreementMessage packed = body;
  wire::Status& status = *packed.mutable_status();
  const std::uint64_t ahead = std::max(status.agreed_view(), status.view()) - status.view();
  status.set_view_changes(status.view_changes() | (status.has_missed() ? kStatusHasMissed : 0) |
                          (status.asks_for_relays() ? kStatusAsksForRelays : 0) |
                          std::min(ahead, UINT64_MAX >> kStatusAgreedShift) << kStatusAgreedShift);
  status.clear_agreed_view();
  status.clear_has_missed();
  status.clear_asks_for_relays();
  return packed.SerializeAsString();
}

// Reverses encode_for_sites(), and returns false for a malformed message.
inline bool decode_from_site(const Bytes& encoded, wire::AgreementMessage& body) {
  if (!body.ParseFromString(encoded)) return false;
  if (!body.has_status()) return true;
  wire::Status& status = *body.mutable_status();
  const std::uint64_t bits = status.view_changes();
  const std::uint64_t ahead = bits >> kStatusAgreedShift;
  status.set_view_changes(bits & UINT32_MAX);
  if ((bits & kStatusHasMissed) != 0) status.set_has_missed(true);
  if ((bits & kStatusAsksForRelays) != 0) status.set_asks_for_relays(true);
  if (ahead != 0) status.set_agreed_view(status.view() + ahead);
  return true;
}

}  // namespace steward::site
