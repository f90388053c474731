#include "sim/attacks/body_attacks.h"

#include <utility>

#include "net/bodies/find_bodies.h"

namespace steward::sim {
namespace {

constexpr Duration kLateBodyDelay = 800ms;
constexpr std::size_t kFloodedNames = 3;

bool has_type(BytesView frame, bodies::Type type) {
  return bodies::is_exchange_frame(frame) && frame[1] == static_cast<char>(type);
}

// The frame would consist of these bodies alone, so the verifier refuses it.
bodies::FramePtr bare_offer(const std::vector<bodies::Name>& names) {
  const BytesView nothing = "";  // NOLINT(readability-redundant-string-init): it needs an address.
  return bodies::encode_offer(nothing, std::vector(names.size(), nothing), names);
}

}  // namespace

std::string name_of(BodyAttack attack) {
  constexpr std::array kNames = {"offers-and-withholds", "withholds", "serves-late",
                                 "floods-offers", "floods-requests"};
  return kNames.at(static_cast<std::size_t>(attack));
}

BodyAttacker::BodyAttacker(BodyAttack attack, std::vector<ServerId> victims)
    : attack_(attack), victims_(std::move(victims)) {}

bodies::FramePtr BodyAttacker::replace(bodies::FramePtr frame) const {
  if (attack_ == BodyAttack::kFloodsRequests) return frame;
  // These two would tell the victim that it waits in vain.
  if (has_type(*frame, bodies::Type::kRefusal) || has_type(*frame, bodies::Type::kServed)) {
    return nullptr;
  }
  if (has_type(*frame, bodies::Type::kBody) && attack_ != BodyAttack::kFloodsOffers) return nullptr;
  if (attack_ != BodyAttack::kWithholds || bodies::is_exchange_frame(*frame)) return frame;
  const std::vector<BytesView> places = bodies::find_bodies(*frame);
  std::vector<bodies::Name> names;
  names.reserve(places.size());
  for (const BytesView body : places) names.push_back(bodies::name_of(body));
  return places.empty() ? frame : bodies::encode_offer(*frame, places, names);
}

std::vector<BodyAttacker::Send> BodyAttacker::react(ServerId from, BytesView frame) {
  std::vector<Send> sends;
  if (has_type(frame, bodies::Type::kRequest)) {
    const auto names = bodies::read_names(frame.substr(bodies::kHeaderBytes));
    for (const bodies::Name& name : names.value_or(std::vector<bodies::Name>())) {
      const auto body = seen_.find(name);
      if (body == seen_.end() || !body->second) continue;
      // More than one copy would be a flood of the link, which needs no exchange.
      sends.push_back({from, std::exchange(body->second, nullptr), kLateBodyDelay});
    }
  }
  if (bodies::is_exchange_frame(frame)) return sends;
  for (const BytesView body : bodies::find_bodies(frame)) {
    const auto [entry, is_new] = seen_.try_emplace(bodies::name_of(body));
    if (!is_new) continue;
    if (attack_ == BodyAttack::kServesLate) entry->second = encode(bodies::Type::kBody, body);
    for (const bodies::FramePtr& lie : frames_about(entry->first)) {
      for (const ServerId victim : victims_) sends.push_back({victim, lie});
    }
  }
  return sends;
}

std::vector<bodies::FramePtr> BodyAttacker::frames_about(const bodies::Name& name) const {
  const std::vector repeated(kFloodedNames, name);
  switch (attack_) {
    case BodyAttack::kOffersAndWithholds:
    case BodyAttack::kServesLate:
      return {bare_offer({name})};
    case BodyAttack::kFloodsOffers:
      return {bare_offer({{limits::kMaxUpdateBytes, name.digest}}), bare_offer(repeated)};
    case BodyAttack::kFloodsRequests:
      return {encode(bodies::Type::kRequest, repeated)};
    case BodyAttack::kWithholds:
      break;
  }
  return {};
}

}  // namespace steward::sim
