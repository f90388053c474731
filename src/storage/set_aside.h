// Moves the files of a damaged store out of the way, so that a new store can begin in its place.
//
// They go into a folder inside the store's own directory. The directory itself stays as it is, so
// it may be a symbolic link or a mount point, and nothing changes its disk or its owner.
#pragma once

#include <string>

#include "common/result.h"

namespace steward::storage {

// Returns the path of the new folder. Fails with kUnavailable if a server has the store open. If it
// is interrupted, the rest is still refused as damaged, and the next call moves it.
Result<std::string> set_aside(const std::string& directory);

// Whether this entry of a store's directory is such a folder.
bool is_set_aside(const std::string& name);
bool was_set_aside(const std::string& directory);  // it holds one

}  // namespace steward::storage
