#include "server/ordering/steward/site_messages.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "protocol/steward/decode.h"

namespace steward::ordering {

site::StatementId SiteMessages::id_of(Sequence about, const wire::Leaf& leaf) const {
  return {about, crypto::merkle_leaf(wire::leaf_statement(epoch_.domain, epoch_.self.site, leaf))};
}

void SiteMessages::sign(hierarchy::Sign decided, Promises promises) {
  if (decided.body.has_proposal()) {
    box_.output().marks.push_back({step::Mark::Kind::kOrdered, decided.sequence});  // in the site
  }
  if (promises != Promises::kAllowed) {
    const bool waits = promises == Promises::kDelayed && delayed_.size() < kMaxDelayed;
    if (waits) delayed_.push_back(std::move(decided));
    return;
  }
  Statement statement;
  statement.leaf.set_type(wire::LEAF_HIERARCHY);
  statement.leaf.set_destination(hierarchy::kEverySite);
  statement.leaf.set_body(decided.body.SerializeAsString());
  statement.batch = std::move(decided.batch);
  statement.checkpoint = decided.body.has_site_checkpoint();
  const bool may_share_signature =
      epoch_.cluster.ordering.optimised && decided.sequence > 0 && !statement.checkpoint;
  const site::StatementId id = id_of(decided.sequence, statement.leaf);
  const bool is_new = statements_.try_emplace(id, std::move(statement)).second;
  if (is_new && decided.sequence == 0) about_views_.push_back(id);
  if (!may_share_signature) return sign_group({id}, decided.wanted);
  if (is_new) return together_.decide(id);
  for (const site::StatementId& late : together_.late(id)) {
    if (decided.wanted) name_group({late});
    sign_group({late}, decided.wanted);
  }
}

void SiteMessages::sign_delayed() {
  for (hierarchy::Sign& one : std::exchange(delayed_, {})) sign(std::move(one), Promises::kAllowed);
}

void SiteMessages::forget_all() {
  drop_delayed();
  for (const auto& [id, group] : std::exchange(groups_, {})) signing_.release(id);
  statements_.clear();
  about_views_.clear();
  together_ = {};
}

void SiteMessages::finish_step(const hierarchy::Progress& now) {
  for (const site::SignTogether::Group& group : together_.named()) sign_group(group, false);
  const bool represents = now.representative == epoch_.self.server;
  if (const auto group = together_.begin(represents)) {
    if (represents) name_group(*group);
    sign_group(*group, represents);
  }
  forget_old(now);
}

void SiteMessages::name_group(const site::SignTogether::Group& statements) {
  wire::hierarchy::ServerMessage message;
  for (const site::StatementId& one : statements) {
    message.mutable_sign_together()->add_sequences(one.number);
    message.mutable_sign_together()->add_leaves(one.root.str());
  }
  box_.send(box_.others(), wire::KIND_HIERARCHY, message);
}

void SiteMessages::on_named(ServerIndex from, const wire::hierarchy::SignTogether& named) {
  site::SignTogether::Group group;
  for (int i = 0; i < named.leaves_size(); ++i) {
    group.emplace_back(named.sequences(i), *crypto::Digest::from(named.leaves(i)));
  }
  together_.name(from, std::move(group));
}

// A group has the number of its last statement, because it is needed until that is ordered.
void SiteMessages::sign_group(const site::SignTogether::Group& statements, bool wanted) {
  std::vector<crypto::Digest> leaves;
  site::StatementId id;
  for (const site::StatementId& one : statements) {
    id.number = std::max(id.number, one.number);
    leaves.push_back(one.root);
  }
  crypto::MerkleTree tree(std::move(leaves));
  id.root = tree.root();
  groups_.try_emplace(id, Group{statements, std::move(tree)});
  signer_.sign(id, id.root, static_cast<std::uint32_t>(statements.size()));
  if (!wanted) return;
  if (signing_.signature(id) != nullptr) return on_signed(id);  // The core wants it once more.
  box_.output().marks.push_back({step::Mark::Kind::kSigningStarted, id.number});
  signer_.want({id});
}

// Each statement becomes a site message of its own, with its path to the root.
void SiteMessages::on_signed(const site::StatementId& group) {
  const auto found = groups_.find(group);
  const Bytes* signature = signing_.signature(group);
  if (found == groups_.end() || signature == nullptr) return;
  const auto& [statements, tree] = found->second;
  for (std::size_t i = 0; i < statements.size(); ++i) {
    const auto statement = statements_.find(statements[i]);
    if (statement == statements_.end()) continue;
    together_.said(statements[i]);
    wire::SiteData data;
    data.set_site(epoch_.self.site);
    data.set_batch(group.number);
    data.set_leaf_count(static_cast<std::uint32_t>(statements.size()));
    data.set_root(group.root.str());
    data.set_signature(*signature);
    wire::Leaf& leaf = *data.add_leaves();
    leaf = statement->second.leaf;
    leaf.set_index(static_cast<std::uint32_t>(i));
    for (const crypto::Digest& sibling : tree.path(i)) leaf.add_path(sibling.str());
    step::Outgoing message;
    message.to_self = true;
    message.promise = true;
    message.kind = wire::KIND_SITE_WORD;
    message.body = data.SerializeAsString();
    message.attachment = statement->second.batch;
    box_.output().sends.push_back(std::move(message));
  }
}

void SiteMessages::on_own_site_message(const hierarchy::SiteWord& message) {
  const wire::hierarchy::SiteMessage& body = message.body;
  const Sequence about = body.has_accept() ? body.accept().sequence() : body.proposal().sequence();
  wire::SiteData data;
  if (about == 0 || !data.ParseFromString(message.certificate) || data.leaves_size() != 1) return;
  together_.said(id_of(about, data.leaves(0)));
}

// A peer may ask for the share of a single statement that this server meant to sign with others.
void SiteMessages::on_share_request(ServerId from, const wire::ShareRequest& in, Sequence aru) {
  const site::StatementId id(in.batch(),
                             crypto::Digest::from(in.root()).value_or(crypto::Digest()));
  if (id.number > aru && statements_.contains(id) && !groups_.contains(id)) sign_group({id}, false);
  signer_.on_request(from, in);
}

// Nobody needs the signature for an ordered sequence number. Its statement stays for a window
// longer, because a peer may name it together with later ones.
void SiteMessages::forget_old(const hierarchy::Progress& now) {
  while (about_views_.size() > kMaxAboutViews) {
    const site::StatementId id = about_views_.front();
    about_views_.pop_front();
    statements_.erase(id);
    groups_.erase(id);
    signing_.release(id);
  }
  const Sequence window = epoch_.cluster.ordering.wide_window;
  const Sequence forgotten = now.aru - std::min(now.aru, window);
  std::erase_if(statements_, [&](const auto& entry) {
    const Sequence about = entry.first.number;
    return about > 0 && about <= (entry.second.checkpoint ? now.stable : forgotten);
  });
  const site::StatementId first(1, {});
  for (auto at = groups_.lower_bound(first); at != groups_.end() && at->first.number <= now.aru;) {
    const auto statement = statements_.find(at->second.statements.front());
    if (statement != statements_.end() && statement->second.checkpoint) {
      ++at;
      continue;
    }
    signing_.release(at->first);
    at = groups_.erase(at);
  }
  together_.forget(now.aru, forgotten);
}

void SiteMessages::check_invariants() const {
  STEWARD_CHECK(delayed_.size() <= kMaxDelayed && about_views_.size() <= kMaxAboutViews);
}

}  // namespace steward::ordering
