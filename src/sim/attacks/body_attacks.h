// What a Byzantine server can do to the exchange of bodies, which runs below its Adversary.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "net/bodies/messages.h"

namespace steward::sim {

enum class BodyAttack : std::uint8_t {
  kOffersAndWithholds,  // It offers each body that it sees to all other sites, and serves none.
  kWithholds,           // It sends its own frames only as offers, and serves no body.
  kServesLate,          // It offers as the first does, and serves just before others are asked.
  kFloodsOffers,        // It offers bodies that do not exist, and large frames of those that do.
  kFloodsRequests,      // It asks again and again for each body that it sees.
};
inline constexpr std::array kBodyAttacks = {BodyAttack::kOffersAndWithholds, BodyAttack::kWithholds,
                                            BodyAttack::kServesLate, BodyAttack::kFloodsOffers,
                                            BodyAttack::kFloodsRequests};
std::string name_of(BodyAttack attack);

// It stands between a correct bodies::BodyExchange and the network.
class BodyAttacker {
 public:
  struct Send {
    ServerId to;
    bodies::FramePtr frame;
    Duration delay{0};
  };

  BodyAttacker(BodyAttack attack, std::vector<ServerId> victims);

  // Returns what leaves in place of `frame`, or null.
  bodies::FramePtr replace(bodies::FramePtr frame) const;
  // Returns what the attacker sends because this frame has arrived.
  std::vector<Send> react(ServerId from, BytesView frame);

 private:
  std::vector<bodies::FramePtr> frames_about(const bodies::Name& name) const;

  const BodyAttack attack_;
  const std::vector<ServerId> victims_;
  std::map<bodies::Name, bodies::FramePtr> seen_;  // with the answer to a request, if it serves
};

}  // namespace steward::sim
