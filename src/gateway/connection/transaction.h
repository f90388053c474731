// The commands that a connection queues after MULTI, until EXEC has handed the last of them to a
// round. That may take several turns. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "common/check.h"
#include "gateway/connection/watched_keys.h"
#include "gateway/resp.h"
#include "service/request/request_limits.h"

namespace steward::gateway {

class Transaction {
 public:
  bool is_open() const { return is_open_; }
  bool is_running() const { return !is_open_ && !commands_.empty(); }
  bool has_failed() const { return has_failed_; }
  const std::vector<ParsedCommand>& commands() const { return commands_; }
  std::size_t cost() const { return cost_; }

  void open() { is_open_ = true; }
  void note_refusal() { has_failed_ |= is_open_; }
  // It fails if the command does not fit into one request with the others and the watched keys.
  [[nodiscard]] bool queue(ParsedCommand parsed, const WatchedKeys& watched) {
    const bool fits = watched.bytes() + cost_ + parsed.cost <= kMaxRequestCost &&
                      commands_.size() + (watched.empty() ? 0 : 1) < kv::kMaxRequestCommands;
    has_failed_ |= !fits;
    if (!fits) return false;
    cost_ += parsed.cost;
    commands_.push_back(std::move(parsed));
    return true;
  }

  void run() {
    STEWARD_CHECK(is_open_ && !has_failed_);
    is_open_ = false;
    std::ranges::reverse(commands_);
  }
  const ParsedCommand& next() const { return commands_.back(); }
  ParsedCommand take_next() {
    STEWARD_CHECK(is_running());
    ParsedCommand parsed = std::move(commands_.back());
    commands_.pop_back();
    cost_ -= parsed.cost;
    if (commands_.empty()) commands_.shrink_to_fit();
    return parsed;
  }

 private:
  std::vector<ParsedCommand> commands_;  // While it runs, the next one is last.
  std::size_t cost_ = 0;
  bool is_open_ = false;
  bool has_failed_ = false;
};

}  // namespace steward::gateway
