// Users at every site who compete for a few leases. They take one with SET NX PX, and then extend
// it with a script, release it with DELIFEQ or WATCH, or let it expire. It is a violation if two of
// them may ever believe that they hold the same lease.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>

#include "service/audit/provenance.h"
#include "service/kv/kv.pb.h"
#include "sim/workloads/site_clients.h"

namespace steward::sim {

class LeaseUsers {
 public:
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
  };
  struct Hold {
    Bytes token;
    Duration until{0};
    bool is_released = false;
  };
  using Answered = std::function<void(const kv::Response& response, Duration sent)>;

  void pause(User& user);
  void take(User& user);
  void use(User& user);
  void extend(User& user);
  void release_by_transaction(User& user);
  void run_large_script(User& user);
  void begin_hold(const User& user, Duration sent);
  void end_hold(const User& user);
  // Without `answered`, or after a failure, the user starts over.
  void submit(User& user, kv::Request request, Answered answered = {});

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
