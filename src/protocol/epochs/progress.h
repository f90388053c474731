// What a pending change waits for, by the answers of its members to an operator's question. Any of
// them may be a lie.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/features.h"
#include "protocol/epochs/chain.h"

namespace steward::epochs {

struct Progress {
  struct Waiting {
    Member member;  // as in the next configuration
    std::string reason;
    bool is_silent = false;
  };
  std::vector<Waiting> waiting;
  bool is_fetching = false;  // A joining member is, so a new mark would not help.
  wire::AllReady ready;      // It finishes the change once nobody is waiting.
};

// The operator's question whether a member is ready with the state at `mark`.
wire::EpochRequest ready_question(const Chain& chain, const Proposal& proposal, Sequence mark,
                                  Rules rules);

// The same change, for which these members are absent instead. It fails if the next configuration
// does not tolerate that, or if a site would then need a new key.
Result<Proposal> with_absent(const Chain& chain, Proposal proposal, std::set<Bytes> absent);

// `replies` answer the question above, and are listed by the member's key. The tickets of absent
// members are listed too, if `replies` has them.
Progress progress_of(const Chain& chain, const Proposal& proposal, Sequence mark,
                     const std::map<Bytes, wire::EpochReply>& replies);

// The members that have to be asked, each at the address where it listens before the change.
std::vector<Member> awaited_members(const Chain& chain, const Proposal& proposal);
// The others that will vote. Nobody waits for them, but only their tickets let the change admit
// them.
std::vector<Member> absent_voters(const Chain& chain, const Proposal& proposal);

}  // namespace steward::epochs
