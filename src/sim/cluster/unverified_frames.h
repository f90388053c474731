// Counts the bytes that wait for verification at a simulated server. As in runtime::ServerHost, a
// vote skips that queue only if few bytes of its sender are in it.
#pragma once

#include <cstddef>
#include <map>

#include "common/bytes.h"
#include "common/ids.h"
#include "server/replica/admission.h"
#include "wire/envelope.pb.h"

namespace steward::sim {

class UnverifiedFrames {
 public:
  void add(ServerId from, const Bytes& frame) { bytes_[from] += frame.size(); }
  void remove(ServerId from, const Bytes& frame) { bytes_.at(from) -= frame.size(); }
  void clear() { bytes_.clear(); }

  bool may_be_overtaken_by(ServerId from, const Bytes& frame) {
    constexpr std::size_t kVoteBytes = 512;
    wire::Envelope envelope;
    return frame.size() <= kVoteBytes && bytes_[from] <= replica::Admission::kBytesOfFewVotes &&
           envelope.ParseFromString(frame) && envelope.kind() == wire::KIND_AGREEMENT;
  }

 private:
  std::map<ServerId, std::size_t> bytes_;
};

}  // namespace steward::sim
