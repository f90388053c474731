// What follows from one round of the voters' answers to `steward cluster found`
// (docs/protocols/state-loss.md#founding). Any answer may be a lie. A Byzantine voter can prevent
// the founding, which needs its signature, but the result then names it.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "protocol/epochs/chain.h"
#include "wire/client.pb.h"

namespace steward::cli {

using FoundingReplies = std::map<ServerId, wire::FoundingReply>;

// At most one of the sets has members. If none has, `list` has all signatures.
struct FoundingRound {
  std::set<ServerId> used;     // Their stores forbid a founding.
  std::set<ServerId> missing;  // They have not answered.
  std::set<ServerId> split;    // They have signed lists that can never get all signatures.
  std::set<ServerId> unsigned_by;
  wire::Founding list;  // The next round sends it. It is empty until all voters have answered.
};

// `proposed` is the list of the last round. `chain` has no link.
FoundingRound judge_founding(const epochs::Chain& chain, const wire::Founding& proposed,
                             const FoundingReplies& replies);

// The proposed list with all its signatures, if another operator's command has delivered that.
std::optional<wire::Founding> finished_list(const epochs::Chain& chain,
                                            const wire::Founding& proposed,
                                            const FoundingReplies& replies);

// The voters whose stores have signed this complete list, and have not been admitted by it.
std::set<ServerId> voters_awaiting(const wire::Founding& complete, const FoundingReplies& replies);

std::set<ServerId> voters_missing(const epochs::Chain& chain, const FoundingReplies& replies);

}  // namespace steward::cli
