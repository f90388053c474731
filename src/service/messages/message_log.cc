#include "service/messages/message_log.h"

#include "common/check.h"
#include "common/probe.h"

namespace steward::kv {
namespace {

constexpr std::uint64_t kWeightOfEntry = 128;  // beside its bytes

// The entries go round a ring that is larger than any log. Neighbours thus share their nodes, and
// the tree stays shallow.
RecordKey place_in_ring(std::uint64_t position) {
  constexpr unsigned kRingBits = 24;
  static_assert(2 * MessageLog::kMaxBytes / kWeightOfEntry <= 1U << kRingBits);
  return {position << (64 - kRingBits), {}};
}

}  // namespace

Message MessageLog::at(std::uint64_t position) const {
  Message message;
  const auto encoded = entries_.get(place_in_ring(position));
  const bool is_parsed = encoded && message.ParseFromString(*encoded);
  STEWARD_CHECK(is_parsed);
  return message;
}

void MessageLog::append(const Message& message, std::uint64_t most_bytes) {
  const Bytes encoded = message.SerializeAsString();
  entries_.put(place_in_ring(end_++), encoded);
  const std::uint64_t before = weight();
  const std::uint64_t most_dropped = 4 * (encoded.size() + kWeightOfEntry);
  while (weight() > most_bytes && entries_.size() > 1 && before - weight() < most_dropped) {
    probe<"message log drops an entry">();
    entries_.erase(place_in_ring(first()));
  }
}

// Protobuf merges encodings that follow each other.
void MessageLog::set_source(std::uint64_t position, BytesView source) {
  if (position < first()) return;
  Message addition;
  addition.set_source(Bytes(source));
  entries_.append(place_in_ring(position), addition.SerializeAsString());
}

std::uint64_t MessageLog::weight() const {
  return entries_.bytes() + kWeightOfEntry * entries_.size();
}

}  // namespace steward::kv
