// What the protocols of one server share (core.h): where it stands, what it knows, and what the
// step under way asks for. Not thread-safe.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/agreement/reservation.h"
#include "protocol/steward/core.h"
#include "protocol/steward/counters.h"
#include "protocol/steward/given_outside.h"
#include "protocol/steward/history.h"

namespace steward::hierarchy {

// Beyond the leader's windows, what a server behind it may still take in.
inline constexpr Sequence kWindowSlack = 8;
// To one server, between two ticks: a short question may cost no more than this.
inline constexpr std::size_t kGivenBytes = 8 << 20;

// Durable before anything is said in them. A server enters a view once a quorum of the site
// (local), or of a majority of sites (global), waits for it or is in it.
struct Views {
  ViewPair now;
  // False: an earlier program had left the one before, and this one is to come yet. Until then the
  // server acts in none.
  bool global_installed = true;
  // The last pair in which this server adopted NEW_LOCAL_VIEW; nothing binds the first.
  ViewPair constrained;
};

class Context {
 public:
  explicit Context(const Options& chosen) : options(chosen) {}

  const Options options;
  Views views;
  History history;
  agreement::Reservation reservation;  // It is keyed by `reservation_key`.
  // Constraint_Set of this global view, as one: what its leader site is bound to above the base.
  EvidenceBySequence constraint;
  // That the last global view and this local one are installed: GlobalViewChanges of a majority of
  // sites or one later word; New_Reps of a quorum (SignedHeaders). Of each site its newest
  // LocalViewProof.
  std::vector<SiteWordPtr> global_proof;
  std::vector<Bytes> local_proof;
  std::map<SiteId, SiteWordPtr> local_views;
  // Payloads that this server goes on asking for.
  std::set<std::pair<Sequence, crypto::Digest>> missing;
  bool work_expected = false;
  std::uint64_t updates = 0;  // executed, as the host says
  // The views that this server waits for: the next ones where its patience is at an end, else its
  // own.
  ViewPair wanted;
  View proposed_in = 0;  // the highest global view in which a Proposal has shown a constraint
  Sequence brought = 0;  // of the last Proposal that came from there, and not as an answer
  std::map<ServerId, std::size_t> given;  // bytes of batches, since the last tick
  GivenOutside given_outside;
  metrics::Counters rejections;
  Actions* out = nullptr;  // of the step under way

  // --- who
  const Quorums& site() const { return options.sites[options.self.site]; }
  SiteId site_count() const { return static_cast<SiteId>(options.sites.size()); }
  std::uint32_t majority() const { return site_count() / 2 + 1; }
  SiteId leader_of(View global) const { return static_cast<SiteId>(global % site_count()); }
  SiteId leader_site() const { return leader_of(views.now.global); }
  bool leads() const { return leader_site() == options.self.site; }
  ServerIndex representative() const;
  bool is_representative() const;
  // As far as this server has heard.
  ServerId representative_of(SiteId site) const;
  // Whom this server asks, and tells, in another site: those of its own index, counted in the
  // smaller of the two. Whoever is faulty, some pair is correct at both ends.
  std::vector<ServerId> counterparts(SiteId site) const;
  bool is_counterpart_of(ServerId server) const;
  bool installed() const { return views.global_installed; }
  bool constrained() const { return installed() && views.constrained == views.now; }
  // Is this what the representative says in the views in which this server is?
  bool from_representative(ServerIndex from, const ViewPair& view) const;

  // An earlier run may have voted on this number in the present views, and has left no record.
  bool abstains_from(Sequence n) const;

  // --- what is bound
  // Who leads this global view may order nothing else there; nullopt: anything. Not for what is
  // ordered.
  std::optional<crypto::Digest> bound(Sequence n) const;
  Sequence highest_bound() const;  // or ordered
  Sequence window_end() const;
  bool is_opening() const { return options.opens_with_empty_batch && history.aru() == 0; }
  // The opening batch is the same in every view, so it needs no constraint.
  bool may_prepare() const { return constrained() || (installed() && is_opening()); }
  void note_proposal(const proto::Proposal& proposal);
  // Are the batches at hand, where they are not in the state already? All of them are kept from now
  // on, and those that are missing asked for.
  bool has_payloads(const EvidenceBySequence& evidence);

  // --- what to do
  void send(std::vector<ServerId> to, proto::ServerMessage body, wire::BatchPtr batch = nullptr,
            bool promise = false);
  void send_site(proto::ServerMessage body, wire::BatchPtr batch = nullptr, bool promise = false);
  void promise_site(proto::ServerMessage body, wire::BatchPtr batch = nullptr);
  // A PrePrepare or a Prepare rests only on its record or on a reservation, so it forces no sync.
  void vote_in_site(proto::ServerMessage body, wire::BatchPtr batch = nullptr);
  // A batch that was asked for; not when this server was given much since the last tick, nor again
  // to one of another site.
  void give(ServerId to, Sequence n, proto::ServerMessage body, const wire::BatchPtr& batch);
  void send_word(std::vector<ServerId> to, const SiteWordPtr& word);
  void spread(const SiteWordPtr& word);  // to the others of the site
  void send_to_representatives(const SiteWordPtr& word);
  void send_to_counterparts(const SiteWordPtr& word);  // in each other site
  void sign(Sequence sequence, proto::SiteMessage body, wire::BatchPtr batch, bool at_once);
  void persist(std::uint8_t kind, const google::protobuf::MessageLite& record);
  void persist_views();
  void reject(const metrics::Counter& reason) { rejections.increment(reason); }

  std::vector<ServerId> servers() const;  // of the site
  std::vector<ServerId> others() const;

  // Into a higher global view, which this proves to be installed: what was prepared in the old one
  // goes over into the global history.
  void install_global_view(View view, std::vector<SiteWordPtr> proof);
  proto::ServerMessage shown_global_proof() const;  // for those that are behind
  // What a site says in a global view takes a quorum of its servers that have it installed. (Only
  // GlobalViewChange is said by those who wait for it.) So whoever hears it enters the view.
  void follow_word(View view, const SiteWordPtr& word);
};

// These records belong to no sequence number. So does agreement::kReservationRecord.
enum StateRecord : std::uint8_t {
  kViewsRecord = 1,
  kGlobalProofRecord,
  kLocalProofRecord,
  kConstraintRecord,
  kAruSignedRecord,
  kConstraintSignedRecord,
  kStableRecord,
  kNewLocalViewRecord,
};

// Neither of a server's views ever falls, so their sum tells its pairs apart.
inline View reservation_key(const ViewPair& view) { return view.global + view.local; }

template <class Message>
ViewPair view_of(const Message& message) {
  return {message.global_view(), message.local_view()};
}
template <class Message>
void set_view(const ViewPair& view, Message& message) {
  message.set_global_view(view.global);
  message.set_local_view(view.local);
}

}  // namespace steward::hierarchy
