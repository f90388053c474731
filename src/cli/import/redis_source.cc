#include "cli/import/redis_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <sstream>
#include <string>
#include <utility>

#include "cli/import/redis_walk.h"
#include "common/wall_clock.h"
#include "process/output.h"

namespace steward::cli::importing {
namespace {

constexpr UnixMs kNotableSkewMs = 2000;
// It covers the drift of the clocks during an import, and deadlines that come from a time to live.
constexpr UnixMs kClockMarginMs = 100;

// Returns the number that follows the label, or 0.
std::uint64_t number_after(BytesView text, BytesView label) {
  std::uint64_t number = 0;
  if (const std::size_t at = text.find(label); at != BytesView::npos) {
    std::from_chars(text.data() + at + label.size(), text.data() + text.size(), number);
  }
  return number;
}

// The reply to INFO.
struct ServerFacts {
  Bytes text;
  std::map<std::uint64_t, std::string> databases = {};  // the line of each that has keys

  bool has_line(const std::string& line) const {
    return text.find("\n" + line + "\r") != Bytes::npos;
  }
  std::uint64_t writes() const { return number_after(text, "\nrdb_changes_since_last_save:"); }

  BytesView line_of(const std::string& field) const {
    const BytesView rest =
        BytesView(text).substr(std::min(text.find("\n" + field + ":"), text.size()));
    return rest.substr(0, rest.find('\r'));
  }
  // A save or a restart resets the count of writes.
  bool continues_count_of(const ServerFacts& earlier) const {
    for (const char* field :
         {"run_id", "rdb_saves", "rdb_last_save_time", "rdb_bgsave_in_progress"}) {
      if (line_of(field) != earlier.line_of(field)) return false;
    }
    return writes() >= earlier.writes();
  }
};

ServerFacts ask_for_facts(RedisConnection& redis) {
  redis.send({"INFO"});
  ServerFacts facts{redis.replies().bulk()};
  std::istringstream lines(facts.text);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("db") && number_after(line, ":keys=") > 0) {
      facts.databases[number_after(line, "db")] = line;
    }
  }
  return facts;
}

// Each step has a new connection, because the server may close one that is idle.
class RedisSource final : public Source {
 public:
  RedisSource(const RedisOptions& options, ServerFacts facts, UnixMs lead)
      : options_(options),
        database_{options.address.database},
        latest_(std::move(facts)),
        lead_(lead) {}

  Status walk(const Walk& walk, Findings& findings) override {
    RedisConnection redis(options_);
    const ServerFacts facts = ask_for_facts(redis);
    for (const auto& [number, line] : facts.databases) {
      if (number != database_.number()) {
        findings.add(database_.finding_for_others(), std::to_string(number));
      } else if (const std::uint64_t hashes = number_after(line, "subexpiry=") +
                                              number_after(line, "keys_with_volatile_items=")) {
        findings.add(Finding::kFieldDeadlines, fmt::format("in {} of the keys", hashes));
      }
    }
    if (const std::uint64_t functions = number_after(facts.text, "\nnumber_of_functions:")) {
      findings.add(Finding::kFunctions, std::to_string(functions));
    }
    const bool has_long_strings = longest_string_.value_or(kLongStringBytes) >= kLongStringBytes;
    Walk measuring = walk;
    measuring.visit = [&](Piece piece) {
      if (piece.key.is_string())
        longest_string_ = std::max(longest_string_.value_or(0), piece.key.size);
      return walk.visit(std::move(piece));
    };
    return walk_redis(redis, has_long_strings, measuring, findings);
  }

  // The server's count also shows a write to a key that was compared already. It says nothing if it
  // includes other databases, or the expiries that a replica gets as deletions.
  Result<bool> check_unchanged() override {
    RedisConnection redis(options_);
    const ServerFacts earlier = std::exchange(latest_, ask_for_facts(redis));
    if (Status answered = redis.status(); !answered) return answered.error();
    const bool is_continued = latest_.continues_count_of(earlier);
    const std::uint64_t growth = latest_.writes() - std::min(latest_.writes(), earlier.writes());
    if (counts_our_writes(earlier) && counts_our_writes(latest_)) {
      if (growth == 0) return is_continued;
      return source_has_changed(fmt::format("its count of writes has grown by {}", growth));
    }
    if ((growth > 0 || !is_continued) && !std::exchange(has_warned_, true)) {
      process::remark(
          "warning: the source's count of writes has changed. It is a replica or has other "
          "databases, so the import may miss a write: make sure that its writers were stopped\n");
    }
    return true;
  }

  UnixMs now() const override { return wall_clock() + lead_ + kClockMarginMs; }

 private:
  bool counts_our_writes(const ServerFacts& facts) const {
    return facts.has_line("role:master") &&
           facts.databases.size() == facts.databases.count(database_.number());
  }

  const RedisOptions options_;
  const Database database_;
  ServerFacts latest_;
  const UnixMs lead_;  // The server's clock is ahead of this machine's by at most so much.
  std::optional<std::uint64_t> longest_string_;
  bool has_warned_ = false;
};

}  // namespace

Result<std::unique_ptr<Source>> open_redis_source(const RedisOptions& options) {
  RedisConnection redis(options);
  ServerFacts facts = ask_for_facts(redis);
  const std::string name = options.address.name();
  if (facts.has_line("redis_mode:sentinel") || facts.has_line("server_mode:sentinel")) {
    return bad_input(name + " is a Sentinel: give the address of the primary that it watches");
  }
  if (facts.has_line("cluster_enabled:1") && !options.is_shard) {
    return bad_input(name +
                     " is a node of a Redis Cluster, and has only a part of the keys: import from "
                     "each primary node in turn, with --shard");
  }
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
  if (facts.has_line("master_link_status:down")) {
    process::remark("warning: the source is a replica without its primary, so it may be stale\n");
  }
  return {std::make_unique<RedisSource>(options, std::move(facts), time - std::min(time, before))};
}

}  // namespace steward::cli::importing
