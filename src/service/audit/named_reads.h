// Tells a reader in its response on which updates it now depends.
#pragma once

#include <vector>

#include "service/audit/regeneration.h"

namespace steward::audit {

// `read` is in ascending order. If there are too many, it names the newest and summarises the rest.
void name_reads(const std::vector<Node>& read, const Account& account, Response& response);

void name_last_writers(const Touched& touched, const State& state, const Account& account,
                       Response& response);

}  // namespace steward::audit
