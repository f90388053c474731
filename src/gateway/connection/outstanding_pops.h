// The blocking pops that a gateway has sent to be ordered. Nothing can cancel them, so it awaits
// their results even after their clients have been told that the deadline has passed
// (docs/protocols/collections.md#returning-elements). It does the same for the transactions in
// which workers may record the jobs that they have just taken.
//
// It reads no clock: times count from any fixed instant. Not thread-safe. Make it with make_shared.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>

#include "client/connect/backend.h"
#include "common/time.h"
#include "gateway/connection/element_returns.h"

namespace steward::gateway {

class OutstandingPops : public std::enable_shared_from_this<OutstandingPops> {
 public:
  // Its receiver has to deliver the elements, or to add them to returns().
  using Callback = std::function<void(Result<connect::Answer>, std::optional<PoppedElements>)>;

  static constexpr Duration kStalledAfter = 5s;
  static constexpr Duration kTimeToRecord = 5s;

  // `backend` and `seen` outlive it.
  OutstandingPops(connect::Backend& backend, Sequence& seen)
      : backend_(backend), returns_(std::make_shared<ElementReturns>(backend, seen)) {}

  // Returns the callback for Backend::submit_without_deadline. `done` is called once. A transaction
  // has no `pop`.
  connect::Backend::Callback add(std::optional<OrderedPop> pop, Duration now, Callback done);
  // Call it every second. It fails the callbacks of the pops that have waited for `deadline`.
  void tick(Duration now, Duration deadline);

  // Clients that give up and try again must not add pops for as long as an outage lasts.
  bool admits_more() const { return !is_stalled_ && !returns_->is_full(); }
  std::size_t size() const { return pops_.size(); }
  bool is_idle() const { return pops_.empty() && returns_->held() == 0; }
  ElementReturns& returns() { return *returns_; }

 private:
  struct Entry {
    std::optional<OrderedPop> pop;
    Duration sent_at{};
    Callback done;  // It is empty after the deadline.
  };

  void on_answer(std::list<Entry>::iterator place, Result<connect::Answer> answer);
  void probe_cluster();
  void note_progress();

  connect::Backend& backend_;
  const std::shared_ptr<ElementReturns> returns_;
  std::list<Entry> pops_;  // the oldest first
  Duration ticked_at_{};
  Duration progress_at_{};
  bool is_stalled_ = false;
  bool is_probing_ = false;
};

}  // namespace steward::gateway
