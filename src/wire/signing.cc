#include "wire/signing.h"

#include "common/rules_field.h"

namespace steward::wire {
namespace {

Bytes tagged(std::string_view tag, BytesView scope) {
  Bytes out;
  append_framed(out, tag);
  append_framed(out, scope);
  return out;
}

constexpr std::size_t kEpochIdBytes = sizeof(crypto::Digest::bytes);

// An epoch id covers the cluster's id. Signatures do not cover the version that may follow it,
// and stored chains and logs hold such signatures.
Bytes tagged(std::string_view tag, const Domain& domain) {
  const BytesView epoch_id = BytesView(domain.epoch_id).substr(0, kEpochIdBytes);
  Bytes out = tagged(tag, epoch_id.empty() ? BytesView(domain.cluster_id) : epoch_id);
  append_u64(out, domain.epoch);
  return out;
}

constexpr std::string_view kChangeTag = "steward/change";
constexpr std::string_view kActionTag = "steward/action";

Bytes before_update_digest(const Domain& domain) {
  Bytes out = tagged("steward/client-digest", domain.cluster_id);
  append_u64(out, domain.epoch);
  return out;
}

void append_state(Bytes& out, const SharedState& state) {
  append_u64(out, state.position());
  append_framed(out, state.digest());
}

}  // namespace

Domain domain_of(const crypto::KeyDirectory& keys, std::uint64_t epoch) {
  Domain domain{keys.cluster_id().str(), epoch, keys.epoch_id};
  if (!keys.epoch_id.empty() && !fits_rules_field(Rules(keys.rules))) {
    append_u64(domain.epoch_id, keys.rules);
  }
  return domain;
}

// Stored envelopes carry this tag, which covers the version of an epoch that began above 7.
std::uint64_t epoch_tag(const Domain& domain) {
  const Bytes& id = domain.epoch_id;
  if (id.empty()) return 0;
  const std::uint64_t version = id.size() > kEpochIdBytes ? read_u64(id, kEpochIdBytes) : 0;
  return (read_u64(id, 0) ^ (version << 1)) | 1;
}

Bytes server_statement(const Domain& domain, Kind kind, ServerId sender, BytesView body) {
  Bytes out = tagged("steward/server", domain);
  append_u32(out, static_cast<std::uint32_t>(kind));
  append_u32(out, sender.site);
  append_u32(out, sender.server);
  append_framed(out, body);
  return out;
}

Bytes client_statement(const Domain& domain, BytesView update) {
  return before_update_digest(domain).append(crypto::sha256(update).view());
}

Bytes whole_update_statement(const Domain& domain, BytesView update) {
  Bytes out = tagged("steward/client", domain.cluster_id);
  append_u64(out, domain.epoch);
  append_framed(out, update);
  return out;
}

Bytes site_statement(const Domain& domain, SiteId site, std::uint64_t batch,
                     std::uint32_t leaf_count, const crypto::Digest& root) {
  Bytes out = tagged("steward/site", domain);
  append_u32(out, site);
  append_u64(out, batch);
  append_u32(out, leaf_count);
  out.append(root.view());
  return out;
}

Bytes refresh_statement(const Domain& domain, SiteId site, std::uint64_t share_epoch) {
  Bytes out = tagged("steward/refresh order", domain);
  append_u32(out, site);
  append_u64(out, share_epoch);
  return out;
}

Bytes gone_statement(const Domain& domain, const GoneRequest& request) {
  Bytes out = tagged("steward/gone", domain);
  append_u32(out, request.site());
  append_u8(out, request.has_server() ? 1 : 0);
  append_u32(out, request.server());
  for (const std::uint64_t run : request.runs()) append_u64(out, run);
  return out;
}

Bytes snapshot_statement(const Domain& domain, Sequence sequence, BytesView digest) {
  Bytes out = tagged("steward/snapshot", domain);
  append_u64(out, sequence);
  append_framed(out, digest);
  return out;
}

Bytes renewal_context(const Domain& domain, SiteId site, std::uint64_t share_epoch) {
  Bytes out = tagged("steward/renewal", domain);
  append_u32(out, site);
  append_u64(out, share_epoch);
  return out;
}

Bytes change_statement(BytesView cluster_id, BytesView change) {
  return tagged(kChangeTag, cluster_id) + crypto::sha256(change).str();
}

Bytes action_statement(BytesView cluster_id, BytesView action) {
  return tagged(kActionTag, cluster_id) + crypto::sha256(action).str();
}

Bytes logged_statement(const Domain& domain, const LogEntry& entry) {
  if (entry.kind() == ENTRY_COMMAND) return before_update_digest(domain) + entry.digest();
  const std::string_view tag = entry.kind() == ENTRY_ACTION ? kActionTag : kChangeTag;
  return tagged(tag, domain.cluster_id) + entry.digest();
}

Bytes claim_statement(const crypto::KeyDirectory& epoch, Sequence position, BytesView claim) {
  Bytes out = tagged("steward/claim", epoch.cluster_id().view());
  append_framed(out, epoch.epoch_id);
  append_u64(out, position);
  return out.append(crypto::sha256(claim).view());
}

static void append_ticket(Bytes& out, const Ticket& ticket) {
  append_framed(out, ticket.key());
  append_u64(out, ticket.token());
  append_u64(out, ticket.run());
}

Bytes ready_statement(BytesView cluster_id, BytesView change, const SharedState& state,
                      const Absentees* absent, const Ticket* ticket) {
  Bytes out = tagged(absent == nullptr ? "steward/ready" : "steward/ready without", cluster_id) +
              crypto::sha256(change).str();
  append_state(out, state);
  if (absent != nullptr) {
    for (const Bytes& key : absent->keys()) append_framed(out, key);
  }
  if (ticket == nullptr) return out;
  Bytes with_ticket = tagged("steward/ticket", cluster_id);
  append_ticket(with_ticket, *ticket);
  return with_ticket + out;
}

Bytes end_statement(BytesView cluster_id, const EpochEnd& end) {
  Bytes out = tagged("steward/end of epoch", cluster_id);
  append_framed(out, end.epoch_id());
  append_framed(out, end.change_digest());
  append_state(out, end.state());
  append_u32(out, end.rules());
  return out + end.tickets_digest();
}

Bytes digest_of(const Tickets& tickets) {
  Bytes listed;
  for (const Ticket& ticket : tickets) append_ticket(listed, ticket);
  return listed.empty() ? listed : crypto::sha256(listed).str();
}

Bytes founding_statement(BytesView cluster_id, const Tickets& tickets) {
  return tagged("steward/founding", cluster_id) + digest_of(tickets);
}

Bytes leaf_statement(const Domain& domain, SiteId site, const Leaf& leaf) {
  Bytes out = tagged("steward/leaf", domain);
  append_u32(out, site);
  append_u32(out, static_cast<std::uint32_t>(leaf.type()));
  append_u32(out, leaf.destination());
  append_u64(out, leaf.link_sequence());
  out.append(crypto::sha256(leaf.body()).view());
  return out;
}

}  // namespace steward::wire
