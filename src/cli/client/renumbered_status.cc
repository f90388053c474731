#include "cli/client/renumbered_status.h"

#include <cstdint>
#include <map>
#include <utility>

namespace steward::cli {
namespace {

// Maps the numbers that one server uses to those of the current epoch.
struct NewNumbers {
  std::map<ServerId, ServerId> servers;
  std::map<SiteId, SiteId> sites;
  std::map<ServerIndex, ServerIndex> of_own_site;
};

// A site is recognised by its members, because a later site may have the name of a removed one.
NewNumbers new_numbers(std::span<const epochs::EpochPtr> chain, ServerId id, std::uint32_t epoch) {
  NewNumbers numbers;
  if (epoch >= chain.size()) return numbers;
  const epochs::Epoch& now = *chain.back();
  const auto self = chain[epoch]->keys->find_server(now.member(id).key);
  if (!self) return numbers;
  for (const epochs::Member& member : chain[epoch]->members()) {
    const auto seat = now.keys->find_server(member.key);
    if (!seat) continue;
    numbers.servers[member.id] = *seat;
    numbers.sites[member.id.site] = seat->site;
    if (member.id.site == self->site) numbers.of_own_site[member.id.server] = seat->server;
  }
  return numbers;
}

void renumber_each(const std::map<std::uint32_t, std::uint32_t>& numbers,
                   google::protobuf::RepeatedField<std::uint32_t>& field) {
  for (const std::uint32_t old : std::exchange(field, {})) {
    if (numbers.contains(old)) field.Add(numbers.at(old));
  }
}

void renumber_peers(const NewNumbers& numbers, wire::StatusReply& status) {
  for (wire::PeerStatus& peer : std::exchange(*status.mutable_peers(), {})) {
    const auto seat = numbers.servers.find({peer.site(), peer.server()});
    if (seat == numbers.servers.end()) continue;
    peer.set_site(seat->second.site);
    peer.set_server(seat->second.server);
    *status.add_peers() = std::move(peer);
  }
}

void renumber_accused(const NewNumbers& numbers, wire::StatusReply& status) {
  for (wire::Evidence& evidence : std::exchange(*status.mutable_evidence(), {})) {
    if (evidence.has_site()) {
      if (!numbers.sites.contains(evidence.site())) continue;
      evidence.set_site(numbers.sites.at(evidence.site()));
    } else {
      if (!numbers.of_own_site.contains(evidence.server())) continue;
      evidence.set_server(numbers.of_own_site.at(evidence.server()));
    }
    *status.add_evidence() = std::move(evidence);
  }
}

}  // namespace

void renumber_status(std::span<const epochs::EpochPtr> chain, ServerId id,
                     wire::StatusReply& status) {
  if (status.epoch() == chain.back()->number) return;
  const NewNumbers numbers = new_numbers(chain, id, status.epoch());
  renumber_peers(numbers, status);
  renumber_accused(numbers, status);
  if (status.has_wait()) {
    renumber_each(numbers.sites, *status.mutable_wait()->mutable_sites());
    renumber_each(numbers.of_own_site, *status.mutable_wait()->mutable_servers());
  }
  if (status.has_fork()) renumber_each(numbers.sites, *status.mutable_fork()->mutable_sites());
  status.clear_links();
  status.clear_pace();
}

}  // namespace steward::cli
