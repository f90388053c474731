// How a server shares its time among client keys (docs/protocols/admission-control.md). A batch
// takes as long for all who are in it or behind it, so a place at the head of the queue does little
// for a client that asks for little. While such a one is slowed, those that use a multiple of what
// it does take turns with it: they rest for somewhat longer than they have run.
//
// Reads no clock. Not thread-safe.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>

#include "common/bytes.h"
#include "common/time.h"
#include "site/application.h"

namespace steward::runtime {

class TimeShares {
 public:
  using Clock = std::chrono::steady_clock;
  using Time = Clock::time_point;

  explicit TimeShares(Duration longest_rest) : longest_rest_(longest_rest) {}

  // An update has come here, and has been answered.
  void asked(const site::UpdateKey& key, Time now);
  void answered(const site::UpdateKey& key, Time now);

  // The service has taken `work` for a request of so many bytes, its result included.
  void executed(const Bytes& client, std::size_t bytes, Duration work, Time now);
  // The same of a read. Says when the next one of this client is due.
  Time read(const Bytes& client, std::size_t bytes, Duration work, Time now);

  // Whose updates are not to be proposed now, whose reads are not due, and until when both hold
  // unless something happens.
  const std::set<Bytes>& resting(Time now);
  const std::set<Bytes>& resting_readers(Time now);
  std::optional<Time> next_change() const;

  std::uint64_t rests() const { return rests_; }

 private:
  struct Client {
    double used = 0;  // microseconds, fading
    Time served;
    Time next_read;
    // One update at a time is timed.
    std::optional<site::UpdateKey> timed;
    Time asked;
    // The shortest waits: since `period`, and in the period before.
    Time period;
    Clock::duration best = Clock::duration::max();
    Clock::duration best_before = Clock::duration::max();
  };

  static double usage(const Client& client, Time now);
  static bool yields(const Client& greedy, const Client& modest, Time now);
  static bool was_slow(Client& client, Time now);
  Time rest_ends() const;
  Client& charge(const Bytes& client, Duration cost, Time now);

  const Duration longest_rest_;
  std::map<Bytes, Client> clients_;
  std::set<Bytes> resting_;
  std::set<Bytes> resting_readers_;
  Time running_since_;  // the end of the last rest
  Time resting_since_;
  Time ran_until_;  // what was under way when the rest began runs on
  std::uint64_t rests_ = 0;
};

}  // namespace steward::runtime
