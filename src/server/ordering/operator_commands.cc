#include "server/ordering/operator_commands.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/probe.h"
#include "server/ordering/counters.h"
#include "wire/server_label.h"

namespace steward::ordering {

void renew_keys(step::ConnectionId connection, const verify::RefreshOrdered& command,
                Ordering& ordering, step::Outbox& box) {
  step::ToClient answer{connection, {}, {}};
  answer.message.mutable_refresh_reply()->set_id(command.id);
  answer.message.mutable_refresh_reply()->set_share_epoch(ordering.renew_keys(command.event));
  box.output().to_clients.push_back(std::move(answer));
}

void GoneStatements::take(const verify::DeclaredGone& statement, Ordering& ordering) {
  const wire::GoneRequest& request = statement.request;
  const bool is_near = request.site() == epoch_.self.site;
  if (std::ranges::count(request.runs(), epoch_.nonce) == 0 || request.has_server() != is_near) {
    return box_.count(counters::kStaleStatement);
  }
  const std::string site = request.site() < epoch_.cluster.sites.size()
                               ? epoch_.cluster.sites[request.site()].name
                               : std::to_string(request.site());
  const std::string peer = is_near ? "server " + wire::server_label(epoch_.cluster, *epoch_.keys,
                                                                    box_.in_site(request.server()))
                                   : "site " + site;
  if (!signers_[peer].insert(statement.client).second) return;
  box_.output().orders.push_back("statement of " + to_hex(statement.client) + ": " + peer +
                                 " is gone");
  if (signers_[peer].size() < epoch_.keys->operators_needed) return;
  probe<"operator declares a peer gone">();
  signers_.erase(peer);
  ordering.declare_gone(request);
}

}  // namespace steward::ordering
