// What only a trusted node counts. `steward status` shows the keys after "server.".
#pragma once

#include "common/metrics.h"

namespace steward::trusted::counters {

using enum metrics::Unit;

// clang-format off
inline constexpr metrics::Counter kRequestOverBudget{{
    "trusted_request_over_budget", kMessages, "relay: too many requests",
    "An executor's request for state was not relayed, because it had sent too many."}};
inline constexpr metrics::Counter kAnswerOverBudget{{
    "trusted_answer_over_budget", kMessages, "relay: too many answers",
    "A part of the state was not relayed, because its executor had exceeded the transfer rate."}};
inline constexpr metrics::Counter kAnswerUnasked{{
    "trusted_answer_unasked", kMessages, "relay: not asked for",
    "A part of the state was not relayed, because no request for it had passed."}};
inline constexpr metrics::Counter kReadAtNode{{
    "trusted_read_at_node", kMessages, "query: this is a trusted node",
    "A client sent a read to this trusted node, which holds no data."}};
// clang-format on

}  // namespace steward::trusted::counters
