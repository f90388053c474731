// A server that starts cannot know whether its whole site runs on old copies. It waits until its
// site is known to have kept running, the other sites have answered, or an operator has stated that
// the silent ones are gone. No timeout ends that wait.
// docs/protocols/state-loss.md#confirming-a-site has the protocol and its argument.
//
// Under the Steward protocol the answers decide here. In the composable architecture the logical
// machine compares (protocol/site/site_memory.h), and this class only says whether it may give up
// on a site.
//
// Answers may be lies. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "protocol/steward/last_votes.h"
#include "server/ordering/recovery/confirmation.h"
#include "server/step/outbox.h"
#include "steward/cluster_config.h"

namespace steward::ordering {

class StartWait {
 public:
  using Position = hierarchy::Position;

  // Where this server stands now. The composable architecture leaves `view` empty.
  struct Here {
    View view = 0;
    Sequence executed = 0;  // in the composable architecture, the number of start events
  };

  // Both outlive it. `nonce` is drawn for this run.
  StartWait(const ClusterConfig& config, std::uint64_t nonce, Confirmation confirmation,
            const std::optional<wire::StartRecord>& stored, step::Outbox& box);

  // Under the Steward protocol, `remembered` is what the disk holds. It is stored, because the
  // server learns while it waits.
  void start(Position remembered);
  void on_timer();
  void on_question(ServerId from, const wire::StartQuestion& question, const Here& here,
                   Position last_vote);
  void on_answer(ServerId from, const wire::StartAnswer& answer);
  void declare_gone(SiteId site) { gone_.insert(site); }

  // After each step. True when the wait ends in this call.
  bool follow(const Here& here);
  // The logical machine has executed its `start`-th start event, and that came after this wait
  // began.
  void note_own_start(std::uint64_t start) { own_start_ = start; }
  // After `follow`, if the logical machine does not ask and no start event is due.
  void on_site_sure();
  void erase_record_if_ended();

  bool waits() const { return waits_; }
  // Whether the server still needs the confirmation of this site.
  bool insists_on(SiteId site) const { return waits_ && !gone_.contains(site); }
  bool is_silent(SiteId site) const;
  // Whether a correct server of its own site does not wait.
  bool has_voting_site() const;
  Position remembered() const { return {record_.view(), record_.sequence()}; }
  // Whether reads may miss writes that this site has acknowledged.
  bool is_outdated(Sequence executed) const;
  // Whether a quorum of another site has answered, and has seen a vote that this disk lacks.
  bool is_contradicted() const;

 private:
  bool contradicts(const wire::StartAnswer& answer) const;
  bool is_contradicted_by(SiteId site) const;
  template <class Predicate>
  std::uint32_t count(SiteId site, const Predicate& predicate) const;
  bool is_reached(const wire::StartAnswer& answer) const;
  bool has_cleared(SiteId site) const;
  bool is_cleared_by_own_site() const;
  bool is_cleared_by_other_sites() const;
  void adopt_start();
  void ask();

  const ClusterConfig& config_;
  const std::uint64_t nonce_;
  const bool integrated_;
  step::Outbox& box_;
  wire::StartRecord record_;
  bool is_stored_ = false;
  bool waits_ = false;
  Here here_;
  std::uint64_t own_start_ = 0;
  std::uint32_t rounds_ = 0;
  std::map<ServerId, wire::StartAnswer> answers_;
  std::map<ServerId, std::uint32_t> heard_in_round_;
  std::set<SiteId> gone_;
};

}  // namespace steward::ordering
