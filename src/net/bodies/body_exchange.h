// Keeps repeated updates off the links between sites (docs/protocols/bodies.md). A sender replaces
// the large parts of a frame, its bodies, with their digests, and the receiver asks for those that
// it lacks. Real servers and the simulator share this class.
//
// It has no I/O and no clock, and is not thread-safe. Each call is given the time of a monotonic
// clock. Its frames may be lost, repeated or reordered, so it needs no news about connections.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "common/bytes.h"
#include "common/ids.h"
#include "common/time.h"
#include "wire/body_size.h"

namespace steward::bodies {

using FramePtr = std::shared_ptr<const Bytes>;

// A smaller frame has no body, and travels as it is.
inline constexpr std::size_t kLeastBodyBytes = wire::kLeastBodyBytes;

// The frames of the exchange begin with this byte, and no envelope does.
inline constexpr char kFrameTag = 4;
inline bool is_exchange_frame(BytesView frame) { return frame.starts_with(kFrameTag); }

struct Options {
  // Each of these is limited to so many bytes: the bodies that were seen, the bodies that are on
  // offer, and the incomplete frames of one peer. Hosts pass wire::link_buffer_bytes.
  std::size_t buffer_bytes = 0;
  Duration stated_round_trip{0};  // of the longest link, or 0 if the cluster file does not say
};

// The host handles both lists in order.
struct Output {
  struct Send {
    ServerId to;  // The own id stands for all others of the own site that take offers.
    FramePtr frame;
    // Although it is small, this frame must not overtake the large ones that were sent before it.
    bool stays_behind = false;
  };
  struct Delivery {
    ServerId from;
    Bytes frame;  // It is exactly what the peer gave to send(), and as untrusted as any frame.
  };
  std::vector<Send> sends;
  std::vector<Delivery> deliveries;
};

// The state of the exchange with one peer, for operators.
struct PeerFlow {
  // The round trip of the latest bodies that were sent to the peer, including all queues. It is 0
  // if none were sent in the last few seconds.
  Duration delay{0};
  std::uint64_t awaited_bytes = 0;  // of the peer's incomplete frames

  // These count from the start.
  std::uint64_t offered_bytes = 0;   // of bodies that were replaced with digests for the peer
  std::uint64_t served_bytes = 0;    // of those that it has then asked for
  std::uint64_t dropped_frames = 0;  // from it: malformed, beyond a limit, or never completed
};

class BodyExchange {
 public:
  BodyExchange(ServerId self, const Options& options);
  ~BodyExchange();

  // Sends any frame to a server of another site that has agreed to take offers.
  void send(Duration now, ServerId to, FramePtr frame, Output& out);

  // Remembers the bodies of a frame that the host passes on by itself. The host calls it for every
  // envelope that arrives, and with its own id for those that leave without send().
  void observe(Duration now, ServerId from, BytesView frame, Output& out);

  // Takes a frame for which is_exchange_frame() is true.
  void receive(Duration now, ServerId from, BytesView frame, Output& out);

  // While this is true, the host calls tick() in every kTick.
  bool needs_ticks() const;
  static constexpr Duration kTick{100'000};
  void tick(Duration now, Output& out);

  PeerFlow flow(Duration now, ServerId peer) const;
  void check_invariants() const;

 private:
  struct Parts;

  const std::unique_ptr<Parts> parts_;
};

}  // namespace steward::bodies
