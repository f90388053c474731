// Operators' commands on the history of keys. Each function takes a store that uses records.
#pragma once

#include "common/result.h"
#include "service/data/keyspace.h"

namespace steward::kv {

// `client` is the operator's name. It returns a few words for the log of admin commands, which are
// empty if the order only asks. An order that is refused changes nothing.
Result<Bytes> follow_history_order(Keyspace& map, const HistoryOrder& order, BytesView client);

HistoryReport report_history(const Keyspace& map);

}  // namespace steward::kv
