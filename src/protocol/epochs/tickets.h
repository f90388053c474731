// The tickets by which a founding or a chain link admits stores and confirms runs
// (docs/protocols/state-loss.md#tickets). Foundings may come from anybody.
#pragma once

#include <cstdint>
#include <vector>

#include "protocol/epochs/chain.h"
#include "wire/signing.h"

namespace steward::epochs {

wire::Ticket make_ticket(const Bytes& key, std::uint64_t token, std::uint64_t run);

// All members but the executors, in the order of the configuration.
std::vector<Member> voters_of(const Epoch& epoch);
// Whether this member's signature that it is ready for `next` covers a ticket.
bool needs_ticket(const Epoch& next, const Member& member);

// A list admits the store if it has the ticket's token, and confirms the run if it has both
// numbers.
bool admits(const wire::Tickets& list, const wire::Ticket& own);
bool confirms(const wire::Tickets& list, const wire::Ticket& own);

// Whether the list has one ticket for each voter of epoch 0, in their order.
bool lists_all_voters(const Chain& chain, const wire::Founding& founding);
// Whether each of them has also signed it. It stops at the first wrong signature.
bool is_complete(const Chain& chain, const wire::Founding& founding);

}  // namespace steward::epochs
