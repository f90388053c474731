// The members of the searched cluster, their secret keys, and every chain that the search has made.
// Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "bounds.h"
#include "crypto/signature.h"
#include "protocol/epochs/chain.h"

namespace steward::schedules::state_loss {

// The token and the run of a member. A token of 0 is not listed.
using Ticket = std::pair<std::uint64_t, std::uint64_t>;
using Tickets = std::array<Ticket, kMostMembers>;

class Deployment {
 public:
  struct Member {
    ServerId id;
    std::shared_ptr<const crypto::Signer> signer;
  };

  explicit Deployment(Bounds bounds);

  const Bounds& bounds() const { return bounds_; }
  unsigned size() const { return static_cast<unsigned>(members_.size()); }
  const Member& operator[](unsigned member) const { return members_[member]; }
  unsigned sites() const { return static_cast<unsigned>(bounds_.sites.size()); }
  Quorums wide() const { return {sites(), (sites() - 1) / 2, false}; }
  Set of_site(unsigned site) const { return of_site_.at(site); }
  Set of_epoch(unsigned epoch) const;

  // Chain 0 has no link. References stay valid.
  const epochs::Chain& chain(Id id) const { return chains_[id]; }
  // Returns the chain with one more link, which lists these tickets.
  Id extend(Id id, const Tickets& tickets);

 private:
  void add_member(ServerId id);
  epochs::Chain first_chain();
  wire::Configuration next_configuration(const epochs::Chain& chain) const;

  const Bounds bounds_;
  const std::shared_ptr<const crypto::Signer> operator_;
  std::vector<Member> members_;
  std::array<Set, kMostSites> of_site_{};
  std::deque<epochs::Chain> chains_;
  std::map<std::pair<Id, Tickets>, Id> extensions_;
};

}  // namespace steward::schedules::state_loss
