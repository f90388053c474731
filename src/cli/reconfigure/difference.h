// Describes configurations and their differences for people.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "protocol/epochs/epoch.h"

namespace steward::cli {

std::string short_key(BytesView key);  // its first hexadecimal digits
const char* role_name(wire::ClientRole role);
const char* role_name(epochs::Role role);

// The JSON field `difference` has given only numbers since release 0.3, and scripts may read it.
enum class Naming { kNames, kNumbers };

// One line for each thing that differs. Sites are matched by name, and servers by key.
std::vector<std::string> differences(const epochs::Epoch& before, const epochs::Epoch& after,
                                     Naming naming = Naming::kNames);

// How many more sites, and servers of each, may fail while these members are absent.
std::string tolerance_text(const epochs::Epoch& epoch, const std::set<Bytes>& absent);

}  // namespace steward::cli
