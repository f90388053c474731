// The commands that a connection has received and not yet taken. Those of an unauthenticated client
// are parsed one at a time, because what may follow depends on the answer. Not thread-safe.
#pragma once

#include <cstddef>
#include <deque>

#include "gateway/resp.h"

namespace steward::gateway {

class Backlog {
 public:
  void receive(BytesView bytes, bool is_authenticated);
  // The first command, or null if none is complete.
  const ParsedCommand* peek(bool is_authenticated);
  ParsedCommand take();
  void put_back(ParsedCommand parsed);
  void clear();

  bool empty() const { return commands_.empty() && unparsed_.empty(); }
  std::size_t size() const { return commands_.size(); }
  std::size_t cost() const { return cost_; }
  std::size_t unparsed_bytes() const { return parser_.held() + unparsed_.size(); }
  const RequestParser& parser() const { return parser_; }

 private:
  void parse(BytesView& bytes, bool is_authenticated);

  RequestParser parser_;
  std::deque<ParsedCommand> commands_;
  std::size_t cost_ = 0;
  Bytes unparsed_;
};

}  // namespace steward::gateway
