#include "server/ordering/lead/detours.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "common/probe.h"
#include "server/ordering/counters.h"
#include "wire/bulk.h"
#include "wire/limits.h"

namespace steward::ordering {
namespace {

constexpr Duration kLongestBurstOfDetours = 2s;
// Two seconds at the assumed rate would keep an update of 1 MB from every detour.
constexpr Duration kLongestBurstWithoutRate = 10s;
constexpr std::size_t kAroundDetour = 256;
constexpr Duration kLinkIsProvenFor = 1s;

}  // namespace

void Detours::copy_output(bool is_busy) {
  if (echoes_.silent_sites() == 0) return;
  std::vector<step::Outgoing> copies;
  for (const step::Outgoing& message : box_.output().sends) {
    if (message.sign || !verify::may_take_detour(message.kind)) continue;
    if (!is_busy && message.kind == wire::KIND_HIERARCHY) continue;
    for (const ServerId to : message.to) {
      if (auto copy = copy_of(message, to)) copies.push_back(std::move(*copy));
    }
  }
  for (step::Outgoing& copy : copies) box_.output().sends.push_back(std::move(copy));
}

std::vector<SiteId> Detours::take_opened() {
  opened_ &= echoes_.silent_sites();
  std::vector<SiteId> sites;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (has_site(opened_, site) || !relay_to(site)) continue;
    opened_ |= 1U << site;
    sites.push_back(site);
  }
  return sites;
}

std::optional<step::Outgoing> Detours::copy_of(const step::Outgoing& message, ServerId to) {
  const auto relay = relay_to(to.site);
  const std::size_t bytes = kAroundDetour + message.body.size() +
                            (message.attachment ? message.attachment->encoded.size() : 0);
  if (!relay || bytes > limits::kMaxDetourBytes) return std::nullopt;
  if (!has_room(epoch_.self, relay->site, bytes)) return std::nullopt;
  wire::Detour detour;
  detour.set_site(to.site);
  detour.set_server(to.server);
  detour.set_kind(static_cast<std::uint32_t>(message.kind));
  detour.set_body(message.body);
  if (message.attachment) detour.set_attachment(message.attachment->encoded);
  step::Outgoing copy;
  copy.to = {*relay};
  copy.promise = message.promise;
  copy.needs_share_file = message.needs_share_file;
  copy.sign = true;
  copy.kind = wire::KIND_DETOUR;
  copy.body = detour.SerializeAsString();
  box_.count(counters::kDetour);
  return copy;
}

// The servers of a site prefer different relays, so a new forwarder or representative also replaces
// a faulty relay.
std::optional<ServerId> Detours::relay_to(SiteId site) const {
  if (!has_site(echoes_.silent_sites(), site)) return std::nullopt;
  std::vector<ServerId> relays;
  for (SiteId third = 0; third < epoch_.cluster.sites.size(); ++third) {
    if (third == epoch_.self.site || has_site(echoes_.silent_sites(), third)) continue;
    if (const auto relay = relay_in(third, site)) relays.push_back(*relay);
  }
  if (relays.empty()) return std::nullopt;
  return relays[epoch_.self.server % relays.size()];
}

// A correct server must be among those that reach the site, which may otherwise be down.
std::optional<ServerId> Detours::relay_in(SiteId third, SiteId site) const {
  std::vector<ServerId> able;
  const ServerIndex servers = epoch_.servers_of(third);
  for (ServerIndex i = 0; i < servers; ++i) {
    const ServerId server{third, (epoch_.self.server + i) % servers};
    const wire::Condition& said = conditions_.of(server);
    if (!echoes_.is_silent(server) && !said.is_leaving() && !has_site(said.silent_sites(), site)) {
      able.push_back(server);
    }
  }
  if (able.size() < epoch_.cluster.sites[third].quorums().one_correct()) return std::nullopt;
  return able.front();
}

// All servers of this site together give the faulty servers of one site half of a link. A site that
// may be Byzantine is one origin, and all such sites have to share that half.
bool Detours::has_room(ServerId origin, SiteId next, std::size_t bytes) {
  const ClusterConfig& config = epoch_.cluster;
  const std::uint64_t stated = config.topology.between(epoch_.self.site, next).rate_bits_per_s;
  const bool distrusts_sites = config.quorums().one_correct() > 1;
  if (distrusts_sites) origin.server = 0;
  const std::uint64_t liars =
      distrusts_sites ? config.site_faults : config.sites[origin.site].faults;
  const std::uint64_t parts =
      2 * std::max<std::uint64_t>(liars, 1) * epoch_.servers_of(epoch_.self.site);
  const Duration cost(bytes * parts * 8'000'000 / wire::rate_or_fallback(stated));
  Duration& used_until = used_until_[{origin, next}];
  const Duration end = std::max(used_until, box_.now()) + cost;
  if (end > box_.now() + (stated > 0 ? kLongestBurstOfDetours : kLongestBurstWithoutRate)) {
    box_.count(counters::kDetourFull);
    return false;
  }
  used_until = end;
  return true;
}

void Detours::pass_on(ServerId from, const verify::DetourAsked& in) {
  if (!echoes_.is_watching()) return;
  echoes_.keep_fresh();
  if (!has_room(from, in.to.site, in.header.size())) return;
  step::Outgoing message;
  message.to = {in.to};
  message.kind = wire::KIND_DETOURED;
  message.body = in.header;
  box_.output().sends.push_back(std::move(message));
}

// A faulty relay can keep a message and repeat it, which has no effect while the link works.
bool Detours::accepts(const verify::Detoured& in) {
  if (!echoes_.is_watching()) return false;
  echoes_.keep_fresh();
  const bool is_heard = box_.now() - echoes_.heard_at(in.origin.site) < kLinkIsProvenFor;
  if (is_heard && !has_site(echoes_.silent_sites(), in.origin.site)) return false;
  probe<"message arrives by a detour">();
  return true;
}

void Detours::add_status(wire::PaceStatus& status) const {
  if (!echoes_.is_fresh()) return;
  for (SiteId site = 0; site < epoch_.cluster.sites.size(); ++site) {
    if (relay_to(site)) status.add_detoured_sites(site);
  }
}

}  // namespace steward::ordering
