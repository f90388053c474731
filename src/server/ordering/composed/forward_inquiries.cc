#include "server/ordering/composed/forward_inquiries.h"

#include <utility>

#include "server/ordering/updates.h"
#include "wire/inquiries.h"

namespace steward::ordering {

void ForwardInquiries::ask(SiteId leader_site, const std::vector<site::UpdateKey>& keys) {
  std::vector<wire::Inquiry> inquiries;
  for (const site::UpdateKey& key : keys) wire::add_name(inquiries, key.client, name_of(key, 0));
  std::vector<ServerId> servers;
  servers.reserve(epoch_.servers_of(leader_site));
  for (ServerIndex server = 0; server < epoch_.servers_of(leader_site); ++server) {
    servers.push_back({leader_site, server});
  }
  for (wire::Inquiry& inquiry : inquiries) {
    inquiry.set_id(++inquiries_);
    Open& open = open_[inquiries_];
    open.site = leader_site;
    for (const wire::UpdateName& name : inquiry.updates()) {
      open.updates.try_emplace(key_of(inquiry.client(), name));
    }
    if (open_.size() > kMostOpen) open_.erase(open_.begin());
    send_inquiry(servers, std::move(inquiry), box_);
  }
}

void ForwardInquiries::note_denials(Open& open, ServerId from, const wire::Holdings& holdings,
                                    const Quorums& quorums) {
  for (const auto* names : {&holdings.unknown(), &holdings.full()}) {
    for (const wire::UpdateName& name : *names) {
      const auto update = open.updates.find(key_of(holdings.client(), name));
      if (update == open.updates.end()) continue;
      auto& [lacking, askers] = update->second;
      const bool asks = lacking.insert(from.server).second && names == &holdings.unknown();
      if (asks && askers.size() <= quorums.faults) askers.push_back(from);
    }
  }
}

std::map<site::UpdateKey, ForwardInquiries::Verdict> ForwardInquiries::on_answer(
    ServerId from, const wire::Holdings& holdings) {
  const auto found = open_.find(holdings.id());
  if (found == open_.end() || found->second.site != from.site) return {};
  Open& open = found->second;
  if (!open.answered.insert(from.server).second) return {};
  const Quorums quorums = epoch_.cluster.sites[from.site].quorums();
  note_denials(open, from, holdings, quorums);
  std::map<site::UpdateKey, Verdict> verdicts;
  for (const auto& [key, denials] : open.updates) {
    // A holder that only crashes may also be cut off from its site, so it needs f others too.
    if (open.answered.size() - denials.lacking.size() > quorums.faults) {
      verdicts[key].is_held = true;
    } else if (open.answered.size() == quorums.quorum()) {
      verdicts[key].askers = denials.askers;
    }
  }
  for (const auto& [key, verdict] : verdicts) {
    if (verdict.is_held) open.updates.erase(key);
    for (auto older = open_.begin(); older != found; ++older) older->second.updates.erase(key);
  }
  if (open.answered.size() == quorums.peers) open_.erase(found);
  return verdicts;
}

}  // namespace steward::ordering
