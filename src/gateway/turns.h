// Takes pieces of work one at a time, with whatever else is ready in between. A handshake of TLS
// takes a millisecond: a crowd of clients that come at once delays nobody by more than one of them.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "gateway/host.h"

namespace steward::gateway {

// Make it with make_shared. The pieces that still wait when it ends are dropped.
class Turns : public std::enable_shared_from_this<Turns> {
 public:
  explicit Turns(Host& host) : host_(host) {}

  void add(std::function<void()> piece) {
    pieces_.push_back(std::move(piece));
    if (pieces_.size() == 1) next();
  }

 private:
  void next() {
    host_.post(while_alive(this, [this] {
      pieces_.front()();
      pieces_.pop_front();
      if (!pieces_.empty()) next();
    }));
  }

  Host& host_;
  std::deque<std::function<void()>> pieces_;
};

}  // namespace steward::gateway
