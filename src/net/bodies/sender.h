// The sending side of the exchange with one peer. It decides whether a frame travels whole or as an
// offer, and answers the peer's requests.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "net/bodies/body_store.h"
#include "net/bodies/delay_window.h"

namespace steward::bodies {

class Sender {
 public:
  // `store` outlives the sender.
  Sender(ServerId peer, const Options& options, BodyStore& store);

  // `places` is the result of find_bodies(*frame), and `bodies` has them as they are stored.
  void send(Duration now, FramePtr frame, const std::vector<BytesView>& places,
            const std::vector<BodyPtr>& bodies, Output& out);
  void on_request(Duration now, const std::vector<Name>& names, Output& out);
  void on_seen(Duration now, std::uint64_t position);

  void describe(Duration now, PeerFlow& flow) const;

 private:
  // A position counts the bytes that were sent to the peer in frames with bodies.
  struct Mark {
    std::uint64_t begin = 0;  // the positions before and after the frame that it follows
    std::uint64_t end = 0;
    std::size_t in_flight = 0;  // 0 if it follows no frame
    Duration sent_at{0};
  };

  bool is_quick_for(Duration now, std::size_t bytes) const;
  void transmit(Duration now, FramePtr frame, Output& out);
  void send_mark(Duration now, std::size_t frame_bytes, Output& out);
  void repeat_mark(Duration now, Output& out);

  const ServerId peer_;
  BodyStore& store_;
  DelayWindow window_;
  std::uint64_t sent_ = 0;
  std::uint64_t marked_ = 0;
  std::uint64_t seen_ = 0;  // Everything up to this position has arrived or is lost.
  std::deque<Mark> marks_;  // that are unanswered
  Duration transmitted_at_{0};
  std::uint64_t offered_bytes_ = 0;
  std::uint64_t served_bytes_ = 0;
};

}  // namespace steward::bodies
