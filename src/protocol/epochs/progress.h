// What a pending change waits for, by the answers of its members to an operator's question. Any of
// them may be a lie.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/epochs/chain.h"

namespace steward::epochs {

struct Progress {
  struct Waiting {
    Member member;  // as in the next configuration
    std::string reason;
  };
  std::vector<Waiting> waiting;
  bool is_fetching = false;  // A joining member is, so a new mark would not help.
  wire::AllReady ready;      // It finishes the change once nobody is waiting.
};

// `replies` answer a request with `ready_at` = `mark`, and are listed by the member's key.
Progress progress_of(const Chain& chain, const Proposal& proposal, Sequence mark,
                     const std::map<Bytes, wire::EpochReply>& replies);

// The members that have to be asked, each at the address where it listens before the change.
std::vector<Member> awaited_members(const Chain& chain, const Proposal& proposal);

}  // namespace steward::epochs
