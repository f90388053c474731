// Decides when this server reports its clock, so that agreed time passes the service's deadlines,
// and each second once it ticks (docs/protocols/time-and-scripts.md). Reports also drive an
// upgrade: one that names this program's cluster version raises it, and further ones cause the
// batches that move old data to disk. It does nothing while there is no such work. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>

#include "crypto/signature.h"
#include "server/ordering/epoch_config.h"
#include "server/replica/upgrade.h"
#include "server/state/execution.h"
#include "server/step/timer.h"
#include "server/verify/inbound.h"
#include "wire/sessions.h"

namespace steward::replica {

class ClockReporter {
 public:
  static constexpr Duration kInterval = 80ms;  // between looks at the clock, and between reports
  // For so long the other servers rely on those whose clocks gave the present agreed time.
  static constexpr Duration kPatience = 1s;

  // All references outlive it. Without a signer it never reports.
  ClockReporter(const ordering::EpochConfig& epoch, std::shared_ptr<const crypto::Signer> signer,
                const state::Execution& execution, const Upgrade& upgrade, step::Outbox& box);

  void finish_step();
  // TimerClass::kClock. Returns a report that the caller has to submit like a client's update.
  std::optional<verify::CheckedUpdate> on_timer(UnixMs clock);
  // For how long the oldest deadline that agreed time has not passed was overdue at the last
  // timer. It reads no records, so it may be called outside a step.
  UnixMs lag_ms() const { return lag_ms_; }

 private:
  // The clock reading from which on a report is of use, if there is one.
  std::optional<UnixMs> due_at(UnixMs clock) const;
  std::optional<UnixMs> next_deadline(UnixMs after, bool ticks) const;
  bool awaits_report() const;
  UnixMs lag_at(UnixMs clock) const;
  bool owes_raise() const { return upgrade_.owes_raise(execution_.rules()); }
  bool may_have_work() const;
  std::uint64_t next_session() const;
  std::optional<verify::CheckedUpdate> report(UnixMs clock);
  void wait(Duration time);

  const ordering::EpochConfig& epoch_;
  const Bytes& key_;
  const std::shared_ptr<const crypto::Signer> signer_;
  const state::Execution& execution_;
  const Upgrade& upgrade_;
  step::Outbox& box_;
  step::Timer timer_;
  std::array<std::uint64_t, wire::kClockSessions> timestamps_{};  // last used in each session
  std::uint64_t session_ = 0;  // of the last report, or 0 before the first
  UnixMs reported_ = 0;
  UnixMs lag_ms_ = 0;
  UnixMs busy_since_ = 0;  // the clock when it last began to have work, or 0 while it has none
  Sequence position_ = 0;
  UnixMs tick_ = 0;  // The whole seconds of agreed time, when it last looked.
  // These are sums of timer periods, because the time of day may jump.
  Duration since_report_ = kPatience;
  Duration since_batch_{0};
  Duration since_tick_{0};
  Duration rest_{0};  // It grows while a report is under way, and shrinks half as fast afterwards.
};

}  // namespace steward::replica
