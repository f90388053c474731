#include "protocol/steward/last_votes.h"

#include <algorithm>

namespace steward::hierarchy {
namespace {

Position position_of(const proto::SiteMessage& body) {
  if (body.has_proposal()) return {body.proposal().global_view(), body.proposal().sequence()};
  if (body.has_accept()) return {body.accept().global_view(), body.accept().sequence()};
  if (body.has_aru_message()) return {body.aru_message().global_view(), 0};
  if (body.has_global_constraint()) return {body.global_constraint().global_view(), 0};
  return {};
}

}  // namespace

void LastVotes::load(const History& history) {
  for (const auto& [n, slot] : history.slots()) {
    if (slot.proposal) hear(*slot.proposal);
    for (const auto& [site, accept] : slot.accepts) hear(*accept);
  }
}

void LastVotes::hear(const SiteWord& word) {
  Position& last = last_[word.site];
  last = std::max(last, position_of(word.body));
}

Position LastVotes::of(SiteId site) const {
  const auto last = last_.find(site);
  return last == last_.end() ? Position() : last->second;
}

Position last_possible_vote(const History& history, View view) {
  Position last{view, history.aru()};
  for (const auto& [n, slot] : history.slots()) {
    if (slot.ordered || history.local(n, view)) last.sequence = std::max(last.sequence, n);
  }
  return last;
}

}  // namespace steward::hierarchy
