// Frames for the tests of this module.
#pragma once

#include <vector>

#include "net/bodies/body_exchange.h"
#include "wire/client.pb.h"
#include "wire/envelope.pb.h"

namespace steward::bodies {

// Updates differ only in their timestamp.
inline Bytes test_update(std::uint64_t timestamp, std::size_t value_bytes) {
  wire::Update update;
  update.set_client(Bytes(32, 'k'));
  update.set_timestamp(timestamp);
  update.set_payload(Bytes(value_bytes, 'v'));
  return update.SerializeAsString();
}

inline FramePtr test_frame(const std::vector<Bytes>& updates,
                           wire::Kind kind = wire::KIND_FORWARD) {
  wire::Forward forward;
  for (const Bytes& update : updates) {
    wire::SignedUpdate with_signature;
    with_signature.set_update(update);
    with_signature.set_signature(Bytes(64, 's'));
    forward.add_updates(with_signature.SerializeAsString());
  }
  wire::Envelope envelope;
  envelope.set_kind(kind);
  envelope.set_body(forward.SerializeAsString());
  envelope.set_epoch(7);
  return std::make_shared<const Bytes>(envelope.SerializeAsString());
}

}  // namespace steward::bodies
