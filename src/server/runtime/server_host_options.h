// What a process gives a ServerHost for one run of its server.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/result.h"
#include "crypto/key_directory.h"
#include "crypto/signature.h"
#include "net/links.h"
#include "server/replica/server.h"
#include "server/runtime/stuck_watch.h"
#include "server/runtime/telemetry.h"
#include "steward/cluster_config.h"
#include "steward/state_machine.h"
#include "storage/store.h"

namespace steward::runtime {

struct ServerHostOptions {
  ClusterConfig config;
  ServerId self;
  std::optional<ServerConfig> listen;  // in place of its address in `config`
  bool compresses = false;             // as in net::LinksOptions
  std::shared_ptr<const crypto::KeyDirectory> directory;
  Bytes seed;                                    // of this server's Ed25519 key
  std::shared_ptr<const crypto::Signer> signer;  // the same key
  crypto::SiteKeySharePtr site_key_share;
  // Takes the place of the file with the key share, durably, when shares have been renewed.
  std::function<Status(const crypto::SecretBytes&)> replace_share;
  // The host links neither kind of server, so that a trusted node can do without the service.
  std::function<Result<std::unique_ptr<replica::Server>>(replica::Server::Options,
                                                         const storage::Store&)>
      open_server;
  std::unique_ptr<StateMachine> state_machine;  // null for a trusted node
  std::unique_ptr<storage::Store> store;
  std::string folder;  // of the store
  state::RecordOptions records;
  std::shared_ptr<replica::ProcessMemory> memory;    // as in replica::Server::Options
  std::shared_ptr<Telemetry::Lasting> measurements;  // of the process's earlier hosts; optional
  bool hears_convicted = false;                      // as in replica::Server::Options
  std::size_t verify_threads = 1;
  std::size_t signing_threads = 1;
  // Called once, from any thread, when the server cannot go on (its disk failed). If the code is
  // kCorrupt, a new host on the same store repairs the damage or says why it cannot.
  std::function<void(const Error&)> on_fatal;
  // Optional. The protocol thread calls it once a second, for as long as the server works, with the
  // full status and the histograms of latency. It must not wait.
  std::function<void(wire::StatusReply, metrics::Samples)> publish;
  // As in replica::Server::Options. Without a chain the configuration cannot change.
  std::optional<epochs::Chain> chain;
  wire::SignedChange invitation;
  // Called once, from any thread, when the server has stored a new epoch or has retired.
  std::function<void(step::Then)> on_end;
  // Why this process could not take part in that epoch. The protocol thread calls it.
  std::function<Status(const epochs::Epoch& next)> check_next;
  StuckWatch::Listener on_stuck;  // This is optional.
  // The server gets no message of any server, not even its own. It therefore executes only what its
  // log has recorded as committed, which earlier steps have executed to the end.
  bool is_frozen = false;
};

net::LinksOptions links_options_of(const ServerHostOptions& host, const wire::Domain& domain);

}  // namespace steward::runtime
