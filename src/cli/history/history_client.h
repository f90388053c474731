// The requests of `steward history`.
#pragma once

#include <functional>

#include "cli/client/store_order.h"
#include "service/history/history_entry.h"
#include "service/request/history.pb.h"

namespace steward::cli {

struct KeyChange {
  kv::StreamId revision;
  kv::HistoryEntry entry;
};

Result<kv::HistoryReport> order_history(StoreClient& store, const kv::HistoryOrder& order);

// The question is ordered, so later queries see every write that was acknowledged before it.
Result<kv::StreamId> ask_revision(StoreClient& store, const Bytes& key);

// Visits the entries below `before`, the newest first, until `visit` returns false.
Status read_changes(StoreClient& store, const Bytes& key, kv::StreamId before,
                    const std::function<bool(const KeyChange&)>& visit);

// It fails unless the history of the key has such a change. `revision` is as the user has typed it.
Result<KeyChange> find_change(StoreClient& store, const Bytes& key, const std::string& revision);

Result<kv::StreamId> parse_revision(const std::string& text);

}  // namespace steward::cli
