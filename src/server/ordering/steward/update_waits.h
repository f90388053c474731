// UpdateWaits records since when a server of the Steward protocol has waited for each update, and
// shows its site some of them, so that enough servers can judge the representative
// (docs/protocols/pace.md#the-steward-protocol). All times are real. It is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "server/ordering/steward/update_pool.h"

namespace steward::ordering {

class UpdateWaits {
 public:
  // So many updates that one server has shown are timed at once.
  static constexpr std::size_t kMostShown = 8;

  // An update is overdue if it has waited since before one of these times.
  struct Deadlines {
    Duration usual{0};
    Duration behind_full_window{0};
  };

  // All references outlive this object.
  UpdateWaits(const EpochConfig& epoch, const step::OrderState& order, const UpdatePool& pool,
              const site::UpdateWindow& window, step::Outbox& box)
      : epoch_(epoch), order_(order), pool_(pool), window_(window), box_(box) {}

  // The pool has been given the update before each of these two calls.
  void on_client_update(const verify::CheckedUpdate& update, bool shows_at_once);
  void on_shown(ServerIndex by, const verify::ForwardedUpdates& in, ServerId leader);
  // So many more batches with new updates have been executed.
  void on_batches(std::uint64_t batches) { batches_ += batches; }

  void forget_ordered();
  // This call precedes giving the updates to the pool.
  void forget_ordered_among(const verify::ForwardedUpdates& in);
  // Returns whether an update is overdue, and shows the site those that are.
  bool show_overdue(const Deadlines& deadlines);
  bool empty() const { return waits_.empty(); }

 private:
  struct Wait {
    Bytes update;  // This is empty once the site has been shown it.
    ServerIndex source = 0;
    Duration since{0};
    std::uint64_t batches_before = 0;
  };

  bool is_timed(const site::UpdateKey& key) const;
  Bytes take_to_show(Wait& wait);
  void release(const Wait& wait);

  const EpochConfig& epoch_;
  const step::OrderState& order_;
  const UpdatePool& pool_;
  const site::UpdateWindow& window_;
  step::Outbox& box_;
  std::map<site::UpdateKey, Wait> waits_;
  std::size_t bytes_ = 0;                     // of the updates in `waits_`
  std::map<ServerIndex, std::size_t> shown_;  // counts the shown entries by their source
  std::uint64_t batches_ = 0;
};

}  // namespace steward::ordering
