// The cluster at one moment, as far as its servers' answers can be believed. It arranges the
// judgements of cli/status for the page. Pure functions; the size of a view depends only on the
// cluster file, whatever the servers say.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/client/round_trip.h"
#include "cli/client/witnesses.h"
#include "cli/status/epoch_status.h"
#include "cli/status/verdict.h"
#include "common/time.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli::dashboard {

enum class Level { kGood, kWarning, kBad };

// `text` completes a sentence such as "Site boston …". It never holds words of a server.
struct Condition {
  Level level = Level::kGood;
  std::string text;
  bool operator==(const Condition&) const = default;
};

struct Leader {
  std::uint32_t index = 0;  // of a site, or of a server in its site
  View view = 0;
  bool in_office = false;  // otherwise it is being installed or replaced
};

struct ServerView {
  ServerId id;
  Condition condition;
};

struct SiteView {
  Condition condition;
  std::optional<Leader> leader;
  std::optional<Sequence> sequence;
  // Further faults that the site can take; negative when it has too many already. A server with
  // confirmed evidence against it counts as a fault, even while it takes part.
  std::int64_t spare_servers = 0;
  std::int64_t spare_executors = 0;
  std::vector<ServerView> servers;
};

enum class LinkState { kUp, kDown, kUnknown };

struct LinkView {
  SiteId one = 0;
  SiteId other = 0;  // greater than `one`
  LinkState state = LinkState::kUnknown;
  std::optional<Duration> delay;  // half a measured round trip, plus `emulated`
  Duration emulated{0};
};

struct Accusation {
  SiteId site = 0;
  std::optional<ServerIndex> server;                   // empty when the whole site is accused
  bool confirmed = false;                              // by accusers that include a correct one
  std::map<std::string, std::set<ServerId>> accusers;  // by offence
};

struct ClusterView {
  Condition condition;
  std::string outlook;  // one sentence: what can still be lost, or what still works
  std::vector<std::string> problems;
  Problems judged;  // These go into the background of the next view.
  std::optional<ChangeStatus> change;
  std::optional<Leader> leader;
  std::optional<std::uint64_t> updates;  // executed so far
  bool has_quorum = false;               // so no site that is out of sight has executed many more
  std::set<SiteId> working_sites;        // that order updates together; empty without a quorum
  std::vector<SiteView> sites;
  std::vector<LinkView> links;
  std::vector<Accusation> accusations;
  std::vector<std::string> slowness;  // the lines of cli/status/slowness.h
  std::vector<std::string> notes;     // those of the verdict, and advice on the links
};

// `statuses` are presentable (presentable.h). Only clocks with a round trip are compared.
ClusterView view_cluster(const epochs::Epoch& epoch, Statuses statuses,
                         const RoundTrips& round_trips = {}, const Background& background = {});

}  // namespace steward::cli::dashboard
