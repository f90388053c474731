// A LogicalMachine makes a site act as one participant (docs/protocols/sites.md). It executes the
// events that the site's servers have ordered, and so passes through the same states on every
// correct server. It passes each event to the part that it concerns. The outputs of one batch of
// events form one signing batch, which is a Merkle tree whose root the site signs once.
//
// An event is a client's update, data of another site, a timeout, a vote of the site (site_vote.h),
// or a message or command of a key renewal. Its certificates were checked before it was ordered. An
// event that does not fit the state, such as an old link sequence, is ignored by all servers.
//
// The state of the parts is replicated, and is in snapshots. The machine writes nothing itself,
// because the local protocol's log is its log. An output is a function of committed events, so it
// leaves only after a quorum of the site holds them durably.
//
// The class is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "common/metrics.h"
#include "protocol/agreement/core.h"
#include "protocol/signing/key_renewal.h"
#include "protocol/signing/renewal_slot.h"
#include "protocol/site/application.h"
#include "protocol/site/blink/link.h"
#include "protocol/site/counters.h"
#include "protocol/site/machine_outputs.h"
#include "protocol/site/machine_timers.h"
#include "protocol/site/pending_updates.h"
#include "protocol/site/site_incarnation.h"
#include "protocol/site/site_links.h"
#include "protocol/site/site_memory.h"
#include "protocol/site/site_vote.h"
#include "protocol/site/wanted_state.h"
#include "protocol/site/wide_agreement.h"
#include "steward/cluster_config.h"
#include "steward/state_machine.h"
#include "wire/signing.h"
#include "wire/site.pb.h"

namespace steward::site {

class LogicalMachine {
 public:
  // `config` and `application` outlive the machine. `key` is the site's key as its servers were
  // started with it.
  LogicalMachine(const ClusterConfig& config, wire::Domain domain, SiteId self,
                 crypto::SitePublicKeyPtr key, Application& application);
  // The parts refer to each other, so a machine can be neither copied nor moved.
  LogicalMachine(const LogicalMachine&) = delete;

  // Executes the next local batch.
  void execute(Sequence local, const wire::Batch& batch, LmOutputs& out);
  Sequence executed() const { return executed_; }

  const WideAgreement& wide_agreement() const { return wide_; }
  agreement::Progress wide() const { return wide_.progress(); }
  SiteId leader_site() const { return static_cast<SiteId>(wide().leader); }
  const PendingUpdates& pending_updates() const { return wide_.pending(); }
  const SiteLinks& site_links() const { return links_; }
  const std::map<SiteId, blink::Link>& links() const { return links_.all(); }
  const std::optional<blink::OutMessage>& latest_ack() const { return links_.latest_ack(); }
  const SiteMemory& memory() const { return memory_; }
  const std::optional<WantedState::Target>& wanted_state() const { return wanted_.target(); }
  const KeyRenewal& key_refresh() const { return renewal_; }
  const metrics::Counters& rejections() const { return rejections_; }

  // Returns the cluster version under which the key renewal takes the next batch.
  Rules refresh_rules() const;
  // Returns the slot that this event of a renewal would fill now, or nullopt if it has no effect.
  std::optional<RenewalSlot> renewal_slot(const Bytes& encoded_event) const {
    return slot_filled_by(encoded_event, renewal_, refresh_rules(), memory_.asks());
  }

  // Returns whether this machine has such a timer or vote at all.
  bool has_timer(LmTimerId timer) const;
  // Returns whether the timer is armed, or the vote is open, with this generation.
  bool armed(LmTimerId timer, std::uint64_t generation) const;
  // A server needs these when it starts, or has restored a snapshot.
  std::vector<LmTimerArm> armed_timers() const { return timers_.all(); }
  // Returns whether the batch installs the wanted state. Only a server that holds that state may
  // execute such a batch.
  bool installs(const wire::Batch& batch) const;
  // Returns whether the data holds only votes for committed batches, and acknowledgements for which
  // no message waits (docs/protocols/sites.md#when-a-batch-begins).
  bool decides_nothing(const wire::SiteData& data) const;

  // Returns the signing batches of all unacknowledged messages and of the latest acknowledgement.
  std::map<BatchNumber, LmOutputs::Signing> unacknowledged_batches() const;
  // Returns the lowest signing batch that a message needs.
  BatchNumber first_needed_batch() const;

  // The keys of a snapshot's pages are below 2^25.
  void collect(PageChanges& changes);
  bool load(const std::map<PageKey, Bytes>& pages);
  void check_invariants() const;

 private:
  void on_site_data(const wire::SiteData& data, LmOutputs& out);
  void on_message(const wire::SiteData& data, const wire::Leaf& leaf, LmOutputs& out);
  void on_acknowledgement(SiteId from, const wire::Leaf& leaf, LmOutputs& out);
  void on_timeout(const wire::LmTimeout& timeout, LmOutputs& out);
  void on_vote(SiteVote vote, const wire::LmTimeout& timeout, LmOutputs& out);
  void ask_all_sites_again(LmOutputs& out);
  void on_renewal_message(const Bytes& signed_header, LmOutputs& out);
  void on_renewal_command(const Bytes& encoded, LmOutputs& out);
  void follow_renewal(Refusal refusal, LmOutputs& out);
  void sign_outputs(Sequence local, LmOutputs& out);

  const ClusterConfig& config_;
  const wire::Domain domain_;
  const SiteId self_;
  Application& application_;
  Sequence executed_ = 0;
  metrics::Counters rejections_;

  // Each part is given only parts that are declared before it.
  MachineTimers timers_;
  SiteMemory memory_;
  SiteLinks links_;
  WantedState wanted_;
  WideAgreement wide_;
  SiteIncarnation incarnation_;
  KeyRenewal renewal_;
};

}  // namespace steward::site
