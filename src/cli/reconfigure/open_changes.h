// Reads the changes that are not yet in force from a cluster's page. With several operators, each
// of them may have proposed another one (docs/protocols/epochs.md#several-operators).
#pragma once

#include <string>
#include <vector>

#include "protocol/epochs/chain.h"

namespace steward::cli {

// The name by which a further operator approves a change. The log of admin commands shows its
// beginning. Nobody can find two changes with one name.
std::string change_name(const wire::SignedChange& change);

bool has_signed(const wire::SignedChange& change, BytesView key);

// The pending change comes first, and then the proposals. Withdrawals are left out.
std::vector<wire::SignedChange> open_changes(const wire::ChangePage& page);

// The change that the operator `key` means: the one called `name`, or else the pending one, its own
// proposal, or the first one. It fails if there is none.
Result<wire::SignedChange> choose_change(const wire::ChangePage& page, BytesView key,
                                         const std::string& name = {});

}  // namespace steward::cli
