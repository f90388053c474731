// Where the sites of a simulated cluster stand, and which wide-area links join those places. Unlike
// a cluster file, a testbed can put several sites in one place, spread the servers of one site over
// several places, and let several routes share a link.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/result.h"
#include "steward/cluster_config.h"

namespace steward::sim {

struct Testbed {
  // From one place to another.
  struct Route {
    Duration latency{0};
    std::size_t link = 0;  // Routes with the same link queue behind each other.
  };

  std::uint32_t places = 1;
  std::vector<Route> routes;              // `places` for each place of departure
  std::vector<std::uint64_t> link_rates;  // in bits per second; 0 is unlimited
  // The cluster has one site, and its servers are placed instead. A client process then stands
  // where the server of its number does.
  bool spreads_servers = false;
  // A link carries each message of a logical machine this often, as protocols without BLink send
  // it. The first copy arrives, and the others cost only their time on the link.
  std::uint32_t copies = 1;

  // They are dealt out in turn, so 16 in 5 places stand 4+3+3+3+3.
  std::uint32_t place_of(ServerId id) const {
    return (spreads_servers ? id.server : id.site) % places;
  }
  const Route& route(ServerId from, ServerId to) const {
    return routes[std::size_t{place_of(from)} * places + place_of(to)];
  }

  // The longest latency and the lowest rate, from which servers derive their timeouts.
  LinkConfig worst_link() const;
};

// "pairs":     each pair of places has a link like `wide` in each direction.
// "uplinks":   all that a place sends shares one link like `wide`.
// "planetlab": five places on five continents, as the Steward papers emulated them.
// "cairn":     five places on two coasts, with one slow link between the coasts.
// docs/performance.md says which values of the last two are assumed.
Result<Testbed> make_testbed(const std::string& name, std::uint32_t places, const LinkConfig& wide);

}  // namespace steward::sim
