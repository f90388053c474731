// The ways to misbehave that runs choose from (adversary.h says what they stand in).
#pragma once

#include <map>
#include <tuple>

#include "crypto/site_key.h"
#include "sim/attacks/adversary.h"
#include "wire/signing.h"

namespace steward::sim {

// --- Agreement in the site (attacks_agreement.cc).
StrategyPtr mute();           // says nothing to anybody
StrategyPtr silent_leader();  // proposes nothing and announces no view, takes part otherwise
// Leads with different batches for different peers; its colluders vote as each peer expects.
StrategyPtr equivocate();
StrategyPtr delay_proposals(Duration delay);
// Proposals and view announcements reach only as many as it takes; bodies are never shown.
StrategyPtr withhold_bodies();
// View changes for views near and far, stale ones, such that conceal what was prepared, and new
// views that nobody asked for.
StrategyPtr forge_view_changes();
// Votes, statuses, shares and requests for views and sequences far away, `copies` for each message
// that the server means to send.
StrategyPtr flood(std::uint32_t copies);
// Keeps a client's updates from being ordered while it leads; or only those of one session.
StrategyPtr censor_client(Bytes client, std::optional<std::uint64_t> session = {});
// The same with what comes from another site.
StrategyPtr censor_site(SiteId site);

// --- What is to be ordered (attacks_leading.cc).
// As leader shows all others another batch than its own protocol decided on, also where a new view
// binds the slot; with `forge` one with an update that no client signed.
StrategyPtr override_proposals(bool forge);
StrategyPtr usurp();              // proposes although it does not lead
StrategyPtr forward_forgeries();  // passes on updates that no client signed

// --- The site as one machine (attacks_site.cc).
// Wrong shares of signatures, wrong proofs; to all others, or to one of them.
StrategyPtr poison_shares(std::optional<ServerId> only_to = {});
StrategyPtr leave_shares_unsigned();
StrategyPtr lie_in_transfer();  // wrong parts of snapshots
StrategyPtr lie_to_clients();
StrategyPtr withhold_site_data();  // neither forwards to other sites nor spreads what comes
// Says again what sites have said, to whomever, and never acknowledges anything new.
StrategyPtr replay_site_data();
// Deals a wrong subshare to the next server, and complains of right ones. Ideal keys only.
StrategyPtr lie_in_renewal();
StrategyPtr accuse_falsely();  // shows right shares of others around as wrong
// Asks for ever that the site move on, as if it had to be readmitted: all, or all but the leader.
StrategyPtr wait_for_ever(bool leader_too);

// --- More bytes than are due, and events that go missing (attacks_effects.cc).
// With one message of every `one_in`, a copy first that is padded at some depth.
StrategyPtr pad_messages(std::uint32_t one_in);
// As leader or representative shows all others batches with padding, or with an item many times.
enum class Swelling { kPadsBatch, kPadsItem, kRepeatsItem };
StrategyPtr swell_proposals(Swelling how);
StrategyPtr flood_renewals();  // sends large deals that fit no phase
// Ignores one kind of event for a `turn`, so that it never proposes it, and then the next kind.
enum class EventKind { kUpdates, kSiteData, kTimeouts, kRenewals, kComplaints };
StrategyPtr censor_in_turn(EventKind first, Duration turn);
// Adds some of these, by chance.
void draw_effect_strategies(const ClusterConfig& config, Random random,
                            std::vector<StrategyPtr>& strategies);

// --- In the names of others (attacks_forgery.cc).
// Certificates of empty batches and of states that are not, without a quorum's signatures; view
// changes that others never sent.
StrategyPtr forge_certificates();
StrategyPtr withhold_state();  // neither lists nor pages of snapshots

// --- A whole site that lies, under wide PBFT (attacks_wide.cc). What its servers change in its
// outputs they sign anew, which takes all of them.
struct SiteSeal {
  wire::Domain domain;
  crypto::SitePublicKeyPtr key;
  std::vector<crypto::SiteKeySharePtr> shares;  // by server, enough to sign
};
StrategyPtr silent_leader_site(SiteSeal seal);  // proposes nothing, takes part otherwise
// Leads with another batch for each other site, and votes as each of them expects; so do other
// sites with the same `faces`, which are the digests that each site was shown.
using Faces = std::map<std::tuple<View, Sequence, SiteId>, Bytes>;
StrategyPtr equivocating_site(SiteSeal seal,
                              std::shared_ptr<Faces> faces = std::make_shared<Faces>());
// One of every `one_in` things that it says to other sites is changed in a random field.
StrategyPtr mutating_site(SiteSeal seal, std::uint32_t one_in);
// The same, padded at some depth.
StrategyPtr padding_site(SiteSeal seal, std::uint32_t one_in);
// Takes no updates from `site`, and nothing of what it or others say of late ones.
StrategyPtr starve_site(SiteId site);
// All its servers give clients the same wrong answers, or drop their updates.
enum class Deceit { kWrongResults, kWrongSequences, kExpiredSessions, kDropsUpdates };
StrategyPtr deceive_clients(Deceit how);
// One of the others, by chance. Its servers do not lie to each other: they are of one mind, and
// where more than f do, the others' invariants need not hold.
StrategyPtr draw_site_strategy(const SiteSeal& seal, const ClusterConfig& config, Random& random);

// --- Where sites run Steward (attacks_steward.cc).
StrategyPtr silent_representative();  // says nothing of what only a representative does
StrategyPtr slow_representative(Duration delay);
StrategyPtr two_faced_representative();  // as equivocate()
StrategyPtr forget_evidence();           // leaves out of its reports what may have been ordered
StrategyPtr other_quorums();  // as representative shows each server other reports of the same site
StrategyPtr impossible_groups();  // as representative names what nobody signs together
StrategyPtr two_faced_site();     // keeps what its site has signed from some of the others
std::vector<StrategyPtr> draw_steward_strategies(const ClusterConfig& config,
                                                 const crypto::KeyDirectory& keys, Random& random);

// --- The executors of a site with trusted nodes (attacks_executor.cc).
StrategyPtr lie_in_reports();      // about checkpoints, progress, receipts and sessions
StrategyPtr lie_in_sessions();     // in the pages that it gives trusted nodes
StrategyPtr forge_deliveries();    // to the other executors
StrategyPtr speak_as_node();       // sends votes, timeouts and positions, also to other sites
StrategyPtr only_confirm();        // reports checkpoints, and gives nobody anything else
StrategyPtr ask_for_everything();  // old batches, and the state of other sites
StrategyPtr claim_the_future();    // answers reads from the sequence number 2^60
// Some of these, and often what draw_strategies gives as well.
std::vector<StrategyPtr> draw_executor_strategies(const ClusterConfig& config,
                                                  const crypto::KeyDirectory& keys, Random& random);

// --- Anything (attacks_misfiled.cc, attacks_mutation.cc).
// With one message of every `one_in`, one more: what it has said or heard at any time, as any kind,
// signed or not, as it was or with one field changed.
StrategyPtr anything_as_anything(std::uint32_t one_in);
// One message of every `one_in` is changed in a random field, at random depth, or replaced by an
// earlier one.
StrategyPtr mutate(std::uint32_t one_in);
// The same to an encoded message, at once.
void change_somewhere(Bytes& message, Random& random);
// Appends padding to an encoded message, or to one that it holds at any depth.
void pad_somewhere(Bytes& message, Random& random);
// The fields of an encoded message, with those of what it holds; and one of them changed.
std::size_t count_fields(const Bytes& message);
void change_field(Bytes& message, std::size_t which, Random& random);

// One to three of these, by chance. Equal numbers, equal strategies.
std::vector<StrategyPtr> draw_strategies(const ClusterConfig& config,
                                         const crypto::KeyDirectory& keys, Random& random);

}  // namespace steward::sim
