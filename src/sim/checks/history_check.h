// Executes the requests for keys that begin with '%' once more, in the agreed order and on a
// NaiveHistory. It is a violation if the real store replies otherwise, has other entries after a
// batch, uses the number of an entry twice, could drop an entry too early by the true time, or has
// an index that differs from its keys. One thread uses it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "service/store/kv_store.h"
#include "sim/checks/collection_check.h"
#include "sim/checks/naive_history.h"

namespace steward::sim {

// Whether the request waits for the entries of a history.
bool reads_history_stream(const kv::Request& request);

class HistoryCheck {
 public:
  using Query = CollectionCheck::Query;

  HistoryCheck(std::function<void(std::string)> violation, std::function<UnixMs()> true_time)
      : violation_(std::move(violation)), true_time_(std::move(true_time)) {}

  // The checker's own store calls these.
  void name_clients(ClientNames names) { names_ = std::move(names); }
  void executed(BytesView client, BytesView payload, const Bytes& result);
  void advance_time(TimeStep step) { model_.advance_time(step); }
  void expired(const Bytes& key);
  void end_batch(const kv::KvStore& store);
  // Adds the keys that the last request has read and written.
  void add_keys(std::set<Bytes>& reads, std::set<Bytes>& writes) const;

  std::shared_ptr<const Query> begin_query(CommandWords command);
  const NaiveHistory& model() const { return model_; }
  // Whether the history of the prefix holds all entries after this one.
  bool holds_all_after(const Bytes& prefix, NaiveHistory::Id seen) const;
  void violation(const std::string& what) const { violation_("history: " + what); }

 private:
  void check_order(const kv::HistoryOrder& order, const kv::Response& response,
                   const Bytes& client);
  void check_writes(const kv::Request& request, const kv::Response& response, const Bytes& client);
  void note_keys(const CommandWords& command, const FlatReply& reply);
  void compare_entries(const kv::KvStore& store, const Bytes& prefix);
  void compare_indexes(const kv::KvStore& store) const;

  std::function<void(std::string)> violation_;
  std::function<UnixMs()> true_time_;
  ClientNames names_;
  NaiveHistory model_;
  std::map<Bytes, std::uint64_t> used_numbers_;  // by prefix
  std::set<Bytes> reads_;
  std::set<Bytes> writes_;
  std::vector<std::weak_ptr<Query>> queries_;
  bool has_changed_ = false;  // in this batch
  bool awaits_index_ = false;
};

}  // namespace steward::sim
