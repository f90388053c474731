// LOCAL-VIEW-CHANGE (journal paper, section 5.3; SPEC 1.7): a site replaces its representative.
//
// State: the local view (context.h, durable); the newest New_Rep of each server; whether the own
// patience with the representative is at an end.
// Messages: NewRep (to the site, signed): its sender waits for this view, and says so again until
// it has reason to be patient, which its Standing tells (reconciliation.h); the word LocalViewProof
// (to the other sites, so that they know the representative).
// A server's patience ends when its own time-out has run (until something new is executed) or when
// the representative passes over somebody (until the view changes). Until enough others wait as
// well it stays in the view, and votes there: so it is never out of it alone, whatever it was told.
// In the leader site, its patience also ends while it abstains after a crash, or while the
// representative itself waits for the next view.
// New_Reps of a quorum for a view or above install that view. Whoever has them shows them to all.
// Durable: the view, with its proof, before anything is said in it. A New_Rep promises nothing.
// Safe: views only name who proposes; what a server may do in them begins with its reports
// (construct_local_constraint.h). Live: where nothing new is executed, the patience of all correct
// servers ends; they are a quorum. Of a quorum some are correct, so f liars and a fast clock depose
// nobody. Liars may keep New_Reps that others have taken back: with those of enough correct
// servers, however old, they depose one representative once.
#pragma once

#include <map>

#include "protocol/steward/context.h"

namespace steward::hierarchy {

class LocalViewChange {
 public:
  explicit LocalViewChange(Context& context) : context_(context) {}

  // The representative passes over somebody while it serves others.
  void suspect() { suspected_ = context_.views.now.local + 1; }
  void end_term(bool is_over) { after_term_ = is_over ? context_.views.now.local + 1 : 0; }
  // After each step: is the time of the representative up?
  void follow(bool time_is_up);

  void on_new_rep(ServerIndex from, View view, const Bytes& header);
  // For which local view this server waits now; its own, when it is patient.
  void on_standing(ServerIndex from, View wanted);
  // Passed on: what installed a view elsewhere.
  void on_new_reps(const std::vector<ServerWord>& words);
  void on_proof(ServerId from, const SiteWordPtr& word);
  void resume();
  void retransmit();

 private:
  struct Said {
    View view = 0;
    Bytes header;
  };

  bool withholds_vote() const;
  bool has_resigned() const;
  void say();
  void install(View view);
  void adopt_if_proven(const std::map<ServerIndex, Said>& said);

  Context& context_;
  std::map<ServerIndex, Said> said_;
  View suspected_ = 0;   // that is waited for since the one before it is suspected
  View after_term_ = 0;  // the view that follows a term which is over
};

}  // namespace steward::hierarchy
