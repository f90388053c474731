// ServerCatchUp lets a server of the Steward protocol follow the order while it fetches a state or
// lags by more than its window (docs/protocols/steward.md#catching-up). It keeps the later batches
// in a backlog, asks for those that it misses, and gives them to the core once it can take them.
// While batches are large, it also asks other sites for those within the window, in place of the
// core.
//
// Nothing here is replicated or outlives the process, and nothing here leads to a vote. It is not
// thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "server/ordering/steward/batch_executor.h"
#include "server/ordering/steward/kept_batches.h"
#include "wire/bulk.h"

namespace steward::ordering {

class ServerCatchUp {
 public:
  // All arguments outlive this object. Without a store, it does nothing.
  ServerCatchUp(const EpochConfig& epoch, const step::OrderState& order, site::BacklogStore* store,
                BatchExecutor& executor, step::Outbox& box)
      : epoch_(epoch),
        order_(order),
        store_(store),
        executor_(executor),
        box_(box),
        times_(epoch.cluster) {}

  // The server fetches the state of this checkpoint, or none if it is 0.
  void on_fetch_target(Sequence target);
  // The core is given these messages too.
  void on_site_message(ServerId from, const hierarchy::SiteWordPtr& message);
  void on_ordered(const hierarchy::Message& ordered);
  void on_timer(std::uint64_t number);  // TimerClass::kCatchUp
  void finish_step();

  // Whether the backlog will bring the server up to date, so that it needs no newer state. One that
  // cannot execute as fast as batches come needs it all the same.
  bool suffices() const { return target_ == 0 && has_next() && behind() <= most_behind_; }
  bool is_active() const { return target_ > 0 || kept_.has_value(); }
  // New Proposals arrive, but this server cannot execute them until it has fetched a state.
  bool is_served_during_fetch() const { return target_ > 0 && box_.now() - proposed_at_ < grace(); }
  void add_status(wire::StatusReply& reply) const;

 private:
  struct Answer {
    Sequence batches = 0;
    std::size_t bytes = 0;
  };

  Sequence executed() const { return order_.executed(); }
  bool has_next() const { return kept_ && kept_->followed_from(executed()) > executed(); }
  Sequence behind() const {
    return kept_ ? std::max(kept_->highest(), executed()) - executed() : 0;
  }
  Sequence followed() const;
  Sequence window_end() const;
  bool keeps(Sequence n) const;
  bool is_asking() const;
  bool asks_for_core() const { return target_ == 0 && is_asking(); }
  void note(Sequence n, const wire::BatchPtr& batch);
  void begin_beyond_window(Sequence n, bool is_proposal);
  void on_checkpoint(const hierarchy::SiteWordPtr& checkpoint);
  void on_proposal(Sequence n);
  void on_tick();
  void await_more();
  void await_part(Sequence after, Sequence last, Duration since);
  bool has_awaited_part() const;
  Duration grace() const;
  Duration answer_time() const;
  Duration turn_time() const { return grace() + answer_time(); }
  std::optional<ServerId> take_turn();
  std::vector<ServerId> sources() const;
  void ask_source();
  void ask(std::vector<ServerId> servers);
  void execute_some();
  bool is_finished() const;

  const EpochConfig& epoch_;
  const step::OrderState& order_;
  site::BacklogStore* const store_;
  BatchExecutor& executor_;
  step::Outbox& box_;
  const wire::BulkTimes times_;

  std::optional<KeptBatches> kept_;
  Sequence floor_ = 0;  // Nothing up to here is kept.
  Sequence target_ = 0;
  Sequence most_behind_ = 0;
  // A fetch begins with the checkpoint that was shown last, or moves to the newest one.
  hierarchy::SiteWordPtr last_shown_;
  hierarchy::SiteWordPtr newest_shown_;
  hierarchy::SiteWordPtr target_proof_;
  Duration next_showing_{0};

  Sequence heard_ = 0;     // by the highest vote
  Sequence proposed_ = 0;  // by the highest Proposal
  Duration proposed_at_{0};
  Sequence overdue_ = 0;  // No link will bring the batches up to here.
  std::size_t largest_batch_bytes_ = 0;
  // The next part of a gap consists of the batches after part_begin_, up to awaited_.
  Sequence part_begin_ = 0;
  Sequence awaited_ = 0;
  std::map<Sequence, std::size_t> part_bytes_;  // of its batches, and of up to a window after it
  std::uint64_t round_ = 0;                     // of the last request for this part
  Duration awaited_since_{0};                   // It lies ahead while an answer is given time.
  Duration next_asking_{0};
  Sequence asked_from_ = 0;
  std::uint64_t attempt_ = 0;
  std::optional<ServerId> source_;  // that was asked last in another site
  Duration source_since_{0};
  bool has_source_helped_ = false;      // since then
  std::map<ServerId, Answer> answers_;  // as far as they have arrived

  bool has_new_gap_ = false;  // A Proposal has begun the backlog since the last tick.
  bool is_ticking_ = false;
  bool waits_for_disk_ = false;
};

}  // namespace steward::ordering
