// What an ordered update does to the replicated state may change from one version of this program
// to the next. Servers that open a store execute again what lies above its last checkpoint, and
// stop at different positions; so a change applies from an ordered position on: where an operator
// raises the number of the rules (docs/protocols.md, section 16).
#pragma once

#include <cstdint>

namespace steward {

// 0: as in the first release. New clusters begin with the newest.
//
//   1  - pages of the Accountability Graph follow from the order of updates alone
//      - a site waits for no update whose session has expired
//      - a complaint about a deal, when key shares are renewed, is about that deal alone
//   2  - a site whose servers all start anew asks the others whether it has forgotten anything
//      - it takes the epoch of its key shares from its servers, if that is what it has forgotten
//      - a renewal of key shares begins with new keys for its deals; none is taken back once all
//        servers were done
//   3  - a request has a budget of work; what clients store has a limit that operators set
//      - a session belongs to the process that opened it, and outlives its large result
//      - the account keeps a reserve against a client that floods its history
//      - only users who are told apart are marked; operators' last orders are part of the state
//      - a site repeats no bulk that is on a link, and goes to a checkpoint when its log is large
//   4  - keys, values and their last writers are records on disk, and move there batch by batch
//   5  - an update may be a pack of requests, each of which is executed as if it had come alone
//   6  - in the account, what a user writes after he has seen taint is exposed
//      - no read is lost: not beyond what a write can name, not by DEL, not over an adoption
//      - a command that changes nothing is no write; what an adoption executes rests on what it
//        read then
inline constexpr std::uint32_t kNewestRules = 6;

}  // namespace steward
