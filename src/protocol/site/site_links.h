// SiteLinks holds a logical machine's links to the other sites (docs/protocols/sites.md), and its
// acknowledgement vector. It takes each site's messages in order, gathers what one batch of events
// sends, and reroutes or prunes a link that is not acknowledged.
//
// The class is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/features.h"
#include "common/metrics.h"
#include "protocol/site/blink/link.h"
#include "protocol/site/machine_outputs.h"
#include "protocol/site/machine_timers.h"
#include "protocol/site/site_memory.h"
#include "steward/cluster_config.h"
#include "steward/state_machine.h"
#include "wire/site.pb.h"

namespace steward::site {

class SiteLinks {
 public:
  struct Output {
    std::uint32_t destination = 0;  // This is a site, or blink::kEverySite.
    blink::OutMessage message;
  };
  // kResumed means that the link was silent, and may carry messages again.
  enum class Acknowledged { kNothingNew, kMore, kResumed };

  // The references outlive this object.
  SiteLinks(const ClusterConfig& config, SiteId self, const SiteMemory& memory,
            MachineTimers& timers, metrics::Counters& rejections);

  const std::map<SiteId, blink::Link>& all() const { return links_; }
  const std::optional<blink::OutMessage>& latest_ack() const { return latest_ack_; }
  std::uint64_t ack_number() const { return ack_number_; }
  // Returns whether the machine takes the messages of this site now.
  bool listens_to(SiteId site) const { return !memory_.asks() && !memory_.closed(site); }
  // Returns whether this is a timeout of a link between sites whose servers only crash, and lacks
  // the forwarder's own vote. It then needs a quorum of the site, and replaces the forwarder. With
  // that vote, it replaces the peer (blink/virtual_links.h).
  bool lacks_forwarder(const wire::LmTimeout& timeout) const;

  // The machine calls this before each batch of events.
  void set_rules(Rules rules) { rules_ = rules; }
  // It calls this just before monitor_all(), with the cluster version that the batch has led to.
  void follow_raise(Rules rules, LmOutputs& out);

  // These two return false, and count the reason, if the leaf is to be ignored.
  bool take_message(SiteId from, const wire::Leaf& leaf, LmOutputs& out);
  bool take_ack_number(SiteId from, std::uint64_t number);
  Acknowledged acknowledge(SiteId from, std::uint64_t cumulative, LmOutputs& out);
  void restart_timer_if_covered(SiteId site, LmOutputs& out);
  void on_link_timeout(const wire::LmTimeout& timeout, LmOutputs& out);
  void on_ack_timer() { is_ack_due_ = true; }

  // The first of these adopts the numbers of the far end in a restart handshake, and returns true
  // if they were higher. The others take effect at the end of the batch.
  bool catch_up(SiteId site, const wire::LinkAck& ack);
  void renumber(SiteId site) { to_renumber_.insert(site); }
  void send_acknowledgement() { has_ack_changed_ = is_ack_due_ = true; }

  void send(SiteId to, wire::LeafType type, Bytes body, wire::BatchPtr attachment = nullptr);
  // Returns whether that site has yet to acknowledge a late update.
  bool holds_update(SiteId to) const;
  // Returns whether it has yet to acknowledge a message with this body.
  bool holds(SiteId to, const Bytes& body) const;
  // Returns what the batch of events sends, with link sequences. The caller gives each output its
  // place in the signing batch, passes it to push(), and finally calls monitor_all().
  std::vector<Output> take_outputs();
  void push(Output output, LmOutputs& out);
  void monitor_all(LmOutputs& out);

  // Each link has blink::kPagesPerLink pages, at `base` + site * blink::kPagesPerLink.
  void collect(wire::MachinePage& page, PageChanges& changes, PageKey base);
  bool load(const wire::MachinePage& page, const std::map<PageKey, Bytes>& pages, PageKey base);
  void check_invariants() const;

 private:
  void monitor(SiteId site, blink::Link& link, LmOutputs& out);
  void prune(SiteId site, blink::Link& link);
  void add_acknowledgement();

  const ClusterConfig& config_;
  const SiteId self_;
  const SiteMemory& memory_;
  MachineTimers& timers_;
  metrics::Counters& rejections_;

  std::map<SiteId, blink::Link> links_;
  std::uint64_t ack_number_ = 0;
  bool has_ack_changed_ = false;
  std::optional<blink::OutMessage> latest_ack_;

  // These belong to the batch that is being executed.
  Rules rules_ = Rules::oldest();
  std::vector<Output> outputs_;
  std::set<SiteId> to_renumber_;
  bool is_ack_due_ = false;
};

}  // namespace steward::site
