// How a server of Steward has its site speak: each server signs what its own core has decided, and
// a quorum of shares makes the site's word (SPEC 1.3). The word comes back to the core as any
// other's does. Votes for several sequences share one signature (site/sign_together.h).

#include <algorithm>

#include "hierarchy/decode.h"
#include "replica/steward_server.h"

namespace steward::replica {
namespace {

// Statements about views that stay, for others that ask for shares.
constexpr std::size_t kAboutViews = 64;
constexpr std::size_t kMaxHeldSigns = 1024;

site::StatementId id_of(const wire::Domain& domain, SiteId site, Sequence about,
                        const wire::Leaf& leaf) {
  return {about, crypto::merkle_leaf(wire::leaf_statement(domain, site, leaf))};
}

}  // namespace

void StewardServer::sign(hierarchy::Sign one) {
  // In the site; the other sites are yet to agree.
  if (one.body.has_proposal()) out_.marks.push_back({step::Mark::Kind::kOrdered, one.sequence});
  if (!may_promise()) {
    const bool waits = readmission_->state() != ordering::Readmission::State::kLearning;
    if (waits && held_signs_.size() < kMaxHeldSigns) held_signs_.push_back(std::move(one));
    return;
  }
  Statement statement;
  statement.leaf.set_type(wire::LEAF_HIERARCHY);
  statement.leaf.set_destination(hierarchy::kEverySite);
  statement.leaf.set_body(one.body.SerializeAsString());
  statement.batch = std::move(one.batch);
  statement.checkpoint = one.body.has_site_checkpoint();
  const bool shares = config_.ordering.optimised && one.sequence > 0 && !statement.checkpoint;
  const site::StatementId id = id_of(domain_, self_.site, one.sequence, statement.leaf);
  const bool first = statements_.try_emplace(id, std::move(statement)).second;
  if (first && one.sequence == 0) about_views_.push_back(id);
  if (!shares) return sign_group({id}, one.wanted);
  if (first) return together_.decide(id);  // see sign_together
  for (const site::StatementId& late : together_.late(id)) {
    if (one.wanted) name_group({late});
    sign_group({late}, one.wanted);
  }
}

void StewardServer::sign_together() {
  for (const site::SignTogether::Group& group : together_.named()) sign_group(group, false);
  const hierarchy::Progress now = core_->progress();
  const bool names = now.representative == self_.server;
  const auto group = together_.begin(names);
  if (!group) return;
  if (names) name_group(*group);
  sign_group(*group, names);
}

void StewardServer::name_group(const site::SignTogether::Group& statements) {
  wire::hierarchy::ServerMessage message;
  for (const site::StatementId& one : statements) {
    message.mutable_sign_together()->add_sequences(one.number);
    message.mutable_sign_together()->add_leaves(one.root.str());
  }
  send(others(), wire::KIND_HIERARCHY, message);
}

void StewardServer::on_named(ServerIndex from, const wire::hierarchy::SignTogether& named) {
  site::SignTogether::Group group;
  for (int i = 0; i < named.leaves_size(); ++i) {
    group.emplace_back(named.sequences(i), *crypto::Digest::from(named.leaves(i)));
  }
  together_.name(from, std::move(group));
}

// Signed under the number of the last sequence in it: until that is ordered, the word is needed.
void StewardServer::sign_group(const site::SignTogether::Group& statements, bool wanted) {
  std::vector<crypto::Digest> leaves;
  site::StatementId id;
  for (const site::StatementId& one : statements) {
    id.number = std::max(id.number, one.number);
    leaves.push_back(one.root);
  }
  crypto::MerkleTree tree(std::move(leaves));
  id.root = tree.root();
  const auto count = static_cast<std::uint32_t>(statements.size());
  groups_.try_emplace(id, SignedGroup{statements, std::move(tree)});
  site::SigningActions actions;
  signing_.start(
      id, {wire::site_statement(domain_, self_.site, id.number, count, id.root), id.root, count},
      actions);
  if (wanted && signing_.signature(id) != nullptr) {
    deliver(id);  // said before, and wanted once more
  } else if (wanted) {
    out_.marks.push_back({step::Mark::Kind::kSigningStarted, id.number});
    signing_.want(id, actions);
  }
  apply(std::move(actions));
}

void StewardServer::apply(site::SigningActions actions) {
  const std::size_t before = out_.sends.size();
  evidence_.perform(actions);
  // A share says that what it rests on is durable here.
  for (std::size_t i = before; i < out_.sends.size(); ++i) {
    if (out_.sends[i].kind == wire::KIND_SHARE) out_.sends[i].promise = true;
  }
  for (const site::StatementId& id : actions.signed_statements) {
    out_.marks.push_back({step::Mark::Kind::kSigned, id.number});
    deliver(id);
  }
}

// Each statement becomes a word of its own, with its path to the root.
void StewardServer::deliver(const site::StatementId& group) {
  const auto found = groups_.find(group);
  const Bytes* signature = signing_.signature(group);
  if (found == groups_.end() || signature == nullptr) return;
  const auto& [statements, tree] = found->second;
  for (std::size_t i = 0; i < statements.size(); ++i) {
    const auto statement = statements_.find(statements[i]);
    if (statement == statements_.end()) continue;
    together_.said(statements[i]);
    wire::SiteData data;
    data.set_site(self_.site);
    data.set_batch(group.number);
    data.set_leaf_count(static_cast<std::uint32_t>(statements.size()));
    data.set_root(group.root.str());
    data.set_signature(*signature);
    wire::Leaf& leaf = *data.add_leaves();
    leaf = statement->second.leaf;
    leaf.set_index(static_cast<std::uint32_t>(i));
    for (const crypto::Digest& step : tree.path(i)) leaf.add_path(step.str());
    step::Outgoing outgoing;
    outgoing.to_self = true;
    outgoing.promise = true;
    outgoing.kind = wire::KIND_SITE_WORD;
    outgoing.body = data.SerializeAsString();
    outgoing.attachment = statement->second.batch;
    out_.sends.push_back(std::move(outgoing));
  }
}

void StewardServer::hear_own_site(const hierarchy::SiteWord& word) {
  const wire::hierarchy::SiteMessage& body = word.body;
  const Sequence about = body.has_accept() ? body.accept().sequence() : body.proposal().sequence();
  wire::SiteData data;
  if (about == 0 || !data.ParseFromString(word.certificate) || data.leaves_size() != 1) return;
  together_.said(id_of(domain_, self_.site, about, data.leaves(0)));
}

void StewardServer::carry(const hierarchy::SendWord& word) {
  step::Outgoing outgoing;
  outgoing.to = word.to;
  std::erase(outgoing.to, self_);
  if (outgoing.to.empty()) return;
  outgoing.promise = word.word->site == self_.site;
  outgoing.kind = wire::KIND_SITE_WORD;
  outgoing.body = word.word->certificate;
  outgoing.attachment = word.word->batch;
  out_.sends.push_back(std::move(outgoing));
}

void StewardServer::on(ServerId from, const verify::ShareReceived& in) {
  if (!heard_in_time(from, in.life)) return;
  site::SigningActions actions;
  signing_.on_share(from.server, in.share, in.header, actions);
  apply(std::move(actions));
}

// Decided here, but not signed by itself yet: it was to be signed with others.
void StewardServer::on(ServerId from, const wire::ShareRequest& in) {
  const site::StatementId id(in.batch(),
                             crypto::Digest::from(in.root()).value_or(crypto::Digest()));
  const bool due = id.number > core_->progress().aru && statements_.contains(id);
  if (due && !groups_.contains(id)) sign_group({id}, false);
  site::SigningActions actions;
  signing_.on_request(from.server, in, actions);
  apply(std::move(actions));
}

// Nobody needs to hear again what was said of sequences that are ordered; but others may name them
// together with later ones.
void StewardServer::forget_statements() {
  const hierarchy::Progress now = core_->progress();
  while (about_views_.size() > kAboutViews) {
    const site::StatementId id = about_views_.front();
    about_views_.pop_front();
    statements_.erase(id);
    groups_.erase(id);
    signing_.release(id);
  }
  const Sequence kept = config_.ordering.wide_window;
  const Sequence forgotten = now.aru - std::min(now.aru, kept);
  const site::StatementId first(1, {});
  std::erase_if(statements_, [&](const auto& entry) {
    const Sequence about = entry.first.number;
    return about > 0 && about <= (entry.second.checkpoint ? now.stable : forgotten);
  });
  for (auto at = groups_.lower_bound(first); at != groups_.end() && at->first.number <= now.aru;) {
    const auto statement = statements_.find(at->second.statements.front());
    const bool checkpoint = statement != statements_.end() && statement->second.checkpoint;
    if (checkpoint) {
      ++at;
      continue;
    }
    signing_.release(at->first);
    at = groups_.erase(at);
  }
  together_.forget(now.aru, forgotten);
}

}  // namespace steward::replica
