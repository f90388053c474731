// The view and the sequence number that another site votes on.
#pragma once

#include <optional>

#include "common/ids.h"
#include "protocol/agreement/core.h"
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

// Returns whether this is a site's vote for a batch that is committed here. The batches that a new
// view binds are excluded, because other sites may still need this one's answer to those votes.
inline bool is_late_vote(const wire::AgreementMessage& body, const agreement::Progress& here) {
  if (here.changing || !(body.has_accept() || body.has_prepare() || body.has_commit()))
    return false;
  const WideBallot ballot = ballot_in(body).value_or(WideBallot{});
  return ballot.view == here.view && ballot.sequence > here.bound &&
         ballot.sequence <= here.committed;
}

}  // namespace steward::site
