// What servers and sites of Steward say, for those who watch them: checker, ambushes, story.
// Pure.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/replica/server.h"
#include "sim/cluster/disk.h"
#include "wire/hierarchy.pb.h"

namespace steward::sim {

// Pairs of views in their order: the global one counts first.
template <class Message>
View view_pair(const Message& said) {
  return said.global_view() << 32 | said.local_view();
}

// Nullopt for other kinds, and for what does not parse.
std::optional<wire::hierarchy::ServerMessage> hierarchy_in(const step::Outgoing& outgoing);
// The batches of a valid PrePrepare for several numbers. Any other message has none.
std::vector<wire::BatchPtr> aggregated_round_in(const step::Outgoing& outgoing);
// Makes a PrePrepare propose these batches instead, in the same views.
void put_round(const std::vector<wire::BatchPtr>& batches, Sequence first,
               step::Outgoing& pre_prepare);
struct SiteSaid {
  SiteId site = 0;
  wire::hierarchy::SiteMessage body;
};
std::optional<SiteSaid> site_word_in(const step::Outgoing& outgoing);

// What this message rests on and `disk` does not hold; nullopt when nothing is missing.
std::optional<std::string> not_durable_in_hierarchy(const wire::hierarchy::ServerMessage& body,
                                                    const Disk& disk);

// For people.
std::optional<std::string> told_in_hierarchy(const wire::hierarchy::ServerMessage& body);

}  // namespace steward::sim
