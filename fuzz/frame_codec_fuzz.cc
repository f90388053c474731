// net/frame_codec.h: no input expands beyond the limits, and any frame survives the round trip.
#include "fuzz/input.h"
#include "net/frame_codec.h"
#include "wire/limits.h"

using namespace steward;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  net::FrameCodec codec;
  const auto frame = std::make_shared<const Bytes>(fuzz::Input(data, size).rest());
  if (const auto expanded = codec.expand(*frame)) {
    STEWARD_CHECK(expanded->size() <= std::min(limits::kMaxFrameBytes, net::kMaxExpansion * size));
  }
  const auto compressed = codec.compress(frame);
  if (compressed == frame) return 0;
  STEWARD_CHECK(compressed->size() < size && codec.expand(*compressed) == *frame);
  return 0;
}
