// Has the outputs of the logical machine signed, and sends them over the links for which this
// server is the forwarder (docs/protocols/sites.md#links). Not thread-safe.
#pragma once

#include <cstdint>
#include <map>

#include "protocol/site/blink/forwarder.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/site_signer.h"
#include "server/step/timer.h"

namespace steward::ordering {

class SiteSender {
 public:
  // All references outlive this object, and `signer` runs `signing`.
  SiteSender(const EpochConfig& epoch, const site::LogicalMachine& machine,
             site::ThresholdSign& signing, SiteSigner& signer, step::Outbox& box);

  void sign(const site::LmOutputs::Signing& batch);
  // Sends what has become ready on a link.
  void flush(SiteId site);
  void flush_all();
  // A paused link carries only acknowledgements.
  void set_paused(SiteId site, bool paused);
  // Repeats what is not acknowledged, because a detour to this site has opened.
  void on_detour(SiteId site);
  // Forgets the signatures that no unacknowledged message needs.
  void release_signatures();
  void repeat_ack(ServerId to);
  void on_report(ServerId from, const wire::LinkReport& report);
  void on_timer(step::TimerName timer);  // TimerClass::kRetransmit and kAckRepeat

  // How much longer than `retransmit` the slowest link takes.
  Duration extra_delay() const { return forwarder_.extra_delay(); }
  // The large messages that are in flight to this site.
  std::size_t large_bytes_to(SiteId site) const;
  bool has_drained_enough(SiteId site) { return forwarder_.has_drained_enough(site); }
  // Whether every link still waits for the acknowledgement of the messages that it had at the first
  // of a series of calls. The answer false ends the series. Later messages do not count, because
  // steady traffic would keep the caller waiting for ever.
  bool are_all_links_busy();
  void add_status(wire::StatusReply& reply) const;
  void check_invariants() const { forwarder_.check_invariants(); }

 private:
  void perform(const site::blink::ForwarderActions& actions);

  const site::LogicalMachine& machine_;
  site::ThresholdSign& signing_;
  SiteSigner& signer_;
  step::Outbox& box_;
  site::blink::Forwarder forwarder_;
  std::map<SiteId, std::uint64_t> awaited_;  // for are_all_links_busy()
};

}  // namespace steward::ordering
