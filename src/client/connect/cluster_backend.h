// The backend that a gateway trusts: the servers of one site or of all, of whom it believes only
// what enough of them say (client/client.h). Connections, timers and signatures run on the
// io_context's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "client/connect/backend.h"
#include "common/samples.h"
#include "common/time.h"
#include "crypto/key_directory.h"
#include "crypto/signature.h"
#include "protocol/epochs/chain.h"
#include "steward/cluster_config.h"

namespace boost::asio {
class io_context;
}

namespace steward::connect {

struct ClusterBackendOptions {
  ClusterConfig config;
  SiteId site = 0;
  std::shared_ptr<const crypto::KeyDirectory> directory;
  std::shared_ptr<const crypto::Signer> signer;  // the client's key
  Bytes seed;                                    // the same key's, for TLS
  Duration deadline = kRequestDeadline;          // after it a request fails
  // `config` and `directory` are those of its last epoch. Without one, they are the first epoch.
  std::optional<epochs::Chain> chain = {};
  std::function<void(const epochs::Chain&)> on_new_epoch = {};  // optional
  bool needs_several_sites = false;  // as with cross_site_answers, wherever a site may lie
  // Optional. It is called once, when a verified link shows that the client's key is disabled.
  // `was_admitted` says whether enough servers had ever accepted this backend's connections.
  std::function<void(bool was_admitted)> on_disabled = {};
  std::size_t extra_requests = 0;  // It is added to client::Options::max_outstanding.
  bool logs_connections = true;
};

class ClusterBackend : public Backend {
 public:
  static Result<std::unique_ptr<ClusterBackend>> open(boost::asio::io_context& context,
                                                      ClusterBackendOptions options);
  ~ClusterBackend() override;

  void submit(Bytes payload, bool packed, Callback done) override;
  void submit_without_deadline(Bytes payload, bool packed, Callback done) override;
  void submit_once(Bytes payload, bool packed, bool has_deadline, Callback done) override;
  void query(Bytes payload, bool packed, Sequence min_sequence, Callback done) override;
  void order_read(Bytes payload, bool packed, Callback done) override;
  void prove(Bytes payload, Bytes nonce, Callback done) override;
  void query_linearizable(Bytes payload, bool packed, Sequence min_sequence,
                          Callback done) override;
  bool tries_quorum_reads() override;
  void await_signal(wire::SignalWait wait, Callback done) override;
  bool is_wide() const override;
  std::optional<bool> keeps_graph() const override;
  void restore(Bytes step, Callback done);
  void reconfigure(Bytes step, Callback done);
  void act(Bytes step, bool only_asks, Callback done);
  // These three are those of client::Client.
  void order_barrier(Callback done);
  void watch_progress();
  Duration unconfirmed_for() const;
  // From now on it talks to the servers of that site. Its sessions and requests go on.
  void move_to(const std::string& site, bool needs_several_sites);
  const ClusterBackendOptions& options() const;  // They follow changes and moves.
  std::vector<std::pair<std::string, std::string>> facts() const override;
  void measure(metrics::Samples& samples) const;
  // These two follow the changes of the configuration.
  std::uint32_t epoch_number() const;
  const std::string& site_name() const;
  // Whether the connected servers are enough for an answer to be accepted.
  bool has_enough_servers() const;
  // These two are those of client::EpochWatch.
  bool awaits_founding() const;
  bool has_long_awaited_founding() const;
  // Fails with kPermission once the chain has disabled the client's key. All requests then fail
  // with this error, except that an update which has been sent fails with kUnknown.
  const Status& key_status() const;

 private:
  class Impl;
  explicit ClusterBackend(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace steward::connect
