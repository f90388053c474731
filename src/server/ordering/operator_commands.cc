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

void declare_gone(const verify::DeclaredGone& statement, const EpochConfig& epoch,
                  Ordering& ordering, step::Outbox& box) {
  const wire::GoneRequest& request = statement.request;
  const bool is_near = request.site() == epoch.self.site;
  if (std::ranges::count(request.runs(), epoch.nonce) == 0 || request.has_server() != is_near) {
    return box.count(counters::kStaleStatement);
  }
  probe<"operator declares a peer gone">();
  const std::string site = request.site() < epoch.cluster.sites.size()
                               ? epoch.cluster.sites[request.site()].name
                               : std::to_string(request.site());
  const std::string peer = is_near ? "server " + wire::server_label(epoch.cluster, *epoch.keys,
                                                                    box.in_site(request.server()))
                                   : "site " + site;
  box.output().orders.push_back("statement of " + to_hex(statement.client) + ": " + peer +
                                " is gone");
  ordering.declare_gone(request);
}

}  // namespace steward::ordering
