#include "sim/workloads/lease_users.h"

#include <string>
#include <utility>
#include <vector>

namespace steward::sim {
namespace {

constexpr std::uint64_t kLeases = 2;
constexpr std::uint64_t kFirstUserClock = std::uint64_t{1} << 32;

constexpr const char* kExtendScript =
    "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('pexpire',KEYS[1],ARGV[2]) end";
constexpr const char* kGreedyScript = "redis.call('del',KEYS[1]) string.rep('x',1e9)";
constexpr const char* kBurstScript = "for i=1,3200 do redis.call('psetex','b'..i,200,'') end";

kv::Request request_of(const std::vector<std::vector<Bytes>>& commands) {
  kv::Request request;
  for (const auto& words : commands) {
    request.add_commands()->mutable_args()->Add(words.begin(), words.end());
  }
  return request;
}

}  // namespace

void LeaseUsers::add(SiteClients& clients) {
  pause(users_.emplace_back(User{clients, users_.size()}));
}

void LeaseUsers::pause(User& user) {
  env_.events.after(random_.between(50ms, 600ms), [this, &user] { take(user); });
}

void LeaseUsers::take(User& user) {
  if (!user.clients.are_asking() || !env_.checker.rules().has(Feature::kExpiry)) return pause(user);
  if (!std::exchange(user.has_allowed_scripts, true)) {
    kv::ScriptOrder order;
    order.mutable_allow()->set_all(true);
    kv::Request request;
    request.set_script_order(order.SerializeAsString());
    return submit(user, request);
  }
  user.lease = "lease" + std::to_string(random_.below(kLeases));
  user.token = std::to_string(++tokens_);
  user.time_to_live = 100ms * (2 + random_.below(20));
  if (random_.below(8) == 0) return run_large_script(user);
  const Bytes ttl = std::to_string(user.time_to_live / 1ms);
  submit(user, request_of({{"SET", user.lease, user.token, "NX", "PX", ttl}}),
         [this, &user](const kv::Response& response, Duration sent) {
           if (!response.values(0).has_simple()) return pause(user);
           ++taken_;
           begin_hold(user, sent);
         });
}

// The greedy script would free a lease that somebody holds, if it were not undone.
void LeaseUsers::run_large_script(User& user) {
  const char* script = std::exchange(has_burst_, false) ? kBurstScript : kGreedyScript;
  submit(user, request_of({{"EVAL", script, "1", user.lease, user.token}}));
}

// The user's clock may be slow and the servers' fast, so it gives up both skews.
void LeaseUsers::begin_hold(const User& user, Duration sent) {
  const Duration now = env_.events.now();
  const Duration until = sent + user.time_to_live - 2 * WallClocks::kMostSkew;
  Hold& last = holds_[user.lease];
  if (until > now) {
    const bool is_another = last.token != user.token && !last.token.empty() && !last.is_released;
    if (is_another && last.until > now) {
      env_.checker.violation("leases: the tokens " + last.token + " and " + user.token +
                             " both hold " + user.lease);
    }
    taken_after_expiry_ += is_another ? 1U : 0U;
    last = {user.token, until};
  }
  env_.events.after(random_.between(0ms, user.time_to_live),
                    [this, number = user.number] { use(users_[number]); });
}

void LeaseUsers::end_hold(const User& user) {
  Hold& last = holds_[user.lease];
  last.is_released |= last.token == user.token;
}

void LeaseUsers::use(User& user) {
  const std::uint64_t choice = random_.below(5);
  if (choice < 2 || !user.clients.are_asking()) return pause(user);
  if (choice == 2) return extend(user);
  end_hold(user);
  if (choice == 3) return release_by_transaction(user);
  submit(user, request_of({{"DELIFEQ", user.lease, user.token}}));
}

void LeaseUsers::extend(User& user) {
  const Bytes ttl = std::to_string(user.time_to_live / 1ms);
  submit(user, request_of({{"EVAL", kExtendScript, "1", user.lease, user.token, ttl}}),
         [this, &user](const kv::Response& response, Duration sent) {
           response.values(0).integer() == 1 ? begin_hold(user, sent) : pause(user);
         });
}

// It dawdles, so that the lease may be another's by the time of the transaction.
void LeaseUsers::release_by_transaction(User& user) {
  const auto released = [this, &user](const kv::Response& response, Duration /*sent*/) {
    if (!response.conflict() && response.values(0).bulk() != user.token) {
      env_.checker.violation("leases: a transaction ran after its watched key had changed");
    }
    pause(user);
  };
  const auto watched = [this, &user, released](const kv::Response& response, Duration /*sent*/) {
    if (response.values(1).bulk() != user.token) return pause(user);
    kv::Request release = request_of({{"GETDEL", user.lease}});
    release.set_atomic(true);
    release.add_watches(response.values(0).bulk() + user.lease);
    env_.events.after(random_.between(0ms, 2s), [this, &user, release, released] {
      user.clients.are_asking() ? submit(user, release, released) : pause(user);
    });
  };
  submit(user, request_of({{"WATCH", user.lease}, {"GET", user.lease}}), watched);
}

void LeaseUsers::submit(User& user, kv::Request request, Answered answered) {
  const Duration sent = env_.events.now();
  request.set_client_time_ms(env_.clocks.skewed(kFirstUserClock + user.number, sent));
  const bool is_audited = env_.config.accountability.enabled;
  Bytes payload = request.SerializeAsString();
  if (is_audited) payload = user.provenance.request(payload, true, audit::VIEW_LIVE, "leases");
  const auto done = [=, this, &user, answered = std::move(answered)](Result<Bytes> result) {
    if (result && is_audited) result = user.provenance.result(*result);
    kv::Response response;
    const bool goes_on =
        answered && result && user.clients.are_asking() && response.ParseFromString(*result);
    goes_on ? answered(response, sent) : pause(user);
  };
  user.clients.submit(std::move(payload), done);
}

}  // namespace steward::sim
