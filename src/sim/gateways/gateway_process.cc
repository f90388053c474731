#include "sim/gateways/gateway_process.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "gateway/connection/common.h"
#include "gateway/subscriptions/fan_out.h"
#include "sim/exemptions.h"

namespace steward::sim {
namespace {

constexpr Duration kPatienceOfStop = 8s;
constexpr Duration kLongestFreeze = 25s;  // The gateway's registration lapses meanwhile.

}  // namespace

GatewayProcess::GatewayProcess(const Environment& environment, SiteClients& clients, Random random)
    : env_(environment),
      clients_(clients),
      random_(random),
      host_(env_.events, env_.clocks, random_.fork()),
      backend_(clients, host_, random_.fork()) {
  env_.events.after(0ms, [this] { tick(); });
}

void GatewayProcess::report_to(JobLedger& jobs) {
  jobs_ = &jobs;
  backend_.report_to(jobs);
}

void GatewayProcess::tick() {
  env_.events.after(random_.between(50ms, 500ms), [this] { tick(); });
  std::erase_if(sockets_, [](const auto& socket) {
    return !socket->has_user() && socket->is_closed_by_gateway();
  });
  if (!clients_.are_asking() && !exemptions::waits_for_lapses(env_.config)) host_.freeze_for(0s);
  if (!is_running()) {
    if (clients_.are_asking()) start();
  } else if (clients_.is_deceived()) {
    end("crashes");
  } else if (is_listening() && host_.is_idle()) {
    if (jobs_ != nullptr && !may_hold_jobs()) jobs_->check_losses(common_->shared.clock.sender());
    if (clients_.are_asking()) return draw_fault();
    const bool is_needed = owes_write_ || std::ranges::any_of(sockets_, &Socket::has_user);
    if (!is_needed && common_->pops->is_idle()) stop(kPatienceOfStop);
  }
}

// The default deadline is longer than the faults of most runs, so it would hardly ever pass.
void GatewayProcess::start() {
  tell("starts");
  ++incarnation_;
  delay_ = random_.between(50us, 5ms);
  const Duration deadline =
      random_.below(3) == 0 ? connect::kRequestDeadline : random_.between(1s, 4s);
  backend_.restart(deadline);
  common_ = std::make_shared<gateway::Common>(host_, backend_);
  common_->shared.request_deadline = deadline;
  if (random_.below(2) == 0) common_->shared.reads = gateway::Reads::kLocal;
  common_->start();
}

void GatewayProcess::draw_fault() {
  const std::uint64_t choice = random_.below(128);
  if (choice == 0) {
    probe<"gateway crashes">();
    end("crashes");
  } else if (choice < 3) {
    probe<"gateway stops under load">();
    stop(choice == 1 ? kPatienceOfStop : random_.between(0s, 1s));
  } else if (choice < 6) {
    tell("freezes");
    ++freezes_;
    host_.freeze_for(random_.below(6) == 0 ? kLongestFreeze : random_.between(500ms, 3s));
  }
}

void GatewayProcess::stop(Duration patience) {
  tell("begins to stop");
  const auto common = common_;  // It may end within the call.
  common->stop(patience, [this, deadline = env_.events.now() + patience] {
    if (jobs_ != nullptr) {
      if (env_.events.now() >= deadline) abandon_jobs();
      jobs_->gateway_stopped(common_->shared.clock.sender());
    }
    end("has stopped");
  });
}

// The gateway hands over its queued and refused returns as the others end, which names their jobs.
void GatewayProcess::abandon_jobs() {
  backend_.abandon_requests();
  do {
    common_->pops->returns().retry();
  } while (backend_.abandon_requests());
}

void GatewayProcess::end(const std::string& how) {
  tell(how);
  common_.reset();
}

bool GatewayProcess::may_hold_jobs() const {
  return !common_->pops->is_idle() || std::ranges::any_of(sockets_, &Socket::may_delay_reply);
}

void GatewayProcess::tell(const std::string& what) const {
  env_.trace.add(Trace::Event::kFault);
  if (env_.tell) env_.tell("gateway of site " + std::to_string(clients_.beside(0).site), what);
}

bool GatewayProcess::is_listening() const { return is_running() && !common_->shared.refuses_pops; }

std::shared_ptr<Socket> GatewayProcess::connect(std::string address, Socket::Listener listener) {
  STEWARD_CHECK(is_listening());
  const Socket::Path path{delay_, random_.below(4) == 0 ? 16 + random_.below(200) : 64 << 10};
  auto socket = std::make_shared<Socket>(env_.events, host_, path, std::move(listener));
  common_->admit(socket->gateway_end(), std::move(address));
  return sockets_.emplace_back(std::move(socket));
}

const gateway::Session* GatewayProcess::session_of(const std::string& address) const {
  if (!is_running()) return nullptr;
  for (const auto& [id, session] : common_->shared.sessions) {
    if (session->address == address) return session;
  }
  return nullptr;
}

Sequence GatewayProcess::newest_seen() const { return is_running() ? common_->seen : 0; }

bool GatewayProcess::reads_linearizably() const {
  return is_running() && common_->shared.reads != gateway::Reads::kLocal;
}

std::uint64_t GatewayProcess::log_position() const { return common_->shared.fan_out->position(); }

std::uint64_t GatewayProcess::rules_version() const {
  return common_->shared.permissions.table.version();
}

bool GatewayProcess::knows_of_no_rules() const {
  const gateway::Permissions& copy = common_->shared.permissions;
  return copy.is_current && copy.table.version() == 0;
}

bool GatewayProcess::has_passed_on(std::uint64_t log_end) const {
  return is_listening() && host_.is_idle() &&
         (common_->shared.fan_out->is_idle() || log_position() >= log_end);
}

bool GatewayProcess::awaits_cluster() const {
  return !backend_.is_idle() || common_->scheduler.waiting() + common_->scheduler.under_way() > 0;
}

}  // namespace steward::sim
