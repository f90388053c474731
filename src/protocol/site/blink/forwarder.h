// The physical side of BLink at one server. Where this server is the forwarder of a link's current
// virtual link, it sends the site's signed outputs to the peer. It holds no promises, because
// everything that it sends is replicated and signed.
//
// It uses go-back-N over a window of bytes. A timeout only asks the peer what has arrived, and the
// forwarder goes back if the peer reports a gap (docs/protocols/repeats.md#links). Every server
// measures the delay of acknowledgements, so that a new forwarder knows it too. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/backoff.h"
#include "common/time.h"
#include "protocol/signing/threshold_sign.h"
#include "protocol/site/blink/virtual_links.h"
#include "protocol/site/logical_machine.h"
#include "steward/cluster_config.h"

namespace steward::site::blink {

struct ForwarderActions {
  struct Send {
    ServerId to;
    wire::SiteData data;
  };
  struct Timer {
    SiteId link = 0;
    std::optional<Duration> after;  // nullopt: cancel
  };
  std::vector<Send> sends;
  std::vector<std::pair<ServerId, wire::LinkInquiry>> inquiries;  // They leave after the sends.
  std::vector<BatchNumber> wanted;                        // signatures that this server now needs
  std::vector<Timer> retransmit_timers;                   // answered by on_retransmit_timer
  std::vector<std::pair<ServerId, Duration>> ack_timers;  // answered by on_ack_timer
};

// A forwarder keeps about so many bytes in flight on a link of known rate, and one message more.
std::size_t bytes_that_fill(const LinkConfig& link);

class Forwarder {
 public:
  Forwarder(const ClusterConfig& config, ServerId self) : config_(config), self_(self) {}

  // Something changed about this link: outputs, acknowledgements, virtual link or signatures.
  void pump(SiteId site, const LogicalMachine& machine, const ThresholdSign& signing,
            ForwarderActions& actions);

  // On a paused link this server sends only acknowledgements. `pump` must follow the end of a
  // pause.
  void set_paused(SiteId site, bool paused) { outgoing_[site].paused = paused; }
  bool is_paused(SiteId site) const {
    return outgoing_.contains(site) && outgoing_.at(site).paused;
  }

  // A server of the far end repeats what was received: our acknowledgement has been lost, or kept
  // from its site by who got it. The answer goes to that server itself, from whichever of ours it
  // has asked; at most one each 100 ms.
  void repeat_ack(ServerId to, const LogicalMachine& machine, const ThresholdSign& signing,
                  ForwarderActions& actions);

  // Messages take another route from now on, so those in flight are probably lost. The next `pump`
  // repeats them, and the last acknowledgement.
  void on_new_route(SiteId site, const Link& link);

  // `pump` must follow.
  void on_report(ServerId from, const wire::LinkReport& report, const Link& link);

  void on_retransmit_timer(SiteId site, const LogicalMachine& machine, const ThresholdSign& signing,
                           ForwarderActions& actions);
  void on_ack_timer(ServerId to) { ack_repeated_.erase(to); }

  VirtualLink current(SiteId site, const Link& link) const;

  // How much longer than `retransmit` the slowest link may take, judging by its recent
  // acknowledgements. It leaves out links whose site seems to be down, and as many others as may
  // lead to Byzantine sites.
  Duration extra_delay() const;
  // Whether the link has carried half a timeout's worth of a long queue since the last call, and
  // has not been empty since then. The machine's timer demands the whole queue, which no pair could
  // deliver in time.
  bool has_drained_enough(SiteId site) { return std::exchange(outgoing_[site].has_drained, false); }
  void check_invariants() const;

 private:
  static constexpr std::uint32_t kLongestPause = 16;  // in periods of `retransmit`

  struct Outgoing {
    // Kept by every server:
    std::uint64_t acknowledged = 0;
    Backoff backoff{kLongestPause};
    bool failing = false;  // more virtual links in a row have failed than is usual
    bool paused = false;
    bool timer = false;
    std::uint64_t timer_at = 0;   // `acknowledged` when the timer was set
    std::uint64_t milestone = 0;  // This message ends the next portion of a long queue.
    bool has_drained = false;
    // Kept by the forwarder:
    bool active = false;
    Replaced replaced;
    std::uint64_t sent_up_to = 0;
    std::uint64_t repeats_up_to = 0;  // An earlier pair may have delivered these.
    std::uint64_t inquiries = 0;
    std::uint64_t outdated_inquiries = 0;  // The answers to these do not know of the last repeat.
    bool awaits_report = false;            // It has taken over, and does not know where to begin.
    std::size_t window_bytes = 0;
    BatchNumber ack_sent = 0;     // signing batch of the last acknowledgement sent
    BatchNumber ack_awaited = 0;  // and of the last one that lacked its signature
    std::optional<OutMessage> kept_ack;
  };

  static void go_back(std::uint64_t arrived, Outgoing& state);
  void inquire(SiteId site, const Link& link, Outgoing& state, ForwarderActions& actions) const;
  void follow_acknowledgements(const Link& link, Outgoing& state) const;
  void follow_queue(SiteId site, const Link& link, Outgoing& state) const;
  bool follow_virtual_link(SiteId site, const Link& link, Outgoing& state,
                           ForwarderActions& actions) const;
  void send_messages(SiteId site, const LogicalMachine& machine, const ThresholdSign& signing,
                     Outgoing& state, ForwarderActions& actions);
  void send_ack(SiteId site, const LogicalMachine& machine, const ThresholdSign& signing,
                Outgoing& state, ForwarderActions& actions);
  void send_kept_ack(SiteId site, const LogicalMachine& machine, const ThresholdSign& signing,
                     Outgoing& state, ForwarderActions& actions);
  void set_timer(SiteId site, const Link& link, Outgoing& state, ForwarderActions& actions);
  wire::SiteData alone(const OutMessage& ack, const Bytes& signature) const;
  wire::SiteData data_for(const OutMessage& message, const Bytes& signature) const;

  const ClusterConfig& config_;
  const ServerId self_;
  std::map<SiteId, Outgoing> outgoing_;
  std::set<ServerId> ack_repeated_;  // to these, in the last 100 ms
};

}  // namespace steward::site::blink
