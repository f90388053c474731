// Which statements a site signs together, under one Merkle root, where its servers decide one by
// one what they sign ("Merkle tree based signatures" of the SRDS paper). A logical machine takes
// its groups from its log; here the representative names them to the others.
//
// State: what this server has decided to sign, and how far that has got; groups that others named.
// Messages: a group's statements, by the representative.
// Durable: nothing. A server signs a group when it has decided all of it by itself, so a group says
// nothing that its statements would not say alone.
// Normal case: what is decided while the site signs nothing is signed at once by everybody, by
// itself: a lone update waits for nobody. What is decided meanwhile is gathered; when the site has
// said what it was saying, the representative names the next group.
// Live: what somebody asks for once more, and all that is as late, is signed one by one.
// Bounded: others can have a statement signed in one group for each of them, and by itself.
//
// Not thread-safe.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "protocol/signing/jobs.h"

namespace steward::site {

class SignTogether {
 public:
  // Each is (sequence, hash of its leaf); in the order of the tree's leaves.
  using Group = std::vector<StatementId>;
  static constexpr std::size_t kMost = 64;

  // This server would sign it.
  void decide(const StatementId& one);
  // The site has said it.
  void said(const StatementId& one);
  // It is asked for once more: this is to be signed now, each by itself.
  std::vector<StatementId> late(const StatementId& one);

  // Somebody names a group.
  void name(ServerIndex from, Group group);
  // Named by others, and all of it decided here by now: to be signed.
  std::vector<Group> named();
  // What this server begins to sign of its own accord, if anything. `names`: and tells the others.
  std::optional<Group> begin(bool names);

  // Somebody else represents the site, or leads the sites: what it was to say may never be said,
  // and is asked for once more where it still matters.
  void change_views();
  // Nobody needs the site's word for anything up to `ordered`, except together with what is above;
  // nothing up to `forgotten` is signed any more.
  void forget(BatchNumber ordered, BatchNumber forgotten);

 private:
  struct Decided {
    bool begun = false;
    bool said = false;
    std::set<ServerIndex> named_by;
  };

  bool complete(const Group& group) const;
  bool take(ServerIndex from, const Group& group);

  std::map<StatementId, Decided> decided_;
  std::map<ServerIndex, std::deque<Group>> named_;
  BatchNumber ordered_ = 0;
};

}  // namespace steward::site
