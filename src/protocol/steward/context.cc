#include "protocol/steward/context.h"

#include <algorithm>

#include "common/check.h"

namespace steward::hierarchy {

ServerIndex Context::representative() const {
  return static_cast<ServerIndex>(views.now.local % site().peers);
}

bool Context::is_representative() const {
  return installed() && representative() == options.self.server;
}

ServerId Context::representative_of(SiteId site) const {
  const auto at = local_views.find(site);
  const View view = at == local_views.end() ? 0 : at->second->body.local_view_proof().local_view();
  return {site, static_cast<ServerIndex>(view % options.sites[site].peers)};
}

std::vector<ServerId> Context::counterparts(SiteId of) const {
  std::vector<ServerId> all;
  for (ServerIndex server = 0; server < options.sites[of].peers; ++server) {
    if (is_counterpart_of({of, server})) all.push_back({of, server});
  }
  return all;
}

bool Context::is_counterpart_of(ServerId server) const {
  const std::uint32_t smaller = std::min(site().peers, options.sites[server.site].peers);
  return server.server % smaller == options.self.server % smaller;
}

bool Context::from_representative(ServerIndex from, const ViewPair& view) const {
  return installed() && view == views.now && from == representative();
}

bool Context::abstains_from(Sequence n) const {
  if (n > reservation.abstains_through(reservation_key(views.now))) return false;
  const History::Slot* slot = history.find(n);
  return slot == nullptr || !slot->vote || slot->vote->view != views.now;
}

std::optional<crypto::Digest> Context::bound(Sequence n) const {
  if (const auto evidence = history.local(n, views.now.global)) return evidence->digest;
  const auto at = constraint.find(n);
  if (at == constraint.end()) return std::nullopt;
  return at->second.digest;
}

Sequence Context::highest_bound() const {
  Sequence highest = history.aru();
  if (!constraint.empty()) highest = std::max(highest, constraint.rbegin()->first);
  const auto& slots = history.slots();
  for (auto at = slots.rbegin(); at != slots.rend() && at->first > highest; ++at) {
    if (at->second.ordered || history.local(at->first, views.now.global)) return at->first;
  }
  return highest;
}

void Context::note_proposal(const proto::Proposal& proposal) {
  if (options.opens_with_empty_batch && proposal.sequence() == 1) return;
  proposed_in = std::max(proposed_in, proposal.global_view());
}

Sequence Context::window_end() const {
  return history.aru() + options.global_window + kWindowSlack;
}

bool Context::has_payloads(const EvidenceBySequence& evidence) {
  bool all = true;
  for (auto at = evidence.upper_bound(history.aru()); at != evidence.end(); ++at) {
    if (at->first > window_end()) return false;  // what lies before it comes first
    history.need_batch(at->first, at->second.digest);
    if (history.batch(at->first, at->second.digest)) continue;
    missing.emplace(at->first, at->second.digest);
    all = false;
  }
  return all;
}

void Context::send(std::vector<ServerId> to, proto::ServerMessage body, wire::BatchPtr batch,
                   bool promise) {
  if (to.empty()) return;
  out->sync |= promise;
  out->sends.push_back({std::move(to), std::move(body), std::move(batch), promise});
}

void Context::send_site(proto::ServerMessage body, wire::BatchPtr batch, bool promise) {
  send(servers(), std::move(body), std::move(batch), promise);
}

void Context::promise_site(proto::ServerMessage body, wire::BatchPtr batch) {
  send_site(std::move(body), std::move(batch), true);
}

void Context::vote_in_site(proto::ServerMessage body, wire::BatchPtr batch) {
  STEWARD_CHECK(body.has_pre_prepare() || body.has_prepare());
  out->sends.push_back({servers(), std::move(body), std::move(batch), true});
}

void Context::give(ServerId to, Sequence n, proto::ServerMessage body,
                   const wire::BatchPtr& batch) {
  std::size_t& bytes = given[to];
  if (bytes >= kGivenBytes) return reject(counters::kExcessBytesAsked);
  const bool outside = to.site != options.self.site;
  const bool is_given = !outside || given_outside.take(to, n, batch->digest);
  if (outside && given_outside.take_check(to)) {
    proto::ServerMessage check;
    check.mutable_hearing_check();
    send({to}, std::move(check));
  }
  if (!is_given) return reject(counters::kBatchAlreadyGiven);
  bytes += batch->encoded.size();
  send({to}, std::move(body), batch);
}

void Context::send_word(std::vector<ServerId> to, const SiteWordPtr& word) {
  if (!to.empty()) out->words.push_back({std::move(to), word});
}

void Context::spread(const SiteWordPtr& word) { send_word(others(), word); }

void Context::send_to_representatives(const SiteWordPtr& word) {
  std::vector<ServerId> to;
  for (SiteId site = 0; site < site_count(); ++site) {
    if (site != options.self.site) to.push_back(representative_of(site));
  }
  send_word(std::move(to), word);
}

void Context::send_to_counterparts(const SiteWordPtr& word) {
  std::vector<ServerId> to;
  for (SiteId site = 0; site < site_count(); ++site) {
    if (site == options.self.site) continue;
    const std::vector<ServerId> there = counterparts(site);
    to.insert(to.end(), there.begin(), there.end());
  }
  send_word(std::move(to), word);
}

void Context::sign(Sequence sequence, proto::SiteMessage body, wire::BatchPtr batch, bool at_once) {
  out->sync = true;
  out->signs.push_back({sequence, std::move(body), std::move(batch), at_once});
}

void Context::persist(std::uint8_t kind, const google::protobuf::MessageLite& record) {
  out->appends.push_back({{0, kind, record.SerializeAsString()}, false});
}

void Context::persist_views() {
  proto::ViewsRecord record;
  set_view(views.now, record);
  record.set_global_installed(views.global_installed);
  record.set_local_installed(true);
  record.set_constrained_global(views.constrained.global);
  record.set_constrained_local(views.constrained.local);
  persist(kViewsRecord, record);
}

std::vector<ServerId> Context::servers() const {
  std::vector<ServerId> all;
  for (ServerIndex server = 0; server < site().peers; ++server) {
    all.push_back({options.self.site, server});
  }
  return all;
}

std::vector<ServerId> Context::others() const {
  std::vector<ServerId> all = servers();
  std::erase(all, options.self);
  return all;
}

// The proof is durable with the view: after a restart of all it helps those that are behind.
void Context::install_global_view(View view, std::vector<SiteWordPtr> proof) {
  STEWARD_CHECK(view > views.now.global || (view == views.now.global && !views.global_installed));
  history.need_no_batches();
  if (view > views.now.global) {
    history.leave_global_view(out->appends);
    constraint.clear();
  }
  views.now.global = view;
  views.global_installed = true;
  persist_views();
  global_proof = std::move(proof);
  proto::ProofRecord record;
  for (const SiteWordPtr& word : global_proof) record.add_proofs(word->certificate);
  persist(kGlobalProofRecord, record);
}

proto::ServerMessage Context::shown_global_proof() const {
  proto::ServerMessage message;
  for (const SiteWordPtr& word : global_proof) {
    message.mutable_global_view_proof()->add_words(word->certificate);
  }
  return message;
}

void Context::follow_word(View view, const SiteWordPtr& word) {
  const bool news =
      view > views.now.global || (view == views.now.global && !views.global_installed);
  if (news) install_global_view(view, {word});
}

}  // namespace steward::hierarchy
