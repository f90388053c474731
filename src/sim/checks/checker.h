// What must hold in every run for correct servers, looked at from outside while it happens; what
// Byzantine servers say of themselves is not listened to:
//   agreement      the same batch at each global sequence at every server; equal state digests
//   order          a server executes sequence after sequence; only a restart goes back
//   validity       what is executed is, byte for byte, what a client of the cluster signed, or a
//                  server's clock report
//   one word       one vote of a server for each slot in its whole life, and none below its promise
//   right to vote  only an admitted store and a confirmed run vote (vote_check.h)
//   persist        what a vote promises is durable when it leaves (durability.h)
//   no going back  views, stable checkpoints and executed sequences only grow between restarts
//   no slander     no server holds a correct one to be faulty
//   no fork        no correct site reports that another correct one holds a different state
//   no refusal     servers take what correct ones say
//   fairness       no client waits much longer than most of them, where all are to be served
//   sites          speak with one voice, links lose and repeat nothing (site_checker.h)
//   effects        inputs cause no more bytes than is their due (effects.h)
//   exactly once   what clients are told equals what an own, naive execution of the agreed history
//                  gives, in which each session's timestamps count once and in order (reference.h)
//   permissions    exactly what the rules forbid is refused, and it has no effect (naive_store.h)
//   messages       subscribers see theirs once each and in the agreed order (subscriber_check.h)
//   collections    replies equal those of plain vectors, and no record leaks (collection_check.h)
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "common/time.h"
#include "crypto/key_directory.h"
#include "server/replica/server.h"
#include "sim/checks/bound.h"
#include "sim/checks/counter_floors.h"
#include "sim/checks/effects.h"
#include "sim/checks/reference.h"
#include "sim/checks/site_checker.h"
#include "steward/state_machine.h"
#include "wire/hierarchy.pb.h"
#include "wire/signing.h"

namespace steward::sim {

class Checker {
 public:
  // `reference` is a fresh state machine of the kind that the servers run.
  Checker(std::shared_ptr<const crypto::KeyDirectory> keys, wire::Domain domain,
          std::unique_ptr<StateMachine> reference, const state::ClientTable::Limits& table = {});

  // Votes, views and links begin anew in each epoch, so each has a checker of its own, to which its
  // servers report. The first one keeps the history and the violations, and passes on what it is
  // told about disks.
  Checker& begin_epoch(std::shared_ptr<const crypto::KeyDirectory> keys, wire::Domain domain);
  Checker& of_epoch(std::uint32_t number) { return number == 0 ? *this : *later_.at(number - 1); }

  void set_accountability(bool is_kept, std::uint32_t epoch) {
    reference_->set_accountability(is_kept, epoch);
  }
  void compare_with(NaiveStore& model) { reference_->compare_with(model); }
  void compare_with(CollectionCheck& check) { reference_->compare_with(check); }
  void compare_with(HistoryCheck& check) { reference_->compare_with(check); }
  void count_clocks_as(const ClusterConfig& config) { config_ = config; }  // that of its epoch

  // From now on a Byzantine server.
  void distrust(ServerId server) { distrusted_.insert(server); }
  bool distrusts(ServerId server) const { return distrusted_.contains(server); }
  Effects& effects() { return effects_; }
  CounterFloors& counter_floors() { return counter_floors_; }
  SiteChecker& sites() { return sites_; }
  const SiteChecker& sites() const { return sites_; }

  void server_started(ServerId server);
  void server_sent(ServerId server, const step::Outgoing& outgoing);
  // Any server, even a Byzantine one, sends this. A Prepare for an aggregated round names only a
  // root, so the checker needs the PrePrepare to know the votes in it.
  void learn_round(const step::Outgoing& outgoing);
  // This frame of the server has reached another one.
  void server_heard(ServerId server, const Bytes& frame);
  void server_refused(ServerId server, ServerId from, const std::string& why);
  // Its disk was copied; holds that copy again; lost what it held. The votes since the copy do not
  // count if nobody has heard any of them. Who forgot a promise may have to vote below it; who
  // forgot everything votes only above all slots that it had voted for
  // (docs/protocols/state-loss.md#recovering-a-server).
  void server_backed_up(ServerId server);
  void server_rolled_back(ServerId server);
  void server_lost_memory(ServerId server);
  // All of its servers at once: its own order begins anew.
  void site_lost_memory(SiteId site);
  void server_regained_disk(ServerId server);  // It has the disk again that it had lost.
  // Old copies in this site may confirm each other, and fork its own order in the present epochs.
  // Its servers must still execute only the true history.
  void site_went_back(SiteId site);
  void server_status(ServerId server, const wire::StatusReply& status);
  // Whether it, or its site, still changes to a view that it began to change to under old rules.
  bool is_left_behind(ServerId server, const wire::StatusReply& status) const;
  void server_executed(ServerId server, const step::Executed& executed);
  void server_ordered(ServerId server, const step::Ordered& ordered);
  void server_at(ServerId server, Sequence sequence, const crypto::Digest& state);
  void expect_restore(std::vector<wire::Update> history, NewStateMachine new_service) {
    reference_->expect_restore(std::move(history), std::move(new_service));
  }
  // Payloads of updates are all different.
  void update_completed(const Bytes& payload, const Bytes& result, Sequence sequence);

  // The longest waits of all clients that are to be served, so far. Each may be as long as
  // `allowed`, and as kUnfair times the median of them. False: the bound is missed.
  static constexpr std::int64_t kUnfair = 8;
  bool clients_waited(std::vector<Duration> longest, Duration allowed);

