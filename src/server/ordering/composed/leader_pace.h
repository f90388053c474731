// LeaderPace times each event that waits for the local leader, shows the site those that wait long,
// and complains when the leader's debt has reached its budget
// (docs/protocols/pace.md#the-local-leader). It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "protocol/agreement/core.h"
#include "protocol/site/event_queue.h"
#include "protocol/site/machine_outputs.h"
#include "server/ordering/composed/shown_events.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/pace/debt.h"
#include "server/ordering/pace/overtaking.h"
#include "server/ordering/shared_parts.h"
#include "server/step/timer.h"

namespace steward::ordering {

class LeaderPace {
 public:
  static constexpr Duration kAllowance = 16 * kBeat;

  struct Position {
    agreement::Progress local;
    bool votes = false;
    bool is_current = false;  // This server knows what its site has to order.
    bool site_leads = false;
    site::BatchNumber first_needed = 0;  // No message waits for the signature of an earlier batch.
  };

  // All references outlive this object.
  LeaderPace(const EpochConfig& epoch, site::EventQueue& queue, SharedParts& shared,
             ShownEvents& shown, step::Outbox& box);

  // The machine has executed a batch with these outputs.
  void on_ordered(const site::LmOutputs& outputs, const Position& now);
  void on_share_made(site::BatchNumber batch);
  void on_timer();  // TimerClass::kLeaderPace
  // Returns whether the next look may find an event late. The owner then first drops the events
  // that need not be ordered any more.
  bool is_pressing() const;
  // Returns true if this server is to leave its view.
  [[nodiscard]] bool finish_step(const Position& now);
  void add_status(wire::PaceStatus& status) const;

 private:
  // The times in this class are on the clock of beats, except where they are called real. The head
  // of a queue is what has its present stamp (site::EventQueue::Waiting).
  struct Head {
    std::uint64_t stamp = 0;
    Duration began{0};
    Duration real_wait{0};
    Sequence committed = 0;
    std::optional<Duration> shown = {};
    std::optional<Duration> shown_large = {};
    std::uint64_t batches_when_shown = 0;
    std::uint64_t first_turn = 0;  // From this turn on, the leader must know of it.
  };
  struct Watched {
    Head head;
    bool was_held = false;
    Duration released{0};
    Duration spare_at{0};  // A correct leader could still postpone the queue then.
    Duration shown_all{0};
  };
  struct Account {
    Debt debt;
    std::optional<Duration> deadline = {};  // The first event becomes overdue then.
    Duration charged{0};                    // This real time was charged since the last batch.
  };

  void follow_view(const Position& now);
  bool judges(const Position& now) const;
  void follow_shares(const Position& now);
  void charge();
  // Returns whether the wait is long enough for an echo.
  bool expect_by(Account& account, Duration since, Duration allowance);
  // Returns how long the head of this queue may need to reach the leader.
  Duration travel_time(const site::EventQueue::Waiting& queue) const;
  void look(const Position& now);
  // Returns when the wait of this queue began, or nullopt if the leader need not serve it.
  std::optional<Duration> watch(const site::EventQueue::Waiting& queue, Watched& watched,
                                const Position& now);
  Duration postponement(const site::EventQueue::Waiting& queue) const;
  bool is_overtaken(Head& head) const;
  void plan_showing(Watched& watched, Duration since, const Debt& debt);
  void show_large(site::EventQueue::Waiting queue, Head& head, ServerIndex leader);
  void show();
  void show_later_events(const site::EventQueue::Waiting& queue, std::size_t share);

  const EpochConfig& epoch_;
  const site::EventQueue& queue_;
  SharedParts& shared_;
  Beats& beats_ = shared_.beats;
  ShownEvents& shown_;
  step::Outbox& box_;
  step::Timer timer_;
  Overtaking overtaking_;
  Account usual_;
  Account throttled_;  // for the clients that a correct leader may throttle

  View view_ = 0;
  Duration judged_since_{0};
  Duration saturated_at_{0};  // The leader has last completed a batch's worth of new events then.
  Duration ordered_at_{0};
  // This server has made its shares of these batches, at those times, and lacks enough others.
  std::map<site::BatchNumber, Duration> unsigned_;
  Duration charged_until_{0};
  Duration charged_until_real_{0};
  Duration unwatched_{0};  // This real time has been counted, but not yet added to the heads.
  bool needs_look_ = false;
  std::map<Bytes, Watched> watched_;       // by the names of the queues
  std::map<std::uint64_t, bool> to_show_;  // by stamp: whether to show more than the head
};

}  // namespace steward::ordering
