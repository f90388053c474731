#include "server/ordering/evidence_keeper.h"

#include <algorithm>

#include "server/step/store_layout.h"

namespace steward::ordering {
namespace {

// Evidence is shown again after this, then after twice as long, and so on.
constexpr Duration kShowAgain = 1s;
constexpr Duration kShowSeldom = 64s;

// A proof of an earlier epoch is signed for that one, so the peers would refuse it.
bool has_current_proof(const wire::Evidence& evidence) {
  return !evidence.header().empty() && !evidence.has_epoch();
}

// Release 0.1 named no dealing, and so took a correct share of another dealing for a wrong one.
bool may_be_of_other_dealing(const wire::Evidence& evidence) {
  wire::SignedHeader header;
  wire::Share share;
  return evidence.offence() == wire::OFFENCE_WRONG_SHARE &&
         header.ParseFromString(evidence.header()) && share.ParseFromString(header.body()) &&
         share.share_epoch() > 0 && share.dealing().empty();
}

// The complaint that proves a deal wrong is in the site's log. What only this server has seen does
// not convict, because its peers would never come to the same verdict.
bool convicts(const wire::Evidence& evidence) {
  if (evidence.offence() == wire::OFFENCE_WRONG_DEAL) return true;
  return !evidence.header().empty() && !may_be_of_other_dealing(evidence);
}

}  // namespace

EvidenceKeeper::Accused EvidenceKeeper::accused_in(const wire::Evidence& evidence) {
  return {evidence.has_site(), evidence.has_site() ? evidence.site() : evidence.server()};
}

void EvidenceKeeper::load(std::vector<wire::Evidence> evidence) {
  for (wire::Evidence& one : evidence) hold(std::move(one));
}

void EvidenceKeeper::hold(wire::Evidence evidence) {
  const Accused accused = accused_in(evidence);
  const auto [is_site, number] = accused;
  if (!is_site) signing_.distrust(number);
  if (convicts(evidence)) (is_site ? convicted_sites_ : convicted_servers_).insert(number);
  evidence_[accused] = std::move(evidence);
  update_ignored();
}

void EvidenceKeeper::ignore_at_most(std::uint32_t most) {
  if (std::exchange(most_ignored_, most) != most) update_ignored();
}

void EvidenceKeeper::update_ignored() {
  std::set<ServerIndex> ignored;
  if (convicted_servers_.size() <= most_ignored_) ignored = convicted_servers_;
  ignored.erase(box_.self().server);
  box_.set_ignored(std::move(ignored));
}

void EvidenceKeeper::show_stored() {
  if (!std::exchange(has_started_, true) && !evidence_.empty()) on_timer();
}

void EvidenceKeeper::perform(site::SigningActions& actions) {
  for (site::SigningJob& job : actions.jobs) box_.output().jobs.push_back(std::move(job));
  // Signed, because a wrong share is evidence.
  for (const wire::Share& share : actions.broadcasts) {
    box_.send_signed(wire::KIND_SHARE, share, box_.others());
  }
  for (const auto& [to, share] : actions.answers) {
    box_.send_signed(wire::KIND_SHARE, share, {box_.in_site(to)});
  }
  for (const site::Blame& blame : actions.blames) keep(blame.server, blame.offence, blame.header);
  for (const wire::ShareRequest& request : actions.requests) {
    box_.send(box_.others(), wire::KIND_SHARE_REQUEST, request);
  }
}

void EvidenceKeeper::keep(ServerIndex server, wire::Offence offence, const Bytes& header) {
  wire::Evidence evidence;
  evidence.set_server(server);
  evidence.set_offence(offence);
  if (is_signed_share(server, header)) evidence.set_header(header);
  keep(std::move(evidence));
}

void EvidenceKeeper::keep(const verify::SignedProposal& one, const verify::SignedProposal& other) {
  wire::Proposals both;
  both.set_of_site(one.of_site);
  both.add_shown(one.proof);
  both.add_shown(other.proof);
  wire::Evidence evidence;
  if (one.of_site) {
    evidence.set_site(one.leader);
  } else {
    evidence.set_server(one.leader);
  }
  evidence.set_offence(wire::OFFENCE_TWO_PROPOSALS);
  evidence.set_header(both.SerializeAsString());
  keep(std::move(evidence));
}

void EvidenceKeeper::keep(wire::Evidence evidence) {
  const Accused accused = accused_in(evidence);
  const bool for_all = !evidence.header().empty();
  const auto known = evidence_.find(accused);
  const bool is_news = known == evidence_.end() || (convicts(evidence) && !convicts(known->second));
  if (convinces(accused) || (!for_all && !is_news)) return;
  step::layout::put_evidence(evidence, box_.output().write);
  box_.output().sync = true;
  hold(evidence);
  if (!for_all) return;
  show(evidence);
  show_after_ = kShowAgain;
  box_.set_timer(step::timer_id(step::TimerClass::kEvidence), show_after_);
}

// Signatures of shares are not looked at while the shares are right.
bool EvidenceKeeper::is_signed_share(ServerIndex server, const Bytes& encoded) const {
  wire::SignedHeader header;
  if (encoded.empty() || !header.ParseFromString(encoded)) return false;
  const Bytes statement =
      wire::server_statement(domain_, wire::KIND_SHARE, box_.in_site(server), header.body());
  return keys_->signatures->verify(keys_->sites[box_.self().site].servers.at(server), statement,
                                   header.signature());
}

bool EvidenceKeeper::convinces(const verify::SignedProposal& proposal) const {
  return convinces(Accused{proposal.of_site, proposal.leader});
}

bool EvidenceKeeper::convinces(const Accused& accused) const {
  const auto evidence = evidence_.find(accused);
  return evidence != evidence_.end() && has_current_proof(evidence->second);
}

void EvidenceKeeper::show(const wire::Evidence& evidence) {
  if (!has_current_proof(evidence) || box_.others().empty()) return;
  wire::Proposals both;
  wire::SignedHeader header;
  wire::Share share;
  if (evidence.offence() == wire::OFFENCE_TWO_PROPOSALS) {
    if (!both.ParseFromString(evidence.header())) return;
    box_.send(box_.others(), wire::KIND_PROPOSALS, both);
  } else {
    // Nobody can judge a share of an epoch that is over.
    const bool telling = header.ParseFromString(evidence.header()) &&
                         share.ParseFromString(header.body()) && signing_.is_of_these_keys(share);
    if (!telling) return;
    box_.send(box_.others(), wire::KIND_ACCUSATION, header);
  }
  box_.output().sends.back().promise = true;
}

// Somebody may have been down or cut off, or behind with the renewal of keys.
void EvidenceKeeper::on_timer() {
  for (const auto& [accused, evidence] : evidence_) show(evidence);
  show_after_ = std::clamp(2 * show_after_, Duration(kShowAgain), Duration(kShowSeldom));
  box_.set_timer(step::timer_id(step::TimerClass::kEvidence), show_after_);
}

void EvidenceKeeper::on(ServerId from, const verify::Accusation& in) {
  const site::SigningKeysPtr& keys = signing_.keys();
  const bool needless =
      convinces(Accused{false, in.accused}) || evidence_.contains({false, from.server});
  const bool judgeable = signing_.is_of_these_keys(in.share) && in.accused != box_.self().server &&
                         (!in.share.proof().empty() || keys->key->shares_prove_themselves());
  const auto root = crypto::Digest::from(in.share.root());
  if (needless || !judgeable || !root || !judging_.insert(from.server).second) return;
  site::JudgeJob job;
  job.keys = keys;
  job.accuser = from.server;
  job.statement = wire::site_statement(domain_, box_.self().site, in.share.batch(),
                                       in.share.leaf_count(), *root);
  job.share = {in.accused, in.share.share(), in.share.proof()};
  job.header = in.header;
  box_.output().jobs.emplace_back(std::move(job));
}

void EvidenceKeeper::on_judged(const site::Judged& judged) {
  judging_.erase(judged.accuser);
  if (judged.guilty) {
    keep(judged.accused, wire::OFFENCE_WRONG_SHARE, judged.header);
  } else {
    keep(judged.accuser, wire::OFFENCE_FALSE_ACCUSATION, {});
  }
}

void EvidenceKeeper::add_status(wire::StatusReply& reply) const {
  for (const auto& [accused, evidence] : evidence_) {
    wire::Evidence& shown = *reply.add_evidence() = evidence;
    shown.set_ignored(!evidence.has_site() && box_.ignores(box_.in_site(evidence.server())));
  }
}

}  // namespace steward::ordering
