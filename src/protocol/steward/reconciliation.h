// Reconciliation (journal paper, section 5.2): whoever lacks something gets it, from its
// own site and from others.
//
// State: the newest SiteCheckpoint; what this server asked for last.
// Messages: Standing (to the site; and to one server of another site after the other), answered
// with Ordered, with proofs of views, with the NEW_LOCAL_VIEW; FetchPayload and Payload; the word
// SiteCheckpoint. Standing also says whether its sender still waits for another local view.
// Durable: the newest SiteCheckpoint, before anything below it is forgotten.
// Safe: whatever is taken proves itself: a Proposal with its Accepts, a word of a site, signed
// New_Reps; a payload has the digest that was asked for.
// Live: in the site, f + 1 servers answer each Standing, others each time; across sites a server
// asks its counterparts (context.h) in turn, and between any two sites some have a correct one at
// both ends. What is below an answerer's horizon is in the snapshot that its SiteCheckpoint
// certifies, which the host fetches.
// Bounded: so many Ordered an answer, and so many answers and bytes to one server between two
// ticks. Of another site only the server that is to ask this one is answered, and given each batch
// once in a while (given_outside.h).
#pragma once

#include <deque>

#include "protocol/steward/construct_local_constraint.h"
#include "protocol/steward/context.h"

namespace steward::hierarchy {

// An answer ends with the batch that reaches these bytes. Within a site, it has at most so many.
inline constexpr std::size_t kOrderedBytes = 1 << 20;
inline constexpr Sequence kOrderedItems = 16;

class Reconciliation {
 public:
  Reconciliation(Context& context, const ConstructLocalConstraint& constraint)
      : context_(context), constraint_(constraint) {}
  bool load(const agreement::Record& record);

  void on_standing(ServerId from, const proto::Standing& standing);
  void on_hearing_check(ServerId from, const proto::HearingCheck& check);
  void on_ordered(const Message& message);
  void on_recalled(const Recalled& recalled);
  void on_fetch(ServerId from, const proto::FetchPayload& fetch);
  void on_payload(const Message& message);
  void on_checkpoint_taken(Sequence sequence, const crypto::Digest& digest);
  void on_site_checkpoint(ServerId from, const SiteWordPtr& word);
  void on_snapshot(const SiteWordPtr& word);
  void on_snapshot_gone(Sequence sequence) { gone_[sequence] = kGoneTicks; }

  // Asks at once for what has come to be wanted.
  void advance();
  // Tells the site where this server stands; and another one, where nothing goes on here.
  // Other sites are not yet given what was ordered in the last `in_flight` ticks.
  void tick(bool unfinished, std::uint32_t in_flight);

  // Is something known to be missing here?
  bool behind() const;
  Sequence stable() const;

 private:
  // A snapshot that nobody gave is not asked for during so many ticks: others may be shown then.
  static constexpr std::uint32_t kGoneTicks = 20;

  proto::ServerMessage standing();
  ServerId next_elsewhere();
  void ask_elsewhere(ServerId server);
  void ask_for_more(ServerId from);
  Sequence items_from_outside() const;
  void give_ordered(ServerId to, const proto::Standing& standing);
  void give_views(ServerId to, const proto::Standing& standing);
  bool answers(ServerId to, const proto::Standing& standing) const;
  void fetch_payload(Sequence n, const crypto::Digest& digest);
  void keep_stable(const SiteWordPtr& word);
  void order(const std::vector<SiteWordPtr>& votes, const wire::BatchPtr& batch);
  void forget_below(Sequence checkpoint);
  Sequence horizon_below(Sequence checkpoint) const;

  Context& context_;
  const ConstructLocalConstraint& constraint_;
  SiteWordPtr stable_;  // null before the first
  Sequence seen_ = 0;   // somebody has everything up to here
  std::uint64_t attempt_ = 0;
  Sequence asked_at_ = 0;              // the own aru when the site was last told …
  Sequence asked_elsewhere_at_ = 0;    // … and another one
  std::uint64_t asked_elsewhere_ = 0;  // so many times: sites in turn, and their servers
  std::uint32_t ticks_ = 0;
  std::deque<Sequence> recent_;                 // the own aru at the last few ticks, oldest first
  std::uint32_t fetch_ticks_ = 0;               // left to whoever was last sent for a snapshot
  std::map<Sequence, std::uint32_t> gone_;      // checkpoints, and the ticks left
  std::map<ServerId, std::uint32_t> answered_;  // since the last tick
  std::set<std::pair<Sequence, crypto::Digest>> asked_;  // of the wanted payloads
};

}  // namespace steward::hierarchy
