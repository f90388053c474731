#include "sim/checks/site_checker.h"

#include <algorithm>

#include "protocol/site/blink/link.h"
#include "sim/exemptions.h"

namespace steward::sim {
namespace {

std::string text(std::uint64_t number) { return std::to_string(number); }

// All that travels but the signature and the path, which follows from the root.
crypto::Digest digest_of(const wire::SiteData& data, const wire::Leaf& leaf) {
  Bytes numbers;
  append_u64(numbers, data.batch());
  append_u32(numbers, data.leaf_count());
  append_u32(numbers, leaf.index());
  append_u32(numbers, leaf.type());
  append_u32(numbers, leaf.destination());
  append_u64(numbers, leaf.link_sequence());
  return crypto::sha256_parts({numbers, data.root(), leaf.body(), leaf.attachment()});
}

}  // namespace

void SiteChecker::site_lost_memory(SiteId site) {
  Site& lost = sites_[site];
  lost.forgotten = lost.votes.empty() ? 0 : lost.votes.rbegin()->first;
  lost.batches.clear();
  lost.taken.clear();
  lost.checked_from.reset();
  said_.erase(site);
}

void SiteChecker::server_executed(ServerId server, const step::Ordered& ordered) {
  const Sequence sequence = ordered.sequence;
  const std::string where = "server " + to_string(server) + ", batch " + text(sequence);
  const auto last = executed_.find(server);
  if (last != executed_.end() && sequence <= last->second) {
    violation_("one site: " + where + " of its site came after " + text(last->second));
  }
  executed_[server] = sequence;
  Site& site = sites_[server.site];
  const auto known = site.batches.find(sequence);
  if (known == site.batches.end()) return take(server, ordered);
  if (known->second.digest != ordered.batch->digest) {
    violation_("one site: " + where + " is another one than at an earlier server of its site");
  } else if (known->second.messages != ordered.taken) {
    violation_("one site: " + where + ": took other messages than an earlier server of its site");
  }
}

// The first server of its site to execute this batch.
void SiteChecker::take(ServerId server, const step::Ordered& ordered) {
  Site& site = sites_[server.site];
  if (exemptions::links_are_checked(site.checked_from.has_value())) take_links(server, ordered);
  site.batches[ordered.sequence] = {ordered.batch->digest, ordered.taken, site.taken, {}};
}

void SiteChecker::take_links(ServerId server, const step::Ordered& ordered) {
  Site& site = sites_[server.site];
  const std::string where = "server " + to_string(server) + ", batch " + text(ordered.sequence);
  const Sequence last = site.batches.empty() ? 0 : site.batches.rbegin()->first;
  if (ordered.sequence != last + 1) {
    violation_("one site: " + where + " of its site came before its predecessor");
  }
  std::set<std::pair<SiteId, std::uint64_t>> skips;
  for (const Bytes& item : ordered.batch->items) {
    wire::LmEvent event;
    if (ordered.taken.empty() || !event.ParseFromString(item) || !event.has_site_data()) continue;
    const wire::SiteData& data = event.site_data();
    for (const wire::Leaf& leaf : data.leaves()) {
      if (leaf.type() == wire::LEAF_SKIP) skips.emplace(data.site(), leaf.link_sequence());
      const Site& sender = sites_[data.site()];
      const bool is_comparable =
          leaf.type() == wire::LEAF_ACK
              ? exemptions::acknowledgements_are_compared(sender.forgotten.has_value())
              : exemptions::links_are_checked(sender.checked_from.has_value());
      if (is_comparable && !distrusts(data.site())) hear_leaf(data.site(), data, leaf);
    }
  }
  for (const auto& [from, number] : ordered.taken) {
    std::uint64_t& taken =
        site.taken.try_emplace(from, site.forgotten ? number - 1 : 0).first->second;
    const bool skips_there = number > taken && (skips.contains({from, number}) ||
                                                exemptions::link_may_have_gaps(distrusts(from)));
    if (number != taken + 1 && !skips_there) {
      violation_("links: " + where + ": took message " + text(number) + " of site " + text(from) +
                 " after " + text(taken));
    }
    taken = number;
  }
}

void SiteChecker::server_sent(ServerId server, const step::Outgoing& outgoing) {
  wire::Share share;
  if (outgoing.kind == wire::KIND_SHARE && share.ParseFromString(outgoing.body)) {
    return hear_root(server, share.batch(), share.leaf_count(), share.root());
  }
  wire::SiteData data;
  const bool own = outgoing.kind == wire::KIND_SITE_DATA && data.ParseFromString(outgoing.body) &&
                   data.site() == server.site;  // not what another site said, and is passed on
  if (!own) return;
  hear_root(server, data.batch(), data.leaf_count(), data.root());
  for (const wire::Leaf& leaf : data.leaves()) {
    const bool first = hear_leaf(server.site, data, leaf);
    if (leaf.type() == wire::LEAF_ACK) {
      if (first) hear_acknowledgement(server.site, data.batch(), leaf);
      continue;
    }
    if (first) hear_vote(server.site, leaf);
    Traffic& traffic = traffic_[{server.site, leaf.destination()}];
    traffic.messages += first ? 1 : 0;
    traffic.copies += outgoing.to.size();
  }
}

void SiteChecker::hear_root(ServerId server, Sequence batch, std::uint32_t leaf_count,
                            const Bytes& root) {
  const auto site = sites_.find(server.site);
  // What its servers sign does not come from batches.
  if (site == sites_.end() || site->second.batches.empty()) return;
  const std::string where = "server " + to_string(server) + " speaks of batch " + text(batch);
  const auto known = site->second.batches.find(batch);
  if (known == site->second.batches.end()) {
    const std::optional<Sequence>& checked_from = site->second.checked_from;
    if (!checked_from || batch < *checked_from) return;  // Its backups may hold it.
    return violation_("one voice: " + where + ", which its site has not executed");
  }
  Bytes signed_root = root;
  append_u32(signed_root, leaf_count);
  std::optional<Bytes>& first = known->second.root;
  if (!first) first = signed_root;
  if (*first != signed_root) {
    violation_("one voice: " + where + " in other words than an earlier server of its site");
  }
}

// True when nobody has said it before.
bool SiteChecker::hear_leaf(SiteId site, const wire::SiteData& data, const wire::Leaf& leaf) {
  const bool to_all = leaf.type() == wire::LEAF_ACK;
  const Place place{leaf.destination(), to_all ? data.batch() : leaf.link_sequence(),
                    leaf.type() == wire::LEAF_SKIP};
  const crypto::Digest digest = digest_of(data, leaf);
  const auto [known, first] = said_[site].emplace(place, digest);
  if (known->second != digest) {
    violation_("one voice: site " + text(site) + " has two messages " + text(std::get<1>(place)) +
               (to_all ? " for all sites" : " for site " + text(leaf.destination())));
  }
  return first;
}

void SiteChecker::hear_vote(SiteId site, const wire::Leaf& leaf) {
  wire::AgreementMessage body;
  if (leaf.type() != wire::LEAF_MESSAGE || !body.ParseFromString(leaf.body())) return;
  const Sequence n =
      std::max({body.pre_prepare().sequence(), body.prepare().sequence(), body.commit().sequence(),
                body.proposal().sequence(), body.accept().sequence()});
  Site& voter = sites_[site];
  if (n == 0 || !voter.votes[n].insert(leaf.body()).second) return;
  if (n > voter.forgotten.value_or(0)) {
    if (voter.checked_from || voter.batches.empty()) return;
    voter.checked_from = voter.batches.rbegin()->first + 1;
    return;
  }
  violation_("forgotten: site " + text(site) + " votes for sequence " + text(n) +
             " although it forgot what it voted for up to " + text(*voter.forgotten));
}

void SiteChecker::hear_acknowledgement(SiteId site, Sequence batch, const wire::Leaf& leaf) {
  const Site& sender = sites_[site];
  if (!sender.checked_from || batch < *sender.checked_from) return;
  wire::AckVector vector;
  const auto& batches = sender.batches;
  const auto known = batches.find(batch);
  if (known == batches.end() || !vector.ParseFromString(leaf.body())) return;
  const std::string where = "acknowledged: site " + text(site) + ", batch " + text(batch);
  for (const wire::LinkAck& ack : vector.links()) {
    if (exemptions::link_may_have_gaps(distrusts(ack.site()))) continue;
    const auto taken = known->second.taken.find(ack.site());
    if (taken == known->second.taken.end() && sender.forgotten) continue;
    const std::uint64_t last = taken == known->second.taken.end() ? 0 : taken->second;
    if (ack.cumulative() <= last) continue;
    violation_(where + ": says that it has message " + text(ack.cumulative()) + " of site " +
               text(ack.site()) + ", and took " + text(last));
  }
  if (durable_ && !durable_(site, batch)) {
    violation_(where + ": acknowledges what no quorum of it holds durably");
  }
}

void SiteChecker::server_status(ServerId server, const wire::StatusReply& status) {
  for (const wire::LinkStatus& link : status.links()) {
    Site& other = sites_[link.site()];
    if (distrusts(link.site()) || (other.forgotten && !other.taken.contains(server.site))) continue;
    const std::uint64_t taken = other.taken[server.site];
    if (link.acked() <= taken) continue;
    violation_("acknowledged: server " + to_string(server) + " holds message " +
               text(link.acked()) + " to site " + text(link.site()) +
               " to be acknowledged, which took " + text(taken));
  }
}

}  // namespace steward::sim
