// The view and the sequence number that another site votes on.
#pragma once

#include <optional>

#include "common/ids.h"
#include "wire/agreement.pb.h"

namespace steward::site {

struct WideBallot {
  View view = 0;
  Sequence sequence = 0;
};

// Returns nullopt for a message that is not a vote.
inline std::optional<WideBallot> ballot_in(const wire::AgreementMessage& body) {
  const auto ballot_of = [](const auto& vote) { return WideBallot{vote.view(), vote.sequence()}; };
  if (body.has_pre_prepare()) return ballot_of(body.pre_prepare());
  if (body.has_prepare()) return ballot_of(body.prepare());
  if (body.has_commit()) return ballot_of(body.commit());
  if (body.has_proposal()) return ballot_of(body.proposal());
  if (body.has_accept()) return ballot_of(body.accept());
  if (body.has_checkpoint()) return WideBallot{0, body.checkpoint().sequence()};
  return std::nullopt;
}

}  // namespace steward::site
