#include "sim/workloads/lease_users.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "service/commands/command_table.h"
#include "service/store/request_runner.h"

namespace steward::sim {
namespace {

constexpr std::uint64_t kLeases = 2;
constexpr std::uint64_t kFirstUserClock = std::uint64_t{1} << 32;

constexpr const char* kExtendScript =
    "if redis.call('get',KEYS[1])==ARGV[1] and redis.call('pexpire',KEYS[1],ARGV[2])==1 then "
    "return redis.call('pexpiretime',KEYS[1]) end";
constexpr const char* kTimeScript = "local t=redis.call('time') return t[1]*1000+t[2]/1000";
constexpr const char* kGreedyScript = "redis.call('del',KEYS[1]) string.rep('x',10^9.1)";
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
  if (user.further_calls > 0) {
    --user.further_calls;
    return;
  }
  env_.events.after(random_.between(50ms, 600ms), [this, &user] { take(user); });
}

void LeaseUsers::take(User& user) {
  if (!user.clients.are_asking() || !env_.checker.rules().has(Feature::kExpiry)) return pause(user);
  if (!std::exchange(user.has_allowed_scripts, true)) {
    kv::ScriptOrder order;
    order.mutable_allow()->set_all(true);
    kv::Request request;
    request.set_script_order(order.SerializeAsString());
    return user.clients.submit(kv::payload_of(request, route_of(true)),
                               [this, &user](const Result<Bytes>& /*result*/) { pause(user); });
  }
  user.lease = "lease" + std::to_string(random_.below(kLeases));
  user.token = std::to_string(++tokens_);
  user.time_to_live = 100ms * (2 + random_.below(20));
  user.clock_error = random_.below(6) == 0 ? random_.below(1000) : 0;
  user.heeds_own_time = env_.checker.rules().has(Feature::kOwnTime);
  user.reserves = tokens_ % 3 != 0;
  if (random_.below(8) == 0) return run_large_script(user);
  if (random_.below(8) == 0) return overtake_own_request(user);
  const Bytes ttl = std::to_string(user.time_to_live / 1ms);
  submit(
      user,
      request_of({{"SET", user.lease, user.token, "NX", "PX", ttl}, {"PEXPIRETIME", user.lease}}),
      [this, &user](const kv::Response& response, Duration sent) {
        if (!response.values(0).has_simple()) return pause(user);
        ++taken_;
        user.deadline = static_cast<UnixMs>(response.values(1).integer());
        begin_hold(user, sent);
      });
}

// The greedy script would free a lease that somebody holds, if it were not undone.
void LeaseUsers::run_large_script(User& user) {
  if (!has_burst_ && user.reserves) return run_scripts_at_once(user);
  const char* script = std::exchange(has_burst_, false) ? kBurstScript : kGreedyScript;
  submit(user, request_of({{"EVAL", script, "1", user.lease, user.token}}));
}

// Each script spends the budget of its batch, so another one in that batch has to be sent again.
void LeaseUsers::run_scripts_at_once(User& user) {
  const auto answered = [this, &user](const kv::Response& response, Duration /*sent*/) {
    if (response.values(0).error().starts_with(kv::kTooMuchWork)) {
      env_.checker.violation("scripts: one was refused because of the work of another");
    }
    pause(user);
  };
  user.further_calls = kScriptsAtOnce - 1;
  for (std::uint32_t i = 0; i < kScriptsAtOnce; ++i) {
    const Bytes name = user.token + "." + std::to_string(i);
    submit(user, request_of({{"EVAL", kGreedyScript, "1", user.lease, name}}), answered);
  }
}

// As soon as its clock has reached the deadline, the user reads, extends or releases its lease.
// Agreed time has usually not got that far.
void LeaseUsers::return_too_late(User& user) {
  const UnixMs left = user.deadline - std::min(user.deadline, wall_clock_of(user));
  const auto answered = [this, &user](const kv::Response& response, Duration /*sent*/) {
    const kv::Value& reply = response.values(0);
    if (user.heeds_own_time && (reply.bulk() == user.token || reply.integer() > 0)) {
      env_.checker.violation("leases: the token " + user.token + " was found after its deadline");
    }
    pause(user);
  };
  env_.events.after(static_cast<int>(left + random_.below(20)) * 1ms, [this, &user, answered] {
    const std::vector<std::vector<Bytes>> commands = {
        {"GET", user.lease},
        {"DELIFEQ", user.lease, user.token},
        {"EVAL", kExtendScript, "1", user.lease, user.token, "1000"}};
    const std::uint64_t choice = random_.below(commands.size());
    const bool is_ordered = choice > 0 || random_.below(2) == 0;
    send(prepare(user, request_of({commands[choice]}), answered, is_ordered));
  });
}

// A script is delayed until its process has learned a later time. Either a second script has told
// that time, or a query has told it and a plain SET has stored it.
void LeaseUsers::overtake_own_request(User& user) {
  const kv::Request script = request_of({{"EVAL", kTimeScript, "0"}});
  const auto release = [this, &user, delayed = prepare(user, script, {})](std::int64_t told) {
    delayed->answered = [this, &user, told](const kv::Response& response, Duration /*sent*/) {
      const kv::Value& reply = response.values(0);
      if (user.heeds_own_time && reply.has_integer() && reply.integer() < told) {
        env_.checker.violation("leases: TIME went back for one client process");
      }
      pause(user);
    };
    send(delayed);
  };
  const auto store = [this, &user, release](const kv::Response& response, Duration /*sent*/) {
    const auto& parts = response.values(0).array().values();
    if (parts.size() != 2) return pause(user);
    const std::int64_t told =
        std::stoll(parts[0].bulk()) * 1000 + std::stoll(parts[1].bulk()) / 1000;
    submit(user, request_of({{"SET", "told", std::to_string(told)}}),
           [release, told](const kv::Response& /*stored*/, Duration /*sent*/) { release(told); });
  };
  env_.events.after(20ms, [this, &user, script, release, store] {
    if (random_.below(2) == 0) {
      return submit(user, script, [release](const kv::Response& response, Duration /*sent*/) {
        release(response.values(0).integer());
      });
    }
    send(prepare(user, request_of({{"TIME"}}), store, /*is_ordered=*/false));
  });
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
  const std::uint64_t choice = random_.below(6);
  if (choice == 0 || !user.clients.are_asking()) return pause(user);
  if (choice == 1 || choice == 5) return return_too_late(user);
  if (choice == 2) return extend(user);
  end_hold(user);
  if (choice == 3) return release_by_transaction(user);
  submit(user, request_of({{"DELIFEQ", user.lease, user.token}}));
}

void LeaseUsers::extend(User& user) {
  const Bytes ttl = std::to_string(user.time_to_live / 1ms);
  submit(user, request_of({{"EVAL", kExtendScript, "1", user.lease, user.token, ttl}}),
         [this, &user](const kv::Response& response, Duration sent) {
           user.deadline = static_cast<UnixMs>(response.values(0).integer());
           user.deadline > 0 ? begin_hold(user, sent) : pause(user);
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
    env_.events.after(random_.between(0ms, 2s),
                      [this, &user, release, released] { submit(user, release, released); });
  };
  submit(user, request_of({{"WATCH", user.lease}, {"GET", user.lease}}), watched);
}

UnixMs LeaseUsers::wall_clock_of(const User& user) const {
  return env_.clocks.skewed(kFirstUserClock + user.number, env_.events.now()) + user.clock_error;
}

kv::Route LeaseUsers::route_of(bool is_ordered) const {
  return {is_ordered, env_.config.accountability.enabled, "leases"};
}

void LeaseUsers::submit(User& user, const kv::Request& request, Answered answered) {
  send(prepare(user, request, std::move(answered)));
}

std::shared_ptr<LeaseUsers::Call> LeaseUsers::prepare(User& user, const kv::Request& request,
                                                      Answered answered, bool is_ordered) {
  auto call = std::make_shared<Call>(
      Call{user, std::move(answered), env_.events.now(), route_of(is_ordered)});
  kv::Exchange& exchange = call->exchange;
  for (const kv::Command& one : request.commands()) exchange.add(kv::check(one).spec(), one);
  // NaiveStore takes a request with a login for that of a confined writer, and knows no leases.
  exchange.request().clear_login();
  exchange.request().set_atomic(request.atomic());
  *exchange.request().mutable_watches() = request.watches();
  if (!user.reserves) exchange.request().clear_reserved_bytes();
  call->attempt = exchange.next(call->route, wall_clock_of(user));
  return call;
}

void LeaseUsers::send(const std::shared_ptr<Call>& call) {
  SiteClients& clients = call->user.clients;
  if (!clients.are_asking()) return pause(call->user);
  if (!call->user.reserves && !call->exchange.is_tracked()) {
    // A library that is too old to reserve also cannot follow a graph that starts later.
    kv::Request request = call->exchange.request();
    request.clear_can_track();
    call->attempt.payload = request.SerializeAsString();
  }
  const auto done = [this, call](const Result<Bytes>& result) { receive(call, result); };
  call->attempt.update ? clients.submit(call->attempt.payload, done)
                       : clients.query(call->attempt.payload, done);
}

void LeaseUsers::receive(const std::shared_ptr<Call>& call, const Result<Bytes>& result) {
  using Progress = kv::Exchange::Progress;
  User& user = call->user;
  if (!result || !user.clients.are_asking()) return pause(user);
  kv::Response response;
  const auto progress = call->exchange.take(*result, wall_clock_of(user), response);
  if (!progress || call->exchange.timing().has_given_up()) return pause(user);
  if (*progress == Progress::kSenseless) {
    return env_.checker.violation("leases: the exchange finds no sense in an answer");
  }
  call->replies.MergeFrom(response);
  if (*progress == Progress::kDone) {
    return call->answered ? call->answered(call->replies, call->sent) : pause(user);
  }
  if (*progress == Progress::kAwaitsBudget) probe<"script is repeated after a spent budget">();
  call->attempt = call->exchange.next(call->route, wall_clock_of(user));
  env_.events.after(call->attempt.pause, [this, call] { send(call); });
}

}  // namespace steward::sim
