#include "server/state/proposals.h"

#include <algorithm>

namespace steward::state {

bool has_signed(const wire::SignedChange& proposal, BytesView key) {
  return std::ranges::contains(proposal.signatures(), key, &wire::KeySignature::key);
}

void retract(BytesView key, Proposals& proposals) {
  for (wire::SignedChange& proposal : proposals) {
    auto& signatures = *proposal.mutable_signatures();
    const auto own = std::ranges::find(signatures, key, &wire::KeySignature::key);
    if (own != signatures.end()) signatures.erase(own);
  }
  const auto unsupported = std::ranges::find(proposals, 0, &wire::SignedChange::signatures_size);
  if (unsupported != proposals.end()) proposals.erase(unsupported);
}

wire::SignedChange& move_signature(const wire::KeySignature& by, const Bytes& encoded,
                                   Proposals& proposals) {
  retract(by.key(), proposals);
  const auto same = std::ranges::find(proposals, encoded, &wire::SignedChange::change);
  wire::SignedChange& proposal = same == proposals.end() ? *proposals.Add() : *same;
  proposal.set_change(encoded);
  *proposal.add_signatures() = by;
  return proposal;
}

std::uint64_t turn_of(BytesView key, const wire::ChangePage& page) {
  const auto last = std::ranges::find(page.turns(), key, &wire::OperatorTurn::key);
  return last == page.turns().end() ? 0 : last->turn();
}

bool take_turn(const Bytes& key, std::uint64_t turn, wire::ChangePage& page) {
  if (turn != turn_of(key, page)) return false;
  auto& turns = *page.mutable_turns();
  const auto last = std::ranges::find(turns, key, &wire::OperatorTurn::key);
  wire::OperatorTurn& next = last == turns.end() ? *turns.Add() : *last;
  next.set_key(key);
  next.set_turn(turn + 1);
  return true;
}

}  // namespace steward::state
