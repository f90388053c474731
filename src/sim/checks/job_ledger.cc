#include "sim/checks/job_ledger.h"

#include "common/probe.h"

namespace steward::sim {

void JobLedger::popped(const Bytes& job, std::uint64_t gateway) {
  holders_[job] = gateway;
  check_losses(gateway);  // A pop can be executed after the end of its gateway.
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

void JobLedger::gateway_ended(std::uint64_t gateway, std::optional<std::size_t> most_lost) {
  if (most_lost) most_lost_[gateway] = *most_lost;
  check_losses(gateway);
}

void JobLedger::check_losses(std::uint64_t gateway) const {
  if (!most_lost_.contains(gateway)) return;
  std::size_t lost = 0;
  for (const auto& [job, holder] : holders_) {
    if (holder != gateway || ++lost <= most_lost_.at(gateway)) continue;
    return violation_("jobs: a gateway has lost " + job + " without a crash");
  }
}

}  // namespace steward::sim
