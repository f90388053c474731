// An operator's question to many servers at once: connects to each, asks, gathers what comes.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cli/client/round_trip.h"
#include "common/ids.h"
#include "common/result.h"
#include "common/time.h"
#include "process/command_line.h"
#include "process/own_client.h"
#include "process/unlock.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"

namespace steward::cli {

struct OperatorOptions {
  std::string cluster;
  std::string keys;
  process::UnlockFlags unlock;
  std::string client = "operator";
  Duration timeout{3'000'000};
  mutable std::shared_ptr<const process::OwnClient> loaded = {};  // by own_client()
};

// The client's key and the newest configuration. The first call loads the files and asks the
// servers for changes, and later ones return the same.
Result<std::shared_ptr<const process::OwnClient>> own_client(const OperatorOptions& options);
Result<ClusterConfig> current_config(const OperatorOptions& options);
// The same for a command that acts on the site or server which an option has named. It fails once
// if their numbers have changed since the files were last brought up to date.
Result<ClusterConfig> config_as_named(const OperatorOptions& options);

// Names these servers of the newest configuration, each with its address.
std::string labels_of(const OperatorOptions& options, const std::set<ServerId>& servers);

// What came of a question to several servers: each is in one of the two.
struct Heard {
  std::map<ServerId, wire::ClientMessage> answers;
  std::map<ServerId, std::string> failures;  // why there is no answer
  RoundTrips round_trips;  // of the answers, with the time that it took to connect
};

// Sends `request` to each server of `servers` and takes the first answer of each that `is_answer`
// accepts. A server that cannot be reached is tried again only while others are awaited.
// Statuses come presentable (presentable.h), and in the numbers of the current epoch.
Result<Heard> ask_servers(const OperatorOptions& options, const ClusterConfig& config,
                          const std::vector<ServerId>& servers, const wire::ClientMessage& request,
                          const std::function<bool(const wire::ClientMessage&)>& is_answer);

// Servers do not answer the orders of a client that is no operator: this says why.
Status check_operator(const OperatorOptions& options);
Status check_operator_or_auditor(const OperatorOptions& options);

// The epochs that the cluster file, cluster.pub and the chain files show. It reads no secret key,
// and asks no server.
Result<epochs::Chain> load_known_chain(const OperatorOptions& options);

// --cluster, --keys, what opens them, and --client of a verb that asks servers.
void add_operator_options(process::Verb verb, OperatorOptions& options);

// All servers of all sites.
std::vector<ServerId> all_servers(const ClusterConfig& config);

}  // namespace steward::cli
