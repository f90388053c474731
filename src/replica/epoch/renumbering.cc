#include "replica/epoch/renumbering.h"

#include <optional>
#include <utility>

namespace steward::replica {
namespace {

std::optional<ServerIndex> server_in(const epochs::Epoch& next, const epochs::Epoch& last,
                                     ServerId server) {
  if (server.server >= last.config.sites[server.site].members()) return std::nullopt;
  const auto now = next.keys->find_server(last.member(server).key);
  return now ? std::optional(now->server) : std::nullopt;
}

// A site gets a new key with each new server, so it is followed by the servers that it had in the
// epoch `then`.
std::optional<SiteId> site_in(const epochs::Epoch& next, const epochs::Epoch& last, SiteId site,
                              const epochs::Epoch& then) {
  if (site >= last.config.sites.size()) return std::nullopt;
  for (const Bytes& key : last.keys->sites[site].servers) {
    const auto now = next.keys->find_server(key);
    if (now && then.has_member(key)) return now->site;
  }
  return std::nullopt;
}

}  // namespace

std::vector<wire::Evidence> renumber_evidence(const std::vector<wire::Evidence>& stored,
                                              const epochs::Chain& chain, std::uint32_t from,
                                              BytesView holder) {
  const epochs::Epoch& last = *chain.epochs().at(from);
  const epochs::Epoch& next = chain.current();
  const auto self = last.keys->find_server(holder);
  std::vector<wire::Evidence> kept;
  if (!self) return kept;
  for (wire::Evidence evidence : stored) {
    if (!evidence.has_epoch() || evidence.epoch() > from) evidence.set_epoch(from);
    if (evidence.has_site()) {
      const auto site = site_in(next, last, evidence.site(), *chain.epochs()[evidence.epoch()]);
      if (!site) continue;
      evidence.set_site(*site);
    } else {
      const auto server = server_in(next, last, {self->site, evidence.server()});
      if (!server) continue;
      evidence.set_server(*server);
    }
    kept.push_back(std::move(evidence));
  }
  return kept;
}

}  // namespace steward::replica
