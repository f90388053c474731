// Beats is the clock by which a server times its leader (docs/protocols/pace.md#beats). It slows
// down with the site's network, disks and processors, and stands still while a quorum does not
// answer an echo. It is not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "common/time.h"
#include "protocol/signing/jobs.h"
#include "server/ordering/epoch_config.h"
#include "server/step/outbox.h"
#include "wire/pace.pb.h"

namespace steward::ordering {

// One beat lasts so long on fast machines. The clock advances by this much in every beat.
inline constexpr Duration kBeat = 2ms;
// No claim of another server makes a beat, or a disk sync, count as longer than this.
inline constexpr Duration kLongestBeat = 10s;

// A server whose timer is later than this was paused or overloaded, and then times its waits anew.
// The longest junk that a peer can send keeps it busy for less.
inline constexpr Duration kOwnStall = 200ms;

// Returns between 75 and 125 percent of the period. Nobody can foresee that without the nonce of
// this incarnation, so a faulty server cannot prepare for the moment at which it ends.
Duration varied_period(Duration period, std::uint64_t nonce, std::uint64_t round);

class Beats {
 public:
  static constexpr std::uint64_t kEchoTimer = 1;  // This is its number in TimerClass::kSynced.

  // Both references outlive this object.
  Beats(const EpochConfig& epoch, step::Outbox& box) : epoch_(epoch), box_(box) {}

  Duration now() const;
  // This is the real time that one beat takes at present.
  Duration length() const { return length_; }
  // Work that includes a signature of the site is measured in this longer beat.
  Duration length_with_signing() const { return std::max(length_, 2 * share_times_.median()); }
  // This server's own disk or processor needs so long, whatever its peers do.
  Duration own_work() const { return std::max(own_sync(), 2 * share_times_.median()); }
  // These convert a span on this clock into real time and back, at the present length.
  Duration to_real(Duration span) const { return span * length_.count() / kBeat.count(); }
  Duration from_real(Duration time) const { return time * kBeat.count() / length_.count(); }
  // Returns whether the clock has stood still for so long that an echo may have been lost.
  bool is_stalled() const;

  // The clock stops at this real time, at which the caller's timer is due. A server that is busy or
  // paused beyond it thus blames nobody for that.
  void stop_at(std::optional<Duration> time);
  // Sends an echo, or repeats one that may have been lost. The caller does this while it waits.
  void echo();
  // Has an echo sent at a later moment that nobody can foresee, to keep the length up to date.
  void keep_fresh();
  // The site has ordered so many new events in one batch. This includes keep_fresh().
  void on_ordered(std::size_t events);

  // Echoes and their answers carry this from now on.
  void set_condition(const wire::Condition& condition) { condition_ = condition; }
  wire::PaceMessage make_echo(std::uint64_t id) const;
  void answer(ServerId to, const wire::Echo& echo);
  void on_answer(ServerIndex from, const wire::EchoAnswer& answer);
  // Times the step's disk sync and its share of a signature. The owner calls it after everything
  // that may ask for those.
  void time_work();
  void on_signing_result(const site::SigningResult& result);
  void on_timer(std::uint64_t number);  // TimerClass::kSynced

 private:
  // This is the largest value of the last one or two seconds.
  class RecentPeak {
   public:
    void add(Duration value, Duration now);
    Duration at(Duration now) const;

   private:
    std::int64_t second_ = 0;
    std::array<Duration, 2> peaks_{};  // The first belongs to `second_`.
  };
  class LastFive {
   public:
    void add(Duration value);
    Duration median() const { return median_; }

   private:
    std::deque<Duration> values_;
    Duration median_{0};
  };
  struct Question {
    Duration began{0};
    Duration repeated{0};
    std::set<ServerIndex> answered;
  };
  struct PeerSync {
    std::uint64_t echo = 0;  // The peer last answered this one.
    Duration time{0};
  };

  void settle();
  void adapt_length();
  Duration own_sync() const;
  Duration sync_of_quorum() const;

  const EpochConfig& epoch_;
  step::Outbox& box_;
  Duration length_ = kBeat;
  Duration counted_{0};  // The clock showed this at the real time `counted_at_`.
  Duration counted_at_{0};
  std::optional<Duration> stops_at_;

  std::optional<wire::Condition> condition_;
  std::uint64_t echoes_ = 0;
  bool is_echo_planned_ = false;
  std::optional<Question> question_;
  LastFive echo_times_;
  Duration quick_echo_at_{0};  // The median was short then, or an echo far shorter than it.
  RecentPeak longest_echo_;
  RecentPeak most_work_;  // The events of one batch may take so long.

  std::optional<Duration> syncs_since_;
  Duration last_sync_{0};
  std::map<ServerIndex, PeerSync> peer_syncs_;

  std::optional<std::pair<site::StatementId, Duration>> timed_share_;
  LastFive share_times_;
};

}  // namespace steward::ordering
