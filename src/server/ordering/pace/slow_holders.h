// SlowHolders counts who has lost a role for being slow, so that operators can be told
// (docs/protocols/pace.md#what-operators-see). It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>

#include "common/ids.h"
#include "server/ordering/pace/debt.h"
#include "wire/client.pb.h"

namespace steward::ordering {

class SlowHolders {
 public:
  // wire::SlowHolder says what the numbers mean for each role.
  void count(wire::Role role, SiteId site, ServerIndex server = 0, ServerIndex peer = 0) {
    ++times_[{role, site, server, peer}];
  }
  void add_status(wire::PaceStatus& status) const;

 private:
  std::map<std::tuple<wire::Role, SiteId, ServerIndex, ServerIndex>, std::uint64_t> times_;
};

void add_debt(wire::Role role, SiteId site, const Debt& debt, wire::PaceStatus& status);

}  // namespace steward::ordering
