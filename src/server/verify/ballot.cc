#include "server/verify/ballot.h"

namespace steward::verify {
namespace {

template <class Vote>
Ballot ballot_of(const Vote& vote, bool proposes) {
  return {vote.view(), vote.sequence(), vote.digest(), proposes};
}

}  // namespace

std::optional<Ballot> ballot_in(const wire::AgreementMessage& body) {
  if (body.has_pre_prepare()) return ballot_of(body.pre_prepare(), true);
  if (body.has_proposal()) return ballot_of(body.proposal(), true);
  if (body.has_prepare()) return ballot_of(body.prepare(), false);
  if (body.has_accept()) return ballot_of(body.accept(), false);
  if (body.has_commit()) return ballot_of(body.commit(), false);
  return std::nullopt;
}

std::optional<SignedProposal> read_proposal(bool of_site, const Bytes& proof) {
  SignedProposal out;
  wire::AgreementMessage body;
  wire::SiteData data;
  wire::SignedHeader header;
  if (of_site) {
    const bool one = data.ParseFromString(proof) && data.leaves_size() == 1 &&
                     data.leaves(0).type() == wire::LEAF_MESSAGE;
    if (!one || !body.ParseFromString(data.leaves(0).body())) return std::nullopt;
    out.leader = data.site();
  } else {
    if (!header.ParseFromString(proof) || !body.ParseFromString(header.body())) return std::nullopt;
    out.leader = header.server();
  }
  const auto ballot = ballot_in(body);
  if (!ballot || !ballot->proposes) return std::nullopt;
  out.of_site = of_site;
  out.view = ballot->view;
  out.sequence = ballot->sequence;
  out.digest = ballot->digest;
  out.proof = proof;
  return out;
}

bool contradict(const SignedProposal& one, const SignedProposal& other) {
  return one.of_site == other.of_site && one.leader == other.leader && one.view == other.view &&
         one.sequence == other.sequence && one.digest != other.digest;
}

}  // namespace steward::verify
