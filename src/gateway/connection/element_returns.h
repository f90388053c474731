// Puts back the elements of blocking pops whose replies could not be written
// (docs/protocols/collections.md#returning-elements). A request is repeated only if it is known to
// have changed nothing. It reads no clock. Not thread-safe. Make it with make_shared.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string_view>

#include "client/connect/backend.h"
#include "gateway/connection/popped_elements.h"
#include "net/occasional_log.h"

namespace steward::gateway {

class ElementReturns : public std::enable_shared_from_this<ElementReturns> {
 public:
  static constexpr std::size_t kMaxBytes = 64 << 20;
  static constexpr std::size_t kMaxRequests = 16;

  // `backend` and `seen` outlive it. It raises `seen`, so that later reads find the elements.
  ElementReturns(connect::Backend& backend, Sequence& seen) : backend_(backend), seen_(seen) {}

  void add(PoppedElements elements);
  // Call it every second. It repeats some of the requests that the servers have refused.
  void retry();
  // Logs and counts elements that may be lost.
  void note_loss(std::size_t count, std::string_view why);

  bool is_full() const { return bytes_ > kMaxBytes; }
  std::size_t held() const { return held_; }  // These three count elements.
  std::uint64_t returned() const { return returned_; }
  std::uint64_t lost() const { return lost_; }

 private:
  using Queue = std::list<PoppedElements>;

  void send_waiting();
  void on_answer(Queue::iterator one, const Result<connect::Answer>& answer);
  void on_refusal(Queue::iterator one, const Error& error);
  void erase(Queue::iterator one);

  connect::Backend& backend_;
  Sequence& seen_;
  Queue waiting_;
  Queue sent_;
  Queue refused_;
  std::size_t bytes_ = 0;
  std::size_t refused_bytes_ = 0;
  std::size_t held_ = 0;
  std::uint64_t returned_ = 0;
  std::uint64_t lost_ = 0;
  net::OccasionalLog return_log_;
  net::OccasionalLog refusal_log_{std::chrono::seconds(60)};
  net::OccasionalLog loss_log_;
};

}  // namespace steward::gateway
