// The frames of the exchange. Each has kFrameTag, its type and a content. Numbers are big-endian.
// They are not protobuf messages, so that reading one copies nothing.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <vector>

#include "crypto/sha256.h"
#include "net/bodies/body_exchange.h"
#include "wire/limits.h"

namespace steward::bodies {

enum class Type : char {
  kOffer = 1,    // framed literals, with the name of a body between each two
  kRequest = 2,  // names; within a site, it says that its sender has asked another site for them
  kBody = 3,     // its bytes
  kRefusal = 4,  // the requested names that are not on offer
  kMark = 5,     // a number; it follows bodies, so that their sender learns when they have arrived
  kSeen = 6,     // the number of a kMark
  kProbe = 7,    // a number; it follows requests that are unanswered
  kServed = 8,   // the number of a kProbe; it follows the answers to all earlier requests
};
inline constexpr std::size_t kHeaderBytes = 2;
inline constexpr std::size_t kMaxNames = limits::kMaxFrameBytes / kLeastBodyBytes;  // in one frame

struct Name {
  std::uint32_t size = 0;
  crypto::Digest digest;

  bool operator==(const Name&) const = default;
  std::strong_ordering operator<=>(const Name&) const = default;
};
Name name_of(BytesView body);

// The frame consists of the first literal, the first body, the second literal, and so on.
struct Offer {
  std::vector<BytesView> literals;  // one more than there are names
  std::vector<Name> names;

  std::size_t frame_bytes() const;
};

FramePtr encode(Type type, BytesView content);
FramePtr encode(Type type, std::uint64_t number);
FramePtr encode(Type type, const std::vector<Name>& names);
// `bodies` is the result of find_bodies(frame), and `names` are theirs.
FramePtr encode_offer(BytesView frame, const std::vector<BytesView>& bodies,
                      const std::vector<Name>& names);

// These return nullopt for a malformed content. An offer points into `content`, and describes a
// frame of at most limits::kMaxFrameBytes.
std::optional<std::uint64_t> read_number(BytesView content);
std::optional<std::vector<Name>> read_names(BytesView content);
std::optional<Offer> read_offer(BytesView content);

}  // namespace steward::bodies
