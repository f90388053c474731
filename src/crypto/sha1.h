// SHA-1, only because the Redis protocol names scripts by it. Collisions are known.
#pragma once

#include <string>

#include "common/bytes.h"

namespace steward::crypto {

std::string sha1_hex(BytesView bytes);

}  // namespace steward::crypto
