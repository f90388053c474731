// Users at every site who compete for a few leases. They take one with SET NX PX, and then extend
// it with a script, release it with DELIFEQ or WATCH, or let it expire. It is a violation if two of
// them may ever believe that they hold the same lease, although their clocks are sometimes ahead.
// With Feature::kOwnTime it is also one if a user finds its lease after the deadline, or if its
// TIME goes back. They send as the client library does, which must never report that another
// request has spent the key's budget of work.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "service/exchange/exchange.h"
#include "sim/workloads/site_clients.h"

namespace steward::sim {

class LeaseUsers {
 public:
  // Workload::other_requests must leave room for them.
  static constexpr std::uint32_t kScriptsAtOnce = 3;

  // With `has_burst`, more keys once expire together than one batch removes.
  LeaseUsers(const Environment& environment, Random random, bool has_burst)
      : env_(environment), random_(random), has_burst_(has_burst) {}

  // The user asks for as long as the other users of these clients do.
  void add(SiteClients& clients);

  std::uint64_t taken() const { return taken_; }
  std::uint64_t taken_after_expiry() const { return taken_after_expiry_; }

 private:
  struct User {
    SiteClients& clients;
    std::uint64_t number = 0;
    bool has_allowed_scripts = false;
    Bytes lease = {};
    Bytes token = {};
    Duration time_to_live{0};
    audit::Provenance provenance = {};
    kv::SenderClock clock{number << 32};
    UnixMs clock_error = 0;           // Its clock is ahead by so much more than the skew.
    UnixMs deadline = 0;              // of its lease
    bool heeds_own_time = false;      // The cluster had the feature when the user began this turn.
    bool reserves = true;             // In some turns it does not, like the library of release 0.4.
    std::uint32_t further_calls = 0;  // They have to end before its next turn.
  };
  struct Hold {
    Bytes token;
    Duration until{0};
    bool is_released = false;
  };
  using Answered = std::function<void(const kv::Response& response, Duration sent)>;
  // One request with all its repetitions.
  struct Call {
    User& user;
    Answered answered;  // Without it, or after a failure, the user starts over.
    Duration sent;
    kv::Route route;
    kv::Exchange exchange{kv::Exchange::Style::kLibrary, user.clock, user.provenance};
    kv::Exchange::Attempt attempt = {};
    kv::Response replies = {};
  };

  void pause(User& user);
  void take(User& user);
  void use(User& user);
  void extend(User& user);
  void release_by_transaction(User& user);
  void run_large_script(User& user);
  void run_scripts_at_once(User& user);
  void return_too_late(User& user);
  void overtake_own_request(User& user);
  void begin_hold(const User& user, Duration sent);
  void end_hold(const User& user);
  UnixMs wall_clock_of(const User& user) const;
  kv::Route route_of(bool is_ordered) const;
  void submit(User& user, const kv::Request& request, Answered answered = {});
  std::shared_ptr<Call> prepare(User& user, const kv::Request& request, Answered answered,
                                bool is_ordered = true);
  void send(const std::shared_ptr<Call>& call);
  void receive(const std::shared_ptr<Call>& call, const Result<Bytes>& result);

  const Environment& env_;
  Random random_;
  bool has_burst_;
  std::deque<User> users_;
  std::map<Bytes, Hold> holds_;  // the last of each lease
  std::uint64_t tokens_ = 0;
  std::uint64_t taken_ = 0;
  std::uint64_t taken_after_expiry_ = 0;
};

}  // namespace steward::sim
