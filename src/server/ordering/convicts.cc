#include "server/ordering/convicts.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace steward::ordering {

void Convicts::follow() {
  evidence_.ignore_at_most(epoch_.hears_convicted ? 0 : epoch_.site().faults);
  if (!evidence_.has_convicted_server() || told_ == box_.ignored()) return;
  if (epoch_.hears_convicted) probe<"server is told to hear a convict">();
  told_ = box_.ignored();
  // The Steward protocol has no links, and installs a local view without its representative.
  if (epoch_.cluster.wide != WideProtocol::kSteward) tell(epoch_.other_servers());
}

void Convicts::tell(std::vector<ServerId> to) {
  wire::PaceMessage message;
  wire::Convicted& list = *message.mutable_convicted();
  for (const ServerIndex server : box_.ignored()) list.add_servers(server);
  box_.send(std::move(to), wire::KIND_PACE, message);
}

// A sender may name at most f servers in all its lists together. A Byzantine site could otherwise
// name each peer of a link in its turn, and have the link's messages sent again without a pause.
void Convicts::on_message(ServerId from, const wire::Convicted& message) {
  const std::uint32_t faults = epoch_.cluster.sites[from.site].faults;
  if (std::cmp_greater(message.servers_size(), faults)) return;
  std::set<ServerIndex> list(message.servers().begin(), message.servers().end());
  std::set<ServerIndex>& named = ever_named_[from];
  if (named.size() <= faults) named.insert(list.begin(), list.end());
  if (named.size() > faults) list.clear();
  heard_[from] = std::move(list);
}

void Convicts::on_link_question(ServerId from) {
  if (told_) tell({from});
}

std::uint32_t Convicts::others_that_ignore(ServerId server) const {
  return static_cast<std::uint32_t>(std::ranges::count_if(heard_, [server](const auto& entry) {
    return entry.first.site == server.site && entry.second.contains(server.server);
  }));
}

bool Convicts::is_convicted(ServerId server) const {
  if (server.site == epoch_.self.site) return box_.ignores(server);
  return others_that_ignore(server) > epoch_.cluster.sites[server.site].faults;
}

std::set<ServerId> Convicts::of_other_sites() const {
  std::set<ServerId> convicted;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (site == epoch_.self.site) continue;
    for (ServerIndex server = 0; server < epoch_.servers_of(site); ++server) {
      if (is_convicted({site, server})) convicted.insert({site, server});
    }
  }
  return convicted;
}

// If more than F sites are convicted, each might be suspected in its turn, and no view would last.
bool Convicts::is_site_convicted(SiteId site) const {
  const std::set<SiteId>& sites = evidence_.convicted_sites();
  return !epoch_.hears_convicted && sites.contains(site) &&
         sites.size() <= epoch_.cluster.site_faults;
}

bool Convicts::skips(View view, ServerIndex leader) {
  if (!box_.ignores(box_.in_site(leader))) return false;
  if (std::exchange(told_in_, view) != view) tell(box_.others());  // They may have restarted.
  return others_that_ignore(box_.in_site(leader)) + 1 >= epoch_.site().quorums().quorum();
}

}  // namespace steward::ordering
