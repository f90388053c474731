#include "gateway/connection/backlog.h"

#include <algorithm>
#include <utility>

#include "gateway/commands/local_commands.h"

namespace steward::gateway {

void Backlog::receive(BytesView bytes, bool is_authenticated) {
  if (unparsed_.empty()) parse(bytes, is_authenticated);
  unparsed_ += bytes;
}

void Backlog::parse(BytesView& bytes, bool is_authenticated) {
  while (is_authenticated || commands_.empty()) {
    parser_.set_stranger(!is_authenticated);
    auto parsed = parser_.next(bytes);
    if (!parsed) {
      bytes = {};  // Nothing follows an error.
      return;
    }
    parsed->cost = std::min(parsed->cost, kMaxRequestCost);  // The rest was dropped.
    cost_ += parsed->cost;
    commands_.push_back(*std::move(parsed));
  }
}

const ParsedCommand* Backlog::peek(bool is_authenticated) {
  if (commands_.empty() && !unparsed_.empty())
    receive(std::exchange(unparsed_, {}), is_authenticated);
  if (commands_.empty()) return nullptr;
  ParsedCommand& next = commands_.front();
  if (next.row.spec == nullptr) next.row = look_up(next.command);
  return &next;
}

ParsedCommand Backlog::take() {
  ParsedCommand parsed = std::move(commands_.front());
  commands_.pop_front();
  cost_ -= parsed.cost;
  return parsed;
}

void Backlog::put_back(ParsedCommand parsed) {
  cost_ += parsed.cost;
  commands_.push_front(std::move(parsed));
}

void Backlog::clear() {
  commands_.clear();
  cost_ = 0;
  unparsed_ = {};
}

}  // namespace steward::gateway
