// For the backends of tests: executes a payload that may be a pack, as a server does.
#pragma once

#include "common/byte_reader.h"
#include "common/bytes.h"
#include "wire/pack.h"

namespace steward::kv {

// `execute` takes one request, and returns its result.
template <class Execute>
Bytes execute_each_part(BytesView payload, bool is_packed, Execute execute) {
  if (!is_packed) return execute(payload);
  Bytes results;
  for (const BytesView part : wire::parts_of(payload)) {
    if (results.size() >= wire::kEnoughResultBytes) break;
    append_framed(results, execute(part));
  }
  return results;
}

}  // namespace steward::kv
