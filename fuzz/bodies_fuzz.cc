// net/bodies/: any frame survives as an offer, and no frames of a peer break an exchange's limits.
#include "fuzz/input.h"
#include "net/bodies/find_bodies.h"
#include "net/bodies/messages.h"

using namespace steward;

namespace {

constexpr ServerId kSelf{0, 0};
constexpr bodies::Options kOptions{128 << 10, 0s};

void check_round_trip(BytesView frame) {
  const std::vector<BytesView> places = bodies::find_bodies(frame);
  if (places.empty()) return;
  std::vector<bodies::Name> names;
  names.reserve(places.size());
  for (const BytesView body : places) names.push_back(bodies::name_of(body));
  bodies::BodyExchange exchange(kSelf, kOptions);
  bodies::Output out;
  exchange.receive(0s, {1, 0}, *bodies::encode_offer(frame, places, names), out);
  exchange.observe(0s, {0, 1}, frame, out);
  STEWARD_CHECK(out.deliveries.size() == 1 && out.deliveries[0].frame == frame);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input in(data, size);
  bodies::BodyExchange exchange(kSelf, kOptions);
  for (Duration now = 0s; !in.empty(); now += 200ms * in.u8()) {
    const ServerId peer{1, in.u8() % 2U};
    const BytesView frame = in.framed();
    bodies::Output out;
    if (bodies::is_exchange_frame(frame)) {
      exchange.receive(now, peer, frame, out);
    } else {
      check_round_trip(frame);
      exchange.send(now, peer, std::make_shared<const Bytes>(frame), out);
    }
    exchange.check_invariants();
  }
  return 0;
}
