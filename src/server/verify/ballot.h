// Reads what a proposal or a vote is for. Pure and thread-safe.
#pragma once

#include <optional>

#include "server/verify/inbound.h"

namespace steward::verify {

struct Ballot {
  View view = 0;
  Sequence sequence = 0;
  Bytes digest;
  bool proposes = false;
};

std::optional<Ballot> ballot_in(const wire::AgreementMessage& body);

// With its signature not checked; nullopt where there is none in it.
std::optional<SignedProposal> read_proposal(bool of_site, const Bytes& proof);
// Do both name the same leader and slot, and different batches?
bool contradict(const SignedProposal& one, const SignedProposal& other);

}  // namespace steward::verify
