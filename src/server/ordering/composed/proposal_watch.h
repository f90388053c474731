// Finds out leaders that sign two batches for one slot, which no correct one does. Whoever hears a
// peer vote for another batch than the leader has shown here, shows that peer what it was; so where
// correct peers were shown different ones, both proposals meet, and together convince anybody.
//
// One for the servers of this site and one for the sites; among sites the peer that is asked is a
// server of the site that voted. Not thread-safe.
#pragma once

#include <functional>
#include <map>

#include "server/ordering/evidence_keeper.h"

namespace steward::ordering {

class ProposalWatch {
 public:
  // `peers`: how many take turns in leading. `keeper` and `box` outlive it.
  ProposalWatch(bool of_sites, std::size_t peers, EvidenceKeeper& keeper, step::Outbox& box)
      : of_sites_(of_sites), peers_(peers), keeper_(keeper), box_(box) {}

  // What `from` says; `proof` makes of it what others can check. `here`: how far the protocol is.
  void heard(ServerId from, const wire::AgreementMessage& body, const std::function<Bytes()>& proof,
             const agreement::Progress& here);
  void on(const verify::ProposalsShown& in);

 private:
  using Slot = std::pair<Sequence, View>;
  void remember(const Slot& slot, verify::SignedProposal proposal);

  const bool of_sites_;
  const std::size_t peers_;
  EvidenceKeeper& keeper_;
  step::Outbox& box_;
  std::map<Slot, verify::SignedProposal> shown_;  // by the leader itself, of late
};

}  // namespace steward::ordering
