// GLOBAL-LEADER-ELECTION (journal paper, section 5.3): the sites replace the leader site.
//
// State: the global view (context.h, durable); the newest GlobalViewChange of each site; whether
// the own patience with the leader site is at an end.
// Messages: the word GlobalViewChange{view, executed}, from every server to its counterparts in
// each other site (context.h), and there to all. A server gives its share of it when its own
// time-out has run. `executed` is how many updates it has executed then: it has patience again, and
// says nothing, as soon as there are more. Until enough others wait as well it stays in the view,
// and votes there. The words of a majority of sites for a view or above, all with the same
// `executed`, install that view: so none that a site said while it was cut off, or in an earlier
// trouble, counts with those of others later. Whoever has them shows them to all of its site.
// Durable: that the view is installed, with its proof, before anything is said in it. The share
// promises nothing.
// Safe: what a server does in a view begins with its report, after which it accepts nothing in a
// lower one (global_view_change.h). Live: where nothing new is executed anywhere, whoever lacks
// something gets it (reconciliation.h), so all correct servers have executed the same; then the
// patience of all that know of work ends.
#pragma once

#include <map>

#include "protocol/steward/context.h"

namespace steward::hierarchy {

class GlobalLeaderElection {
 public:
  explicit GlobalLeaderElection(Context& context) : context_(context) {}

  // After each step: is the time of the leader site up?
  void follow(bool time_is_up);
  // While the term is over, this server asks for the next view with a request that counts together
  // with any number of executed updates, because the leader site may still be ordering.
  void end_term(bool is_over) { after_term_ = is_over ? context_.views.now.global + 1 : 0; }

  void on_view_change(ServerId from, const SiteWordPtr& word);
  // What installed a view elsewhere.
  void on_proof(const std::vector<SiteWordPtr>& words);
  void retransmit();

 private:
  std::uint64_t executed() const;
  void sign();
  void adopt(const std::vector<SiteWordPtr>& words);

  Context& context_;
  std::map<SiteId, SiteWordPtr> newest_;
  View after_term_ = 0;
  bool time_is_up_ = false;
};

// The highest global view that these words install; 0 where they install none. A word of a site
// that acts in a view is enough by itself.
View installed_by(const std::vector<SiteWordPtr>& words, std::uint32_t majority);

}  // namespace steward::hierarchy
