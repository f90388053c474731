// A server's data and an archive of `steward graph` are both stores, told apart by the record that
// each has from the beginning.
#pragma once

#include "common/bytes.h"

namespace steward::process {

inline constexpr BytesView kServerRecord = "o";  // server/runtime/store_claim.h
inline constexpr BytesView kArchiveRecord = "archive";

}  // namespace steward::process
