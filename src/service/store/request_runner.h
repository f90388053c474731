// Runs the commands of one request within its limits on the size of the result and on work
// (docs/protocols/clients.md#limits-on-results-and-work). Results of updates depend on these
// limits, so they change only with a feature.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/features.h"
#include "service/commands/call.h"
#include "service/data/keyspace.h"
#include "service/request/kv.pb.h"
#include "service/request/request_limits.h"

namespace steward::kv {

inline constexpr std::string_view kTooMuchWork =
    "ERR too much work in one pipeline or transaction: send this command by itself";

enum class Access { kReadWrite, kReadOnly };

struct Cost {
  std::uint64_t work = 0;
  bool has_searched = false;

  // Whether the rest of a client's batch should go into another update.
  bool is_high() const { return (has_searched && work > 0) || work >= kMaxRequestWork / 16; }
};

// `spent` is the work of its client's key in this batch so far.
Cost run_update(Keyspace& map, const CheckedRequest& checked, const Setting& setting,
                std::uint64_t spent, Response& response, Access access);
Cost run_query(const Keyspace& map, const CheckedRequest& checked, const Setting& setting,
               Response& response);

}  // namespace steward::kv
