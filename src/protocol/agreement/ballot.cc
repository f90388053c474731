#include "protocol/agreement/ballot.h"

#include <utility>

namespace steward::agreement {

bool add_vote(Votes& votes, const Ballot& ballot, const Message& message,
              metrics::Counters& rejections) {
  const auto [known, added] =
      votes.emplace(message.from, Vote{ballot.view, ballot.digest, message.header});
  if (!added && known->second.digest != ballot.digest)
    rejections.increment(counters::kContradiction);
  return added;
}

void send_all(wire::AgreementMessage body, Actions& actions) {
  actions.sends.push_back({std::nullopt, std::move(body), nullptr, true});
}

}  // namespace steward::agreement
