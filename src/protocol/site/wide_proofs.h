// These functions handle the proofs in messages among sites. Under PBFT, a site's signature stands
// in for its own vote (docs/protocols/sites.md#certificates-among-sites).
#pragma once

#include <map>

#include "common/features.h"
#include "common/ids.h"
#include "protocol/agreement/core.h"
#include "steward/cluster_config.h"
#include "wire/agreement.pb.h"

namespace steward::site {

// Evidence is a message of another site that the sender passes on. Afterwards, `message` is as if
// that site had sent it.
bool unwrap_evidence(agreement::Message& message);

// The sender of a certificate is one of its voters, and the message itself proves that. This adds
// that proof if the others are fewer than a quorum, so that this site can show the certificate to
// other sites. It returns false if the certificate has grown beyond what they accept.
bool add_senders_proof(const ClusterConfig& config, Rules rules, SiteId from,
                       agreement::Message& message);

// Leaves in a certificate only what others can check, which is proofs of distinct sites. Sending it
// proves the sender's own vote, but a proof of that vote stays, so that an adopted certificate need
// not grow again at the next site. Returns false if the voters are not a quorum.
bool make_transferable(const ClusterConfig& config, Rules rules, SiteId self,
                       wire::AgreementMessage& body);

// Returns whether a message that this site sends is a part of the proof of a view.
bool shows_view(const wire::AgreementMessage& body);

// Returns whether `self` has all the view changes on which the new view rests.
bool has_view_changes(const wire::NewView& new_view, const std::map<SiteId, View>& seen,
                      SiteId self);

}  // namespace steward::site
