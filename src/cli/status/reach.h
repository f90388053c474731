// Who hears whom, by the word of both ends, and how many can therefore agree on something. A server
// that lies can take itself out, and nobody else.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "common/metrics.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Of what `quorums` is about, by number.
using Group = std::set<std::uint32_t>;
// The largest group of `members` that can agree: all hear each other; where peers only crash, one
// of them that could lead and all whom it hears. Empty when none is a quorum. `hear_each_other` is
// symmetric.
Group largest_group(const Quorums& quorums, const Group& members,
                    const std::function<bool(std::uint32_t, std::uint32_t)>& hear_each_other);

class Reach {
 public:
  // Both outlive it.
  Reach(const ClusterConfig& config, const Statuses& statuses);

  // Servers of a site that can order its events and sign for it; empty when too few can.
  const Group& able(SiteId site) const { return able_[site]; }
  // How many more of its executors work than it needs. It is 0 for a site without executors.
  std::int64_t spare_executors(SiteId site) const;
  // Sites that can order updates; empty when too few can.
  const Group& able_sites() const { return able_sites_; }
  bool sites_hear_each_other(SiteId one, SiteId other) const;

  // Who does not hear whom, of those that answer, and for how long: a line each, as few as tell
  // all.
  Problems problems(const epochs::Epoch& epoch) const;

  // What the others know of servers that do not answer, as the end of a sentence; it may be
  // nothing.
  std::string hearsay(const epochs::Epoch& epoch, const std::set<ServerId>& absent) const;

 private:
  struct Deafness {
    ServerId server;  // does not hear …
    ServerId other;   // … this one, which answers us
    Duration silence{0};
  };

  const wire::PeerStatus* view(ServerId server, ServerId other) const;
  bool hear_each_other(ServerId one, ServerId other) const;
  bool joins(SiteId one, SiteId other) const;
  std::vector<Deafness> find_deafness() const;
  void tell_sites(std::vector<Deafness>& deafness, Problems& problems) const;
  static void tell_worst(const epochs::Epoch& epoch, std::vector<Deafness>& deafness,
                         Problems& problems);

  const ClusterConfig& config_;
  const Statuses& statuses_;
  std::map<std::pair<ServerId, ServerId>, const wire::PeerStatus*> views_;
  std::vector<Group> able_;
  Group able_sites_;
};

// The value of a gauge of milliseconds, within bounds.
Duration duration_of(const wire::StatusReply& status, const metrics::Metric& gauge);

// "12 seconds", "5 minutes"
std::string words(Duration duration);

}  // namespace steward::cli
