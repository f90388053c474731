// Writes replies in the Redis serialization protocol. Claims have this form too, so what RESP2
// makes of a value is part of the format of proofs.
#pragma once

#include <cstddef>
#include <string_view>

#include "common/bytes.h"
#include "service/request/kv.pb.h"

namespace steward::kv {

enum class Protocol { kResp2 = 2, kResp3 = 3 };

// These three append to `out`.
void write_value(const Value& value, Protocol protocol, Bytes& out);
void write_array_header(std::size_t size, Bytes& out);
void write_bulk(BytesView text, Bytes& out);
Bytes error_line(std::string_view message);  // The message starts with its code.

}  // namespace steward::kv
