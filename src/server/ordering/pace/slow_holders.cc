#include "server/ordering/pace/slow_holders.h"

namespace steward::ordering {

void SlowHolders::add_status(wire::PaceStatus& status) const {
  for (const auto& [holder, times] : times_) {
    const auto& [role, site, server, peer] = holder;
    wire::SlowHolder& out = *status.add_replaced();
    out.set_role(role);
    out.set_site(site);
    out.set_server(server);
    out.set_peer(peer);
    out.set_times(times);
  }
}

void add_debt(wire::Role role, SiteId site, const Debt& debt, wire::PaceStatus& status) {
  wire::RoleDebt& out = *status.add_debts();
  out.set_role(role);
  out.set_site(site);
  out.set_debt_us(static_cast<std::uint64_t>(debt.amount().count()));
  out.set_budget_us(static_cast<std::uint64_t>(debt.budget().count()));
}

}  // namespace steward::ordering
