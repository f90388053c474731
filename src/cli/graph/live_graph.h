// An operator's conversation with a running cluster about its Accountability Graph: questions and
// orders as a gateway would send them, believed when enough servers of a site say the same.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "accountability/catalogue.h"
#include "cli/client/site_client.h"
#include "service/audit/audit.pb.h"

namespace steward::cli {

struct LiveOptions : SiteClientOptions {
  bool json = false;
};

class LiveGraph {
 public:
  static Result<std::unique_ptr<LiveGraph>> open(const LiveOptions& options);
  // With keys that are already loaded.
  static Result<std::unique_ptr<LiveGraph>> open(const connect::ClusterBackendOptions& options);
  ~LiveGraph();

  // Each waits for the answer; the error is the cluster's, or says that not enough servers agreed.
  Result<audit::Answer> ask(const audit::Question& question);
  Result<audit::Overview> overview();
  Result<audit::Answer> order(const audit::Order& order);
  bool needs_approval() const;  // Then each order is an action of its own.
  // How many regenerated states have been adopted.
  Result<std::uint64_t> adoptions();
  // The update that wrote this key last.
  Result<std::uint64_t> writer_of(const std::string& key);

  // Clients as the graph names them, by the names that keygen gave them, with "/USER" behind it
  // where one has users. A key that has no name, in hexadecimal.
  std::string client_name(const Bytes& client) const;
  Result<Bytes> find_client(const std::string& name) const;
  std::uint32_t sites() const;
  Bytes cluster_id() const;

  // All updates from `first` on that the cluster has not forgotten, in pieces, each with the names
  // of the piece's clients. Ends with the first error, or the piece that reaches `end`.
  using TakeExported =
      std::function<Status(const audit::Answer& piece, const std::vector<std::string>& names)>;
  Status export_from(std::uint64_t first, const TakeExported& take,
                     std::uint64_t end = accountability::kUnresolvable);

  //   N or KEY             only the update N, or the last one that wrote KEY, is bad
  //   corrupt:N            and its client malicious from then on
  //   client:NAME[@N]      the client is malicious, from the update N on, or the last one that
  //                        wrote the key N; NAME/USER is only one of its users
  //   restarted:NAME[@N]   it knows nothing of what it saw before N; without N, before now
  //   cleared:N            it was looked at and is right
  // A key that looks like one of these is given as key:KEY.
  Result<audit::GraphMark> find_mark(const std::string& text);
  Result<std::uint64_t> find_update(const std::string& text);

 private:
  class Impl;
  explicit LiveGraph(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// Of a verb that asks a folder with --graph, and else a running cluster.
void add_graph_source_options(process::Verb verb, LiveOptions& live, std::string& folder);

Error unknown_writer(const std::string& key, std::uint32_t start_epoch);

// The whole graph, with updates named by what they did: "SET plan=17".
Result<accountability::Catalogue> fetch_catalogue(const LiveOptions& options);

}  // namespace steward::cli