  void violation(std::string what);
  // Who hears of each at once; nobody unless asked for.
  void on_violation(std::function<void(const std::string&)> hear) { hear_ = std::move(hear); }

  // A missed bound is a violation, unless misses are excused. The first miss of each bound is then
  // kept, and the check must go on to demand recovery.
  void miss(Bound bound, std::string what);
  void excuse_misses_if(std::function<bool()> is_excused) { is_excused_ = std::move(is_excused); }
  bool excuses_misses() const { return first_.is_excused_ && first_.is_excused_(); }

  const std::vector<std::string>& violations() const { return violations_; }
  const std::vector<Miss>& misses() const { return misses_; }
  Sequence agreed() const { return agreed_; }  // highest sequence that any server has executed
  Rules rules() const { return reference_->rules(); }  // after that sequence
  bool has_deadlines() const { return reference_->has_deadlines(); }
  bool needed_approval(const Bytes& client, Sequence sequence) const {
    return reference_->needed_approval(client, sequence);
  }
  UnixMs agreed_time() const { return reference_->agreed_time(); }
  std::uint64_t clock_reports() const { return clock_reports_; }
  std::uint64_t updates_executed() const { return updates_; }
  std::uint64_t digests_compared() const { return digests_compared_; }
  // Where sites run Steward: Proposals and Accepts that were sent to other sites, each once for
  // each server that it went to.
  std::uint64_t wide_proposals() const { return wide_proposals_; }
  std::uint64_t wide_accepts() const { return wide_accepts_; }

 private:
  Checker(Checker& first, std::shared_ptr<const crypto::KeyDirectory> keys, wire::Domain domain);

  struct Outcome {
    Sequence sequence = 0;
    Bytes result;
  };

  // What a server has voted for, by slot: those of the last sequences.
  struct Slot {
    Sequence sequence = 0;
    int type = 0;
    View view = 0;
    auto operator<=>(const Slot&) const = default;
  };
  struct Spoken {
    std::map<Slot, Bytes> votes;
    View promised = 0;
    Sequence forgotten = 0;      // the highest that it voted for with a memory that it lost
    bool is_heard = false;       // whether any of its frames has arrived since the last backup
    bool is_vote_heard = false;  // whether a vote that it first cast since then has arrived
    bool is_copy = false;        // whether its disk has been rolled back
    std::set<Bytes> unheard;     // until then, the bodies of the messages with such votes
  };
  struct Reached {
    View view = 0;
    Sequence stable = 0;
    Sequence executed = 0;
  };

  // Where sites run Steward (checker_steward.cc).
  void server_said(ServerId server, const wire::hierarchy::ServerMessage& body,
                   const Bytes& encoded);
  void site_said(SiteId site, const wire::hierarchy::SiteMessage& body);
  void site_voted(SiteId site, Sequence sequence, View view, const Bytes& digest);
  void count_wide(ServerId server, const step::Outgoing& outgoing,
                  const wire::hierarchy::SiteMessage& body);
  void note_proposal(ServerId server, const step::Outgoing& outgoing);
  void server_voted(ServerId server, const Slot& slot, const Bytes& digest, const Bytes& body);
  void execute_update(Sequence sequence, const Bytes& signed_update);

  const std::shared_ptr<const crypto::KeyDirectory> keys_;
  const wire::Domain domain_;
  ClusterConfig config_;
  Checker& first_ = *this;
  std::vector<std::unique_ptr<Checker>> later_;
  std::optional<Reference> reference_;  // only in the first
  Effects effects_{keys_->sites.size(), [this](std::string what) { violation(std::move(what)); },
                   [this](std::string what) { miss(Bound::kVolume, std::move(what)); }};
  CounterFloors counter_floors_;
  Sequence agreed_ = 0;
  std::map<Sequence, crypto::Digest> batches_;
  std::map<Sequence, crypto::Digest> states_;
  std::map<ServerId, Sequence> executed_;                // since its last start
  std::map<ServerId, Reached> reached_;                  // the same
  std::map<ServerId, Spoken> spoken_;                    // since it was made
  std::map<ServerId, Spoken> backed_up_;                 // as it was then
  std::map<ServerId, std::map<Slot, Bytes>> proposals_;  // whatever became of its disk
  std::set<ServerId> proposed_twice_;
  std::map<ServerId, std::pair<View, View>> views_left_alone_;  // local and wide, under old rules
  std::map<std::tuple<Sequence, View, std::string>, Bytes> words_;  // digests that sites signed
  std::map<std::tuple<Sequence, View, Bytes>, std::set<SiteId>> voters_;  // for a batch there
  std::map<Sequence, std::pair<View, Bytes>> ordered_;                    // since which view
  // The digests in aggregated rounds, by first sequence number and root.
  std::map<std::pair<Sequence, Bytes>, std::vector<crypto::Digest>> rounds_;
  std::set<ServerId> distrusted_;
  std::set<SiteId> gone_back_;
  std::multimap<crypto::Digest, Outcome> outcomes_;  // by payload, until the client has the reply
  std::uint64_t updates_ = 0;
  std::uint64_t clock_reports_ = 0;
  std::uint64_t digests_compared_ = 0;
  std::uint64_t wide_proposals_ = 0;
  std::uint64_t wide_accepts_ = 0;
  std::vector<std::string> violations_;
  std::vector<Miss> misses_;
  std::function<bool()> is_excused_;
  std::function<void(const std::string&)> hear_;
  SiteChecker sites_{[this](std::string what) { violation(std::move(what)); }};
};

}  // namespace steward::sim
