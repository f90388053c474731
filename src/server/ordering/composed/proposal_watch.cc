#include "server/ordering/composed/proposal_watch.h"

#include "server/verify/ballot.h"

namespace steward::ordering {
namespace {

// Proposals are kept for slots near the current one, so that a leader cannot push its own lies out.
constexpr Sequence kAhead = 512;
constexpr std::size_t kRemembered = 4 * kAhead;

}  // namespace

void ProposalWatch::heard(ServerId from, const wire::AgreementMessage& body,
                          const std::function<Bytes()>& proof, const agreement::Progress& here) {
  const auto ballot = verify::ballot_in(body);
  if (!ballot || ballot->view > here.view + 1 || ballot->view + 1 < here.view) return;
  if (ballot->sequence <= here.stable || ballot->sequence > here.stable + kAhead) return;
  const Slot slot{ballot->sequence, ballot->view};
  const auto known = shown_.find(slot);
  const bool other = known != shown_.end() && known->second.digest != ballot->digest;
  if (ballot->proposes) {
    const bool leads = ballot->view % peers_ == (of_sites_ ? from.site : from.server);
    if (!leads || (known != shown_.end() && !other)) return;
    if (auto proposal = verify::read_proposal(of_sites_, proof()))
      remember(slot, std::move(*proposal));
  } else if (other && !keeper_.convinces(known->second)) {
    wire::Proposals question;
    question.set_of_site(of_sites_);
    question.add_shown(known->second.proof);
    box_.send({from}, wire::KIND_PROPOSALS, question);
  }
}

void ProposalWatch::remember(const Slot& slot, verify::SignedProposal proposal) {
  const auto [known, first] = shown_.emplace(slot, proposal);
  if (!first) {
    if (verify::contradict(known->second, proposal)) keeper_.keep(known->second, proposal);
  } else if (shown_.size() > kRemembered) {
    shown_.erase(shown_.begin());
  }
}

void ProposalWatch::on(const verify::ProposalsShown& in) {
  if (in.other) return keeper_.keep(in.one, *in.other);
  const auto known = shown_.find({in.one.sequence, in.one.view});
  if (known == shown_.end() || !verify::contradict(known->second, in.one)) return;
  keeper_.keep(known->second, in.one);
}

}  // namespace steward::ordering
