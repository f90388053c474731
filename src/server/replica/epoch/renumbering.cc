#include "server/replica/epoch/renumbering.h"

#include <cstddef>
#include <optional>
#include <set>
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

std::set<Bytes> present_members(const epochs::Epoch& epoch) {
  std::set<Bytes> present;
  for (const epochs::Member& member : epoch.members()) present.insert(member.key);
  wire::Change change;
  change.ParseFromString(epoch.link.change().change());  // The chain has checked it.
  for (const Bytes& key : change.absent()) present.erase(key);
  return present;
}

template <class IsPresent>
std::uint32_t first_present(std::uint32_t from, std::size_t peers, const IsPresent& is_present) {
  for (std::size_t i = 0; i < peers; ++i) {
    const auto peer = static_cast<std::uint32_t>((from + i) % peers);
    if (is_present(peer)) return peer;
  }
  return 0;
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

// A member that has missed the end of the last epoch may remember other leaders than its peers do.
// The place of a removed leader goes to whoever has its number now.
step::layout::Leaders renumber_leaders(step::layout::Leaders stored, const epochs::Chain& chain,
                                       std::uint32_t from, const Bytes& member) {
  const epochs::Epoch& last = *chain.epochs().at(from);
  const epochs::Epoch& next = chain.current();
  const std::set<Bytes> present = present_members(next);
  const auto before = last.keys->find_server(member);
  step::layout::Leaders leaders;
  if (before && from + 1 == next.number && present.contains(member)) {
    leaders = {server_in(next, last, {before->site, stored.server}).value_or(stored.server),
               site_in(next, last, stored.site, last).value_or(stored.site)};
  }
  const std::vector<Bytes>& peers =
      next.keys->sites[next.keys->find_server(member).value().site].servers;
  const auto is_present = [&](ServerIndex server) { return present.contains(peers[server]); };
  const auto has_quorum = [&](SiteId site) { return next.is_quorum_of(site, present); };
  return {first_present(leaders.server, peers.size(), is_present),
          first_present(leaders.site, next.config.sites.size(), has_quorum)};
}

}  // namespace steward::replica
