#include "sim/checks/job_ledger.h"

#include "common/probe.h"

namespace steward::sim {

JobLedger::PopName JobLedger::name_of(const kv::Request& pop) {
  return {pop.sender(), pop.client_time_ms(), pop.commands(0).SerializeAsString()};
}

// A pop can be executed after the end of its gateway.
void JobLedger::popped(const Bytes& job, const kv::Request& pop) {
  holders_[job] = {name_of(pop), ++pops_};
  if (stopped_.contains(pop.sender())) check_losses(pop.sender());
}

void JobLedger::returned(const Bytes& job) {
  probe<"gateway returns a popped element">();
  if (holders_.erase(job) == 0) violation_("jobs: a return duplicates " + job);
}

void JobLedger::written(const Bytes& job) {
  if (holders_.erase(job) == 0) violation_("jobs: a reply duplicates " + job);
}

void JobLedger::received(const Bytes& job) {
  if (!received_.insert(job).second) violation_("jobs: " + job + " is taken twice");
}

JobLedger::Excuse JobLedger::excuse_for(const kv::Request& request) {
  if (!request.returns_elements()) {
    return [this, pop = name_of(request)] { unknown_pops_.insert(pop); };
  }
  const Bytes& job = *request.commands(0).args().rbegin();
  const std::uint64_t serial = holders_.contains(job) ? holders_.at(job).serial : 0;
  return [this, job, serial] {
    const auto found = holders_.find(job);
    if (found != holders_.end() && found->second.serial == serial) found->second.is_settled = true;
  };
}

void JobLedger::check_losses(std::uint64_t gateway) {
  for (auto& [job, holder] : holders_) {
    if (std::get<0>(holder.pop) != gateway || std::exchange(holder.is_settled, true)) continue;
    if (unknown_pops_.extract(holder.pop).empty()) {
      violation_("jobs: a gateway has lost " + job + " without a crash");
    }
  }
}

void JobLedger::gateway_stopped(std::uint64_t gateway) {
  stopped_.insert(gateway);
  check_losses(gateway);
}

}  // namespace steward::sim
