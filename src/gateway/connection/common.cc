#include "gateway/connection/common.h"

#include <algorithm>

#include "common/check.h"
#include "common/log.h"
#include "common/probe.h"
#include "gateway/connection/client.h"
#include "gateway/login/password_checker.h"
#include "gateway/subscriptions/fan_out.h"

namespace steward::gateway {
namespace {

constexpr std::chrono::seconds kTickInterval(1);
constexpr Duration kLateTick = kTickInterval + ClientWait::kLongWait;  // after the last one
constexpr Duration kStopInterval = 10ms;
// Subscriptions that a gateway cannot withdraw in this time lapse by themselves.
constexpr Duration kLongestWithdrawal = 1s;
constexpr Duration kSearchInterval = 100ms;  // for clients that may give way

Error resend_error() {
  return {ErrorCode::kUnknown,
          "this write was not executed, because it looks like a resend: the same user has just "
          "given up on the same write, which may have been executed"};
}

}  // namespace

Error cluster_is_silent() {
  return {ErrorCode::kUnavailable, "the cluster does not answer: nothing was done"};
}

Common::Common(Host& environment, connect::Backend& service) : host(environment), backend(service) {
  shared.password_checker = std::make_shared<PasswordChecker>(host);
  shared.fan_out = std::make_shared<FanOut>(backend, seen, shared);
  shared.fan_out->pace_by(deliveries);
  shared.backend_facts = [this] {
    auto facts = backend.facts();
    facts.emplace_back("steward_requests_under_way", std::to_string(scheduler.under_way()));
    facts.emplace_back("steward_requests_waiting", std::to_string(scheduler.waiting()));
    facts.emplace_back("steward_buffered_bytes", std::to_string(buffers.shared_bytes()));
    facts.emplace_back("steward_unanswered_pops", std::to_string(pops->size()));
    facts.emplace_back("steward_elements_to_return", std::to_string(pops->returns().held()));
    return facts;
  };
}

Common::~Common() {
  for (const auto& [number, client] : clients) client->close();
  if (!pops->is_idle()) {
    log::warning(
        "jobs may be lost: the gateway ends with {} unanswered pops, and with {} elements that "
        "it has not returned",
        pops->size(), pops->returns().held());
  }
}

void Common::start() {
  rules_watch_ = std::make_shared<RulesWatch>(host, backend, seen, shared.permissions, [this] {
    for (const auto& [number, client] : clients) client->on_new_rules();
    check_passwords();  // The rule of the user "default" decides whether the file applies.
  });
  rules_watch_->start();
  tick();
}

void Common::tick() {
  tick_ = host.after(kTickInterval, [this] { tick(); });
  const Duration time = now();
  const Duration read_until = look_for_freeze().value_or(time);
  ran_at_ = time;
  for (auto next = clients.begin(); next != clients.end();) (next++)->second->tick(time);
  shared.fan_out->waiters().pass_seconds(kTickInterval.count());
  shared.fan_out->check_confirmation();
  resends.expire(read_until);
  pops->tick(time, shared.request_deadline);
  for (const std::uint64_t number : buffers.overdue(now())) {
    Client& client = *clients.at(number);
    if (client.has_read_on()) continue;
    client.evict(
        "it kept memory without going on: send commands whole, and read replies as they come");
  }
  for (const std::uint64_t number : buffers.deadlocked(now())) {
    Client& client = *clients.at(number);
    if (client.has_read_on()) continue;
    client.evict(
        "its pipeline does not fit into the gateway's memory, and it reads no replies: send "
        "shorter pipelines, or read replies while sending");
  }
  settle();
}

std::optional<Duration> Common::look_for_freeze() {
  const Duration time = now();
  if (ran_at_ && time - *ran_at_ >= kLateTick) {
    probe<"gateway notices that it was frozen">();
    frozen_at_ = *std::exchange(ran_at_, time);
    catches_up_until_ = time + kTickInterval;
    for (const auto& [number, client] : clients) client->watch_write(/*after_freeze=*/true);
  }
  return time < catches_up_until_ ? std::optional(frozen_at_) : std::nullopt;
}

void Common::check_passwords() {
  for (auto next = clients.begin(); next != clients.end();) (next++)->second->check_password();
  settle();
}

void Common::check_certificates() {
  for (const auto& [number, client] : clients) client->check_certificate();
}

bool Common::make_room() {
  if (clients.size() < shared.max_connections) return true;
  shared.rejected.add("closed a connection: there are as many clients as may be, " +
                      std::to_string(shared.max_connections));
  if (strangers.empty()) return end_silent();
  strangers.begin()->second->end();
  return true;
}

bool Common::end_silent() {
  const Duration time = now();
  if (silent_.empty() && time - searched_ >= kSearchInterval) {
    searched_ = time;
    for (const auto& [number, client] : clients) {
      if (client->dispensable(time)) silent_.push_back(number);
    }
  }
  while (!silent_.empty()) {
    const auto found = clients.find(silent_.front());
    silent_.pop_front();
    if (found == clients.end() || !found->second->dispensable(time)) continue;
    found->second->end();
    return true;
  }
  return false;
}

void Common::admit(std::unique_ptr<Stream> stream, std::string address) {
  STEWARD_CHECK(!stopping);
  std::make_shared<Client>(*this, std::move(stream), std::move(address))->start();
}

void Common::settle() {
  while (const auto number = buffers.one_too_many()) {
    clients.at(*number)->evict(
        strangers.contains(*number)
            ? "too many send long commands before AUTH: say the password first"
            : "the gateway's buffers are full: read replies as they come");
  }
  if (const auto number = buffers.next_to_read()) clients.at(*number)->resume();
  const Duration time = now();
  while (const auto number = scheduler.next(time)) {
    send(*number, clients.at(*number)->take_request());
  }
  const auto wake = scheduler.wake_at(time);
  if (!wake || (pause_ends_ && *pause_ends_ <= *wake)) return;
  pause_ends_ = wake;
  pause_ = host.after(std::max(*wake - now(), Duration(0)), [this] {
    pause_ends_.reset();
    settle();
  });
}

void Common::send(std::uint64_t number, Connection::Request request) {
  if (request.writes && !admit_write(number, request)) return;
  const auto on_answer = while_alive(
      this,
      [this, number](Result<connect::Answer> answer, std::optional<PoppedElements> popped = {}) {
        answered(number, std::move(answer), std::move(popped));
      });
  if (!request.nonce.empty()) {
    return backend.prove(std::move(request.payload), std::move(request.nonce), on_answer);
  }
  // Celery records each job in a transaction, and exits with the only copy if that times out.
  const bool is_awaited = request.pop || request.may_record_job;
  auto done = is_awaited ? pops->add(request.pop, now() - request.held_for, on_answer)
                         : connect::Backend::Callback(on_answer);
  const Scheduler::Weight weight = scheduler.weight(number);
  const Packer::Kind kind{.update = request.update,
                          .heavy = weight == Scheduler::Weight::kHeavy,
                          .reads_values = request.load.values > 0,
                          .has_deadline = !is_awaited,
                          .is_linearizable = request.is_linearizable,
                          .is_ordered_read = request.update && !request.writes,
                          .is_signed_once = request.has_window()};
  if (weight == Scheduler::Weight::kBulky) {
    return packer_->send_alone(kind, std::move(request.payload), std::move(done));
  }
  packer_->add(kind, std::move(request.payload), std::move(done));
}

// What a client has abandoned long ago cannot be about that job.
bool Common::may_bring_job_record(const ClientWait& wait) {
  constexpr Duration kSoon = OutstandingPops::kTimeToRecord;
  const auto follows = [&](Duration job, Duration time) {
    return time - job < kSoon && (wait.age_of_commands(time) < kSoon || !wait.has_given_up(now()));
  };
  return follows(gave_job_at_, now()) ||
         follows(gave_job_before_freeze_at_, look_for_freeze().value_or(now()));
}

bool Common::has_left(std::uint64_t number) const {
  const auto found = clients.find(number);
  return found == clients.end() || found->second->wait().has_given_up(now());
}

// A write that is not admitted keeps its room in the scheduler until it is answered, as if it had
// left.
bool Common::admit_write(std::uint64_t number, const Connection::Request& request) {
  Client& client = *clients.at(number);
  look_for_freeze();
  if (request.has_window() && has_left(number)) {
    probe<"gateway drops the write of a client that has given up">();
    fail_later(number, {ErrorCode::kUnavailable,
                        "the client has shut down its side of the connection during a long wait: "
                        "nothing was done"});
    return false;
  }
  const bool is_overdue =
      client.wait().lasted(now()) >= shared.request_deadline ||
      (shared.write_timeout > 0s && client.wait().age_of_commands(now()) >= shared.write_timeout);
  if (request.has_window() && is_overdue) {
    fail_later(number, {ErrorCode::kUnavailable,
                        "this write has waited too long to be ordered: nothing was done"});
    return false;
  }
  if (request.pop) return true;  // The gateway returns what an abandoned pop has taken.
  const auto claim = resends.empty()
                         ? std::nullopt
                         : resends.claim(number, client.connection().digest_of_request());
  if (!claim) {
    client.note_sent_write();
    return true;
  }
  probe<"gateway recognises a resend">();
  if (claim->displaced) fail_later(*claim->displaced, resend_error());
  if (!claim->must_wait) end_resend(number, true);
  return false;
}

void Common::end_resend(std::uint64_t number, bool may_be_executed) {
  const bool proceeds = !may_be_executed ||
                        (!has_left(number) && clients.at(number)->connection().is_safe_to_repeat());
  fail_later(number, proceeds ? Error{ErrorCode::kOutsideWindow, "it has waited for its original"}
                              : resend_error());
}

// The caller may be settle(), which must not be entered again.
void Common::fail_later(std::uint64_t number, Error error) {
  host.post(while_alive(this, [this, number, failure = std::move(error)] {
    answered(number, failure, std::nullopt);
  }));
}

void Common::answered(std::uint64_t number, Result<connect::Answer> answer,
                      std::optional<PoppedElements> popped) {
  const auto tell = [this](std::uint64_t whom, const Result<Bytes>& result) {
    if (const auto found = clients.find(whom); found != clients.end()) {
      found->second->answered(result);
    }
  };
  look_for_freeze();
  const bool may_be_executed = answer.ok() || answer.error().code == ErrorCode::kUnknown;
  if (const auto resend = resends.end(number, may_be_executed, now())) {
    end_resend(*resend, may_be_executed);
  }
  if (answer.ok()) {
    seen = std::max(seen, answer->sequence);
    scheduler.answered(number, answer->result.size(), now());
    const auto found = clients.find(number);
    // The worker might have no time left to record this job.
    const bool is_too_late = popped && shared.refuses_pops;
    if (popped) gave_job_at_ = now();
    if (gave_job_at_ >= catches_up_until_) gave_job_before_freeze_at_ = gave_job_at_;
    if (found != clients.end() && !is_too_late) {
      found->second->answered(std::move(answer->result), std::move(popped), answer->proof);
    } else if (popped) {
      pops->returns().add(*std::move(popped));
      tell(number, Error{ErrorCode::kUnavailable,
                         "the gateway is stopping: it returns what this pop has taken"});
    }
  } else if (answer.error().code == ErrorCode::kOutsideWindow) {
    scheduler.refused(number, now());
    tell(number, answer.error());
  } else {
    for (const std::uint64_t waiter : scheduler.failed(number, now())) {
      tell(waiter,
           answer.error().code == ErrorCode::kPermission ? answer.error() : cluster_is_silent());
    }
    tell(number, answer.error());
  }
  settle();
}

void Common::stop(Duration patience, Host::Task done) {
  shared.refuses_pops = true;
  for (const auto& [number, client] : std::map(clients)) client->refuse_pop();
  settle();
  // The last quarter is left for the requests that are then under way.
  serve_workers(now() + patience * 3 / 4, now() + patience, std::move(done));
}

// A worker may record its job on any connection, even a new one, so every client is served.
void Common::serve_workers(Duration until, Duration deadline, Host::Task done) {
  const auto may_get_job = [](const auto& entry) { return entry.second->awaits_irrevocable_pop(); };
  const bool follows_a_pop =
      (shared.last_pop && host.now() - *shared.last_pop < OutstandingPops::kTimeToRecord) ||
      std::ranges::any_of(clients, may_get_job);
  if (follows_a_pop && now() < until) {
    probe<"stopping gateway serves its workers">();
    stop_ = host.after(kStopInterval, [this, until, deadline, done = std::move(done)] {
      serve_workers(until, deadline, done);
    });
    return;
  }
  stopping = true;
  on_last_admission();
  for (const auto& [number, client] : std::map(clients)) client->stop();
  settle();
  finish(deadline, std::move(done));
}

// Looks again and again: no event tells that a client has received what was written.
void Common::finish(Duration deadline, Host::Task done) {
  const bool late = now() >= deadline;
  has_given_up = late;
  for (const auto& [number, client] : std::map(clients)) {
    if (late) client->give_up();
    if (late || client->all_answered()) client->end();
  }
  if (clients.empty() && (late || pops->is_idle())) {
    shared.fan_out->waiters().pass_seconds(KeyWaiters::kUnusedSeconds);
    if (late || shared.fan_out->is_idle()) return done();
    deadline = std::min(deadline, now() + kLongestWithdrawal);
  }
  stop_ = host.after(kStopInterval,
                     [this, deadline, done = std::move(done)] { finish(deadline, done); });
}

}  // namespace steward::gateway
