// An operator who changes the configuration of a simulated cluster, one change after the other, as
// `steward cluster` does. It lists members as absent or withdraws a change when it has waited too
// long, and it collects the tickets of absent voters that answer. Now and then it tries to finish a
// change early, which the cluster has to refuse. It gives up a change that an upgrade has
// overtaken. If a change needs several operators, it acts for those of all sites in turn. While it
// draws changes, it also draws proofs and actions.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "common/features.h"
#include "protocol/epochs/draft.h"
#include "protocol/epochs/progress.h"
#include "sim/random.h"
#include "sim/workloads/approvers.h"
#include "sim/workloads/prover.h"

namespace steward::sim {

class World;

class Reconfigurer {
 public:
  // Makes the key of a new server or client. Addresses mean nothing here, and are filled in.
  using NewKey = std::function<Bytes()>;
  using Edit = std::function<void(epochs::Draft&, const NewKey&)>;

  // `world` outlives it.
  Reconfigurer(World& world, Random random);

  void change(Edit edit) { edits_.push_back(std::move(edit)); }
  void draw_changes(bool on) { draws_ = on; }  // whenever it has nothing else to do
  // If it is idle, it proposes the present configuration with this site absent, as `steward cluster
  // readmit` does. stop() does not affect that change.
  void readmit(SiteId site);
  // It begins no further change, and withdraws one that is not finished yet.
  void stop() { has_stopped_ = true; }
  void resume() { has_stopped_ = false; }
  // It drafts changes as if no site had renewed its shares, so the members have to refuse them.
  void overlook_renewals(bool on) { overlooks_renewals_ = on; }
  void set_patience(Duration patience) { patience_ = patience; }

  bool is_idle() const {
    return phase_ == Phase::kIdle && (edits_.empty() || has_stopped_) && approvers_.is_idle() &&
           prover_.is_idle();
  }
  const epochs::Progress& progress() const { return progress_; }  // of the pending change

 private:
  enum class Phase { kIdle, kOrdering, kPending, kSwitching };
  using Then = std::function<void(const wire::ChangeResult& result, Sequence position)>;

  void tick();
  void draw_proof_or_action();
  void order(const wire::ChangeStep& step, const Then& then);
  void sign(const Bytes& change, std::uint64_t serial, Then then);
  wire::ChangeStep signed_at(SiteId site, wire::ChangeStep step) const;
  void begin(const Edit& edit, const std::set<Bytes>& absent = {});
  bool gives_up() const { return has_stopped_ && !readmits_; }
  void survey_shares();
  std::optional<epochs::Proposal> make_proposal(const std::set<Bytes>& absent);
  void propose(epochs::Proposal proposal);
  void follow(const wire::ChangeResult& result, Sequence position);
  void go_on();
  void ask_members();
  void hear(const Bytes& member, wire::EpochReply reply);
  void finish(const wire::AllReady& ready, bool is_early);
  bool may_be_absent(const epochs::Member& member) const;
  void give_up();
  void give_up_after_raise(const wire::ChangeResult& result);
  void withdraw();
  void end_change();
  bool go_on_without(const std::set<Bytes>& absent);

  World& world_;
  RovingOperator operator_;
  Approvers approvers_;
  Prover prover_;
  Random random_;
  std::deque<Edit> edits_;
  bool draws_ = false;
  bool has_stopped_ = false;
  bool readmits_ = false;  // with its last change
  bool overlooks_renewals_ = false;
  Duration patience_ = 3s;
  Phase phase_ = Phase::kIdle;
  std::uint64_t serial_ = 0;              // the cluster's
  std::map<Bytes, std::uint64_t> turns_;  // of the operators
  epochs::EpochPtr drafted_from_;
  Rules drafted_under_ = Rules::newest();
  std::optional<epochs::Draft> draft_;
  std::map<SiteId, crypto::SitePublicKeyPtr> site_keys_;  // that were dealt for the draft
  std::vector<std::shared_ptr<const crypto::Signer>> new_keys_;
  std::optional<epochs::Proposal> proposal_;
  Duration proposed_at_{0};
  Duration marked_at_{0};
  Sequence mark_ = 0;
  std::map<Bytes, wire::EpochReply> replies_;
  epochs::Progress progress_;
};

}  // namespace steward::sim
