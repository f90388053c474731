// How the sentences of `steward status` and the live page name several servers. A long list is cut
// short, and a whole site is named as such. One server is named by epochs::Member::label().
#pragma once

#include <set>
#include <string>

#include "common/ids.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// For machines that the operator may have to visit: "a-3fa9c1d2 (0.2 at 10.1.0.3:7000) and …".
std::string list_machines(const epochs::Epoch& epoch, const std::set<ServerId>& servers);

// For servers that only report something: "a-3fa9c1d2 (0.2), a-77e01b5c (0.3) and 5 others".
std::string list_witnesses(const epochs::Epoch& epoch, const std::set<ServerId>& servers);

}  // namespace steward::cli
