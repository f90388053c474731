// A client of a running cluster that asks, or orders, one thing after the other: for verbs that
// read or change what the cluster keeps. Like a gateway it believes what enough servers of a site
// say.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <optional>

#include "cli/client/operator_client.h"
#include "client/connect/cluster_backend.h"
#include "process/command_line.h"

namespace steward::cli {

struct SiteClientOptions {
  OperatorOptions connection;
  std::uint32_t site = 0;
  Duration deadline = 60s;  // of each request
};

// --cluster, --keys, what opens them, --client, and --site. `options` must outlive the parsing.
void add_site_client_options(process::Verb verb, SiteClientOptions& options);

// With the keys of the client that the options name.
Result<connect::ClusterBackendOptions> backend_of(const SiteClientOptions& options);

class SiteClient {
 public:
  static Result<std::unique_ptr<SiteClient>> open(const SiteClientOptions& options);
  static Result<std::unique_ptr<SiteClient>> open(connect::ClusterBackendOptions options);
  // Where a whole site may lie, this one believes only what enough sites say.
  static Result<std::unique_ptr<SiteClient>> open_across_sites(const SiteClientOptions& options);

  // Each waits for the result, until the deadline at most.
  Result<Bytes> submit(Bytes update);
  Result<Bytes> restore(Bytes step);
  Result<Bytes> reconfigure(Bytes step);
  Result<Bytes> act(Bytes step, bool only_asks);
  Result<connect::Answer> prove(Bytes read, Bytes nonce);
  // Never from an older state than what came before.
  Result<Bytes> query(Bytes query);

  Sequence seen() const { return seen_; }  // the highest sequence number of an answer
  const epochs::Chain& chain() const { return backend_->options().chain.value(); }
  const crypto::KeyDirectory& keys() const { return *backend_->options().directory; }
  const crypto::Signer& signer() const { return *backend_->options().signer; }
  bool needs_approval() const { return keys().needs_approval(signer().public_key()); }

 private:
  SiteClient() = default;
  Result<connect::Answer> wait_for_answer();
  Result<Bytes> wait();

  boost::asio::io_context context_;
  std::unique_ptr<connect::ClusterBackend> backend_;
  std::optional<Result<connect::Answer>> answer_;
  Sequence seen_ = 0;
};

}  // namespace steward::cli
