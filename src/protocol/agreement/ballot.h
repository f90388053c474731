// A ballot is what a vote is about. These functions read, count and send the votes of all phases.
#pragma once

#include <optional>

#include "protocol/agreement/core.h"
#include "protocol/agreement/counters.h"
#include "protocol/agreement/slot.h"

namespace steward::agreement {

struct Ballot {
  View view = 0;
  Sequence sequence = 0;
  crypto::Digest digest;
};

// This returns the ballot of a message that has a view, a sequence number and a digest. A malformed
// message is counted and has no ballot.
template <class Body>
std::optional<Ballot> ballot_of(const Body& body, metrics::Counters& rejections) {
  const auto digest = crypto::Digest::from(body.digest());
  if (digest) return Ballot{body.view(), body.sequence(), *digest};
  rejections.increment(counters::kMalformed);
  return std::nullopt;
}

template <class Body>
void fill_ballot(Body& body, const Ballot& ballot) {
  body.set_view(ballot.view);
  body.set_sequence(ballot.sequence);
  body.set_digest(ballot.digest.str());
}

// This keeps one vote of each peer, and counts a second one that contradicts it. It returns true if
// the vote is new.
bool add_vote(Votes& votes, const Ballot& ballot, const Message& message,
              metrics::Counters& rejections);

// This sends a promise to all peers, including this one.
void send_all(wire::AgreementMessage body, Actions& actions);

}  // namespace steward::agreement
