// All quorum arithmetic (SPEC 0). Never a literal 2f+1 elsewhere.
#pragma once

#include <algorithm>
#include <cstdint>

namespace steward {

struct Quorums {
  std::uint32_t peers = 1;   // n
  std::uint32_t faults = 0;  // f
  bool byzantine = false;    // may faulty peers lie, or only crash?

  // Any two quorums meet in a correct peer: ceil((n+f+1)/2) under lies, a majority under crashes.
  constexpr std::uint32_t quorum() const {
    return byzantine ? (peers + faults + 2) / 2 : peers / 2 + 1;
  }
  // At least one correct peer among so many.
  constexpr std::uint32_t one_correct() const { return byzantine ? faults + 1 : 1; }
  // So many peers must complain of a slow one. Under crash faults a single complaint is honest,
  // but its sender may be the one that is slow or cut off.
  constexpr std::uint32_t complainants() const { return byzantine ? one_correct() : quorum(); }
  // So many others that `shared` of them are of any quorum that a peer was part of.
  constexpr std::uint32_t others_sharing(std::uint32_t shared) const {
    return std::min(std::max(peers - quorum() + shared, quorum() - 1), peers - 1);
  }
  // So many others that a correct one shared any quorum with a peer that has forgotten. That one
  // is itself among the faulty, so faults - 1 others may lie. Only the logs of releases before 0.6
  // hold the recovery of a site that counts these.
  constexpr std::uint32_t witnesses() const {
    return others_sharing(byzantine ? std::max(faults, 1U) : 1);
  }
  // So many others that one would know if a peer had forgotten anything. Who has forgotten at the
  // same time misleads like a liar.
  constexpr std::uint32_t knowers() const { return others_sharing(std::max(faults, 1U)); }
  // Enough peers for the faults?
  constexpr bool sound() const {
    return byzantine ? peers >= 3 * faults + 1 : peers >= 2 * faults + 1;
  }
};

}  // namespace steward
