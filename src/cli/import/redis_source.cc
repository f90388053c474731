#include "cli/import/redis_source.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "cli/import/read_budget.h"
#include "cli/import/redis_walk.h"
#include "cli/import/server_watch.h"
#include "common/wall_clock.h"
#include "process/output.h"

namespace steward::cli::importing {
namespace {

constexpr UnixMs kNotableSkewMs = 2000;
// It covers the drift of the clocks during an import, and deadlines that come from a time to live.
constexpr UnixMs kClockMarginMs = 100;
// The free memory of a server that is in use changes during a walk.
constexpr Duration kLifetimeOfFacts = 100ms;

ServerFacts ask_for_facts(RedisConnection& redis) {
  redis.send({"INFO"});
  return ServerFacts(redis.replies().bulk());
}

// Each step has a new connection, because the server may close one that is idle.
class RedisSource final : public Source {
 public:
  RedisSource(const RedisOptions& options, ServerWatch watch, UnixMs lead)
      : options_(options),
        database_{options.address.database},
        watch_(std::move(watch)),
        lead_(lead) {}

  Status walk(const Walk& walk, Findings& findings) override {
    RedisConnection redis(options_);
    observe(redis);
    bool seeks_field_deadlines = false;
    for (const auto& [number, keyspace] : watch_.latest().databases()) {
      if (number == database_.number()) {
        seeks_field_deadlines = keyspace.hashes_with_deadlines > 0;
      } else {
        database_.report_other(number, findings);
      }
    }
    if (const auto functions = watch_.latest().number("number_of_functions").value_or(0)) {
      findings.add(Finding::kFunctions, std::to_string(functions));
    }
    const auto budget = [&] {
      if (std::chrono::steady_clock::now() - observed_at_ > kLifetimeOfFacts) observe(redis);
      return ReadBudget(watch_.latest());
    };
    const RedisReading reading{budget, seeks_field_deadlines, options_.risks_evictions};
    Status walked = walk_redis(redis, reading, walk, findings);
    if (!walked) return walked;
    observe(redis);
    return redis.status();
  }

  Result<bool> check_unchanged() override {
    RedisConnection redis(options_);
    observe(redis);
    if (Status answered = redis.status(); !answered) return answered.error();
    return watch_.check_writes();
  }

  Doubts& doubts() override { return watch_.doubts(); }
  bool is_verified() const override { return watch_.is_verified(); }
  UnixMs now() const override { return wall_clock() + lead_ + kClockMarginMs; }

 private:
  // A failure is kept in the connection.
  void observe(RedisConnection& redis) {
    ServerFacts facts = ask_for_facts(redis);
    observed_at_ = std::chrono::steady_clock::now();
    if (!redis.replies().ok()) return;
    if (Status fit = watch_.observe(std::move(facts)); !fit) redis.replies().fail(fit.error());
  }

  const RedisOptions options_;
  const Database database_;
  ServerWatch watch_;
  std::chrono::steady_clock::time_point observed_at_;
  const UnixMs lead_;  // The server's clock is ahead of this machine's by at most so much.
};

}  // namespace

Result<std::unique_ptr<Source>> open_redis_source(const RedisOptions& options,
                                                  bool allows_incomplete) {
  RedisConnection redis(options);
  ServerFacts facts = ask_for_facts(redis);
  if (Status answered = redis.status(); !answered) return answered.error();
  const std::string name = options.address.name();
  if (facts.text("redis_mode") == "sentinel" || facts.text("server_mode") == "sentinel") {
    return bad_input(name + " is a Sentinel: give the address of the primary that it watches");
  }
  if (facts.text("cluster_enabled") == "1" && !options.is_shard) {
    return bad_input(name +
                     " is a node of a Redis Cluster, and has only a part of the keys: import from "
                     "each primary node in turn, with --shard");
  }
  // A server that is full gets no further command, because each can make it evict keys.
  ServerWatch watch({options.address.database}, allows_incomplete);
  if (Status fit = watch.observe(std::move(facts)); !fit) return fit.error();
  const UnixMs before = wall_clock();
  redis.send({"TIME"});
  const UnixMs time = redis.read_time();
  if (Status answered = redis.status(); !answered) return answered.error();
  if (time + kNotableSkewMs < before || time > wall_clock() + kNotableSkewMs) {
    process::remark(
        "warning: the source's clock differs from this machine's by {} s. Deadlines are copied as "
        "times of day, so keys will expire that much {}\n",
        (std::max(time, before) - std::min(time, before)) / 1000,
        time < before ? "earlier" : "later");
  }
  return {std::make_unique<RedisSource>(options, std::move(watch), time - std::min(time, before))};
}

}  // namespace steward::cli::importing
