// The client's side of accountability, for one user of a cluster: writes name what the user has
// read since it last wrote, as far back as limits::kMaxDependencies updates. Not thread-safe.
#pragma once

#include <map>

#include "common/bytes.h"
#include "common/result.h"
#include "service/audit/audit.pb.h"

namespace steward::audit {

class Provenance {
 public:
  // Of a payload for the service, which is an update or a query. `user`: on whose behalf, where the
  // client has several.
  Bytes request(Bytes payload, bool update, View view = VIEW_LIVE, BytesView user = {}) const;

  // The service's result, and takes note of who wrote it. An error's text is one for Redis clients.
  // `goes_on`: the request was a first part, and the next one rests on the same.
  Result<Bytes> result(BytesView response, bool goes_on = false);

  void forget() {
    read_.clear();
    looked_at_all_ = false;
  }
  std::size_t size() const { return read_.size(); }
  // Updates that were read and will not be named, since there were too many.
  std::uint64_t dropped() const { return dropped_; }

 private:
  std::map<std::uint64_t, std::uint64_t> read_;  // updates and their digests
  bool looked_at_all_ = false;                   // at which records there are
  std::uint64_t dropped_ = 0;
};

}  // namespace steward::audit
