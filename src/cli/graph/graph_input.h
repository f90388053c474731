// Files that people give to `steward graph`: plain, gzip or LZ4; a pipe too, and "-" for standard
// input.
#pragma once

#include <cstdint>
#include <string>

#include "common/bytes.h"
#include "common/result.h"

namespace steward::cli {

// As decode_text() gives it. Takes its size, decompressed, from `room`; kTooLarge if
// that is not enough.
Result<Bytes> read_input(const std::string& path, std::uint64_t& room);

}  // namespace steward::cli
