// The network between servers: the link model of real servers (net/shaper.h) for each directed pair
// of sites, shared by all their servers, or the links of a testbed. It gets worse on demand: loss,
// duplicates, damage, delay spikes, reordering, slow links, cut sites and servers, pairs of servers
// that do not reach each other.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "common/bytes.h"
#include "common/ids.h"
#include "net/shaper.h"
#include "sim/cluster/testbed.h"
#include "sim/cluster/transport.h"
#include "sim/event_queue.h"
#include "sim/random.h"
#include "steward/cluster_config.h"

namespace steward::sim {

struct NetworkFaults {
  std::uint32_t loss_ppm = 0;  // of messages, in parts per million
  std::uint32_t duplicate_ppm = 0;
  std::uint32_t corrupt_ppm = 0;
  std::uint32_t spike_ppm = 0;
  Duration spike{0};   // at most so much later
  Duration jitter{0};  // of every message; messages overtake each other
};

using Frame = std::shared_ptr<const Bytes>;

class Network {
 public:
  using Deliver = std::function<void(ServerId from, ServerId to, const Frame& frame)>;

  // `events` and `config` outlive the network. A damaged message goes to `deliver_damaged`, or
  // nowhere where there is none.
  Network(const ClusterConfig& config, EventQueue& events, Random random, Deliver deliver,
          Deliver deliver_damaged = {});

  void use_testbed(Testbed testbed) { testbed_ = std::move(testbed); }  // before the first message
  bool is_wide(ServerId from, ServerId to) const;  // whether they are in different places

  // From now on, all links between sites are like this, whatever the cluster file says. heal()
  // leaves them so. What they have already taken arrives as it would have.
  void set_wide_links(const LinkConfig& link);
  std::optional<LinkConfig> wide_links() const { return wide_links_; }

  Transport& transport() { return transport_; }

  void send(ServerId from, ServerId to, const Frame& frame);
  // When a message between a server and a client arrives; nullopt if it is lost. The client is
  // given as a server beside it.
  std::optional<Duration> carry_for_client(ServerId from, ServerId to, std::size_t bytes);

  // The same for a question between members of any epoch, which also suffers from their faults.
  std::optional<Duration> carry_question(ServerId from, ServerId to, std::size_t bytes);

  void set_faults(const NetworkFaults& faults) { faults_ = faults; }
  // From now on, those faults act as they do under TCP and TLS. A loss or damage resets the
  // connection, a delay holds up the later frames, and no frame arrives twice.
  void use_connections() { uses_connections_ = true; }
  void cut_site(SiteId site, bool cut);        // from all other sites
  void cut_server(ServerId server, bool cut);  // from all other servers
  // As often as it was blocked it has to be unblocked.
  void block(ServerId from, ServerId to, bool blocked);
  // Once: as usual. What waits on a slow link leaves at the pace that the link has then.
  void slow_links(ServerId server, std::uint32_t times);
  // What these send each other suffers from nothing but cut sites.
  void spare(std::set<ServerId> servers);

  // What this says is lost.
  using Lost = std::function<bool(ServerId from, ServerId to, const Bytes& frame)>;
  void lose(Lost lost) { lost_ = std::move(lost); }

  void heal();  // as if none of this had been asked for, but for lose()

  // Bytes that entered each directed wide-area link, framing included.
  const std::map<std::pair<SiteId, SiteId>, std::uint64_t>& wide_bytes() const {
    return wide_bytes_;
  }
  struct Traffic {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
  };
  const Traffic& wide_traffic() const { return wide_traffic_; }  // between places, of clients too
  // For how long each link between places has been sending.
  using LinkName = std::pair<ServerId, ServerId>;
  using BusyTimes = std::map<LinkName, Duration>;
  BusyTimes link_busy() const;
  std::uint64_t delivered() const { return delivered_; }
  std::uint64_t dropped() const { return dropped_; }
  std::uint64_t damaged() const { return damaged_; }
  std::size_t max_backlog_bytes() const { return max_backlog_bytes_; }

 private:
  struct Carried {
    ServerId from;
    ServerId to;
    Frame frame;
    bool stays_behind = false;    // It does not overtake large frames.
    std::size_t saved_bytes = 0;  // by compression
    bool damaged = false;
    std::uint32_t resets = 0;  // of its connection, when it was sent
  };
  // Each server has a connection of its own to each other one.
  struct Connection {
    std::uint32_t resets = 0;
    Duration opens_at{0};
    // The last delayed frame arrives then. Small frames overtake those that stay behind.
    Duration small_held_until{0};
    Duration large_held_until{0};
  };
  struct Waiting {
    Carried carried;
    Duration leaves{0};  // the link
    EventQueue::EventId arrives;
  };
  // Between two sites one link in each direction; inside a site one for each pair of servers.
  struct Link {
    net::Shaper shaper;
    net::Shaper with_bulk;  // which waits for all; the rest overtakes it, as in net/pieces.h
    LinkConfig config;
    std::uint64_t wide_bytes = 0;
    std::size_t backlog_bytes = 0;
    std::map<std::uint64_t, Waiting> waiting;  // in order; where there are slow links
  };

  static std::size_t link_bytes(const Carried& carried);
  Link& link_between(ServerId from, ServerId to);
  std::pair<LinkName, LinkConfig> describe_link(ServerId from, ServerId to) const;
  Duration route_latency(ServerId from, ServerId to) const;
  void count(Link& link, ServerId from, ServerId to, std::size_t bytes);
  bool is_cut_off(SiteId from, SiteId to) const;
  bool is_cut(ServerId from, ServerId to) const;
  bool spares(ServerId from, ServerId to) const;
  std::uint32_t times_slower(ServerId server) const;
  Frame damage(const Frame& frame);
  std::optional<Duration> pass(Link& link, const Carried& carried);
  std::optional<Duration> occupy(Link& link, ServerId from, ServerId to, std::size_t bytes,
                                 std::size_t times, bool stays_behind);
  void carry(const Carried& carried);
  void carry_on_connection(Link& link, Carried carried, Duration when);
  Duration draw_delay();
  void arrive_with_faults(Link& link, Carried carried, Duration when);
  void arrive(Link& link, Carried carried, Duration when);
  void wait(Link& link, std::uint64_t number, Duration arrival);
  void land(Link& link, const Carried& carried);
  void change_pace();

  const ClusterConfig& config_;
  EventQueue& events_;
  Random random_;
  Transport transport_;
  const Deliver deliver_damaged_;
  NetworkFaults faults_;
  bool uses_connections_ = false;
  std::map<LinkName, Connection> connections_;
  std::optional<Testbed> testbed_;
  std::optional<LinkConfig> wide_links_;
  std::map<LinkName, Link> links_;
  std::vector<std::size_t> first_of_site_;  // the number of each site's first server, and the count
  std::vector<Link*> link_of_pair_;         // by those numbers; null before its first use
  Traffic wide_traffic_;
  std::set<SiteId> cut_sites_;
  std::set<ServerId> cut_servers_;
  std::map<std::pair<ServerId, ServerId>, std::uint32_t> blocked_;  // how often
  std::map<ServerId, std::uint32_t> slow_;                          // times
  std::set<ServerId> spared_;
  std::uint64_t last_waiting_ = 0;
  Lost lost_;
  std::map<std::pair<SiteId, SiteId>, std::uint64_t> wide_bytes_;
  std::uint64_t delivered_ = 0;
  std::uint64_t dropped_ = 0;
  std::uint64_t damaged_ = 0;
  std::size_t max_backlog_bytes_ = 0;
};

}  // namespace steward::sim
