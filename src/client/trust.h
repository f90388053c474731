// Which sets of servers a client may believe (docs/protocols/clients.md#cross-site-answers). A
// client talks to the servers of its own site, or to those of all sites. It numbers them
// consecutively, site by site, and its own site comes first.
#pragma once

#include <cstdint>
#include <vector>

#include "common/ids.h"

namespace steward::client {

// Of the servers of one site, or of the sites.
struct Thresholds {
  std::uint32_t one_correct = 1;  // So many include a correct one; 1 if they only crash.
  std::uint32_t quorum = 1;       // Two sets of so many have a correct one in common.
};

struct SiteTrust {
  std::uint32_t servers = 1;
  Thresholds thresholds;
  // They are numbered after the site's `servers`, which are then its executors. They take updates,
  // and nothing that they say counts.
  std::uint32_t trusted_nodes = 0;
};

using ServerList = std::vector<ServerIndex>;  // in any order, and none twice

class Trust {
 public:
  explicit Trust(std::vector<SiteTrust> sites, Thresholds among_sites = {});

  std::uint32_t servers() const { return static_cast<std::uint32_t>(site_of_.size()); }
  const std::vector<SiteTrust>& sites() const { return sites_; }
  const Thresholds& among_sites() const { return among_sites_; }
  std::size_t site_of(ServerIndex server) const { return site_of_[server]; }  // 0: its own
  bool answers(ServerIndex server) const { return answers_[server]; }
  bool takes_updates(ServerIndex server) const {
    return !answers(server) || sites_[site_of(server)].trusted_nodes == 0;
  }

  // Whether they include a correct server of a correct site.
  bool include_correct(const ServerList& servers) const;
  // Whether they are a quorum of the servers of each of a quorum of sites.
  bool are_quorum(const ServerList& servers) const;
  // The same, and at least a majority of the servers of each of those sites.
  bool are_majority(const ServerList& servers) const;

  // The lowest of `servers` that still include a correct one, and no more than that takes.
  ServerList fewest(ServerList servers) const;

 private:
  template <class Needed>
  std::uint32_t sites_with(const ServerList& servers, Needed needed) const;

  std::vector<SiteTrust> sites_;
  Thresholds among_sites_;
  std::vector<std::size_t> site_of_;
  std::vector<bool> answers_;
};

}  // namespace steward::client
