// Executes the requests for keys that begin with '#' once more, in the agreed order and on
// NaiveCollections. It is a violation if the real store replies otherwise, keeps records when all
// collections are gone, or grows needlessly by a removal from a sorted set. One thread uses it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "service/store/kv_store.h"
#include "sim/checks/job_ledger.h"
#include "sim/checks/naive_collection.h"

namespace steward::sim {

FlatReply flatten(const kv::Value& reply);

class CollectionCheck {
 public:
  // What a command of the last request has done. A script stands as the command that it gives.
  struct Step {
    CommandWords command;
    bool is_script = false;
    bool has_written = false;
    // These describe its first key before and after the whole request.
    std::optional<char> type_before = {};
    bool had_deadline = false;
    bool exists_after = false;
  };
  // It collects the replies that a read could get, for as long as somebody holds it.
  struct Query {
    CommandWords command;
    std::set<FlatReply> replies = {};
  };

  explicit CollectionCheck(std::function<void(std::string)> violation)
      : violation_(std::move(violation)) {}

  // The checker's own store calls the first after each request, and the second after anything else
  // that may change its time or its log.
  void executed(BytesView payload, const Bytes& result, const kv::KvStore& store);
  void follow(kv::KvStore& store);
  // Call it after executed(), with the bytes that the store used before that request.
  void check_growth(const kv::KvStore& store, std::uint64_t used_before) const;

  std::shared_ptr<const Query> begin_query(CommandWords command);
  void violation(const std::string& what) const { violation_("collections: " + what); }
  const std::vector<Step>& steps() const { return steps_; }
  JobLedger& jobs() { return jobs_; }
  const JobLedger& jobs() const { return jobs_; }
  bool exists(const Bytes& key) const { return keys_.contains(key); }
  bool has_news_for(const CommandWords& read_of_stream) const;
  std::size_t empty_pops(const Bytes& key) const {
    return empty_pops_.contains(key) ? empty_pops_.at(key) : 0;
  }
  std::uint64_t log_end() const { return log_end_; }

 private:
  Step step_of(const kv::Command& command) const;
  void check(Step& step, const kv::Value& reply);
  void follow_job(const kv::Request& request, const kv::Value& reply);
  FlatReply perform(const CommandWords& command, const FlatReply& told = {});
  FlatReply perform_on_key(const CommandWords& command);
  FlatReply move_element(const Bytes& from, const Bytes& to);
  std::uint64_t changes_of_stream(const Bytes& key) const;
  void answer_queries();

  std::function<void(std::string)> violation_;
  JobLedger jobs_{violation_};
  std::map<Bytes, NaiveCollection> keys_;
  std::map<Bytes, std::size_t> empty_pops_;  // how often BLPOP has found each key missing
  std::vector<Step> steps_;
  std::vector<std::weak_ptr<Query>> queries_;
  UnixMs request_time_ = 0;
  std::uint64_t log_end_ = 0;
};

}  // namespace steward::sim
