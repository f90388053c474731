// Checks that the process could take part in the epoch to which a pending change leads. The server
// knows nothing of the files and addresses that the process will need. It is not thread-safe.
#pragma once

#include <functional>
#include <utility>

#include "common/result.h"
#include "common/time.h"
#include "protocol/epochs/chain.h"

namespace steward::runtime {

class ChangeReadiness {
 public:
  using CheckNext = std::function<Status(const epochs::Epoch& next)>;

  explicit ChangeReadiness(CheckNext check_next) : check_next_(std::move(check_next)) {}

  // If there is an obstacle, it replaces the server's signature in `reply` with that.
  void check(const epochs::Chain& chain, bool is_share_kept, wire::EpochReply& reply);

 private:
  const CheckNext check_next_;
  Bytes checked_change_;  // It has passed `check_next_`.
  Duration checked_until_{0};
};

}  // namespace steward::runtime
