// SiteIncarnation runs the restart handshake and the recovery of a whole site, and answers other
// sites that run theirs (docs/protocols/state-loss.md#confirming-a-site). SiteMemory holds the
// state and decides. This class alone changes it, and applies its decisions to the links and the
// wide-area core, which only read it.
//
// The class is not thread-safe.
#pragma once

#include "common/metrics.h"
#include "protocol/site/machine_outputs.h"
#include "protocol/site/machine_timers.h"
#include "protocol/site/site_links.h"
#include "protocol/site/site_memory.h"
#include "protocol/site/wide_agreement.h"
#include "steward/cluster_config.h"
#include "wire/site.pb.h"

namespace steward::site {

class SiteIncarnation {
 public:
  // The references outlive this object.
  SiteIncarnation(const ClusterConfig& config, SiteId self, SiteMemory& memory,
                  MachineTimers& timers, SiteLinks& links, WideAgreement& wide,
                  metrics::Counters& rejections)
      : config_(config),
        self_(self),
        memory_(memory),
        timers_(timers),
        links_(links),
        wide_(wide),
        rejections_(rejections) {}

  void on_start_vote(const wire::LmTimeout& start, LmOutputs& out);
  // Compares the numbers that another site has of its link with this site's own.
  void on_acknowledgement(SiteId from, const wire::LinkAck& ack, LmOutputs& out);
  // Takes a LEAF_LIFE that the link has accepted.
  void on_message(const wire::SiteData& data, const wire::Leaf& leaf, LmOutputs& out);
  void on_timer(LmTimerId timer, LmOutputs& out);
  // Messages on this link may be missing, in either direction.
  void on_messages_lost(SiteId site, LmOutputs& out);
  // The link was silent or closed, and carries messages again.
  void on_link_resumed(SiteId site, LmOutputs& out);
  // The owner calls this once for each batch of events.
  void finish_batch(LmOutputs& out);

 private:
  void begin_recovery(LmOutputs& out);

  const ClusterConfig& config_;
  const SiteId self_;
  SiteMemory& memory_;
  MachineTimers& timers_;
  SiteLinks& links_;
  WideAgreement& wide_;
  metrics::Counters& rejections_;
};

}  // namespace steward::site
