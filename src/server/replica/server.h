// One complete, deterministic server. Each input makes one step, and the host environment
// (server/runtime/ or sim/) performs the step's output. Not thread-safe: the protocol thread owns
// it.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <variant>

#include "common/features.h"
#include "crypto/key_directory.h"
#include "protocol/epochs/chain.h"
#include "protocol/signing/jobs.h"
#include "server/ordering/epoch_config.h"
#include "server/replica/process_memory.h"
#include "server/state/client_table.h"
#include "server/state/record_options.h"
#include "server/step/output.h"
#include "server/verify/inbound.h"
#include "steward/cluster_config.h"
#include "steward/state_machine.h"
#include "storage/store.h"

namespace steward::replica {

struct FromServer {
  ServerId from;
  wire::Verified<verify::Inbound> message;
};
struct FromClient {
  step::ConnectionId connection = 0;
  wire::Verified<verify::ClientInbound> message;
};
struct TimerFired {
  step::TimerId timer = 0;
  UnixMs clock = 0;  // the host's time of day, which the server only reports
};
struct SigningDone {
  site::SigningResult result;
};
// From now on this server, if it leads, holds back the updates of these clients (heavy_keys.h).
struct Resting {
  std::set<Bytes> clients;
  std::set<Bytes> liable =
      {};  // Another server, if it leads, may have a reason to hold these back.
};
// The answer to a step::Question. The host passes on at most one for each.
struct Answered {
  Bytes member;
  wire::EpochReply reply;
};
// The host is about to stop the server, and waits a while for step::Output::has_handed_over.
struct Leaving {};
// The host makes this step durable, and then stops the server.
struct Stopping {};
// The connection to that server has closed and cannot be made again, or a new one has been made.
struct PeerLoss {
  ServerId peer;
  bool is_lost = false;
};
using Input = std::variant<FromServer, FromClient, TimerFired, SigningDone, Resting, Answered,
                           Leaving, Stopping, PeerLoss>;

class Server {
 public:
  struct Options {
    ClusterConfig config;
    ServerId self;
    std::shared_ptr<const crypto::KeyDirectory> keys;
    crypto::SiteKeySharePtr share;                // of the site's key, from this server's file
    std::unique_ptr<StateMachine> state_machine;  // fresh
    // Drawn anew for each run, so that two runs on copies of one disk differ.
    std::uint64_t nonce = 0;
    state::RecordOptions records = {};
    state::ClientTable::Limits table = {};
    // The host has prepared the store (epoch/store_admission.h), and `config`, `self` and `keys`
    // are those of this server's seat. Without a chain, they are those of the first epoch.
    std::optional<epochs::Chain> chain = {};
    std::shared_ptr<const crypto::Signer> signer = {};  // of its identity key; null in a tool
    wire::SignedChange invitation = {};          // the pending change, for a server that it adds
    std::shared_ptr<ProcessMemory> memory = {};  // Null stands for that of a new process.
    bool hears_convicted = false;  // An operator has told this server to ignore nobody.
    // Only tests and the simulator set this, to write the log of an older cluster version.
    bool serves_old_version = false;
  };

  // The kind of server that the cluster's composition asks for, rebuilt from what its store holds
  // (empty for a new one). server/trusted/node.h opens a trusted node.
  static Result<std::unique_ptr<Server>> open(Options options, const storage::Store& store);
  virtual ~Server() = default;

  // First call, once.
  virtual step::Output start() = 0;
  // `now` is the host's monotonic time, since any fixed instant.
  virtual step::Output step(Input input, Duration now) = 0;
  // Instead of both, for tools that read a stopped server's state: executes the stored log on the
  // service, and needs no key share.
  virtual Status replay_only() = 0;

  // Digest of the replicated state (client table and service) after the last executed sequence:
  // equal at equal sequence on every correct server of every site.
  virtual crypto::Digest state_digest() = 0;
  virtual Sequence executed() const = 0;

  // Fills in what the server knows; the world adds connections and memory.
  virtual wire::StatusReply status() = 0;

  // As agreement::Core::is_spare, of the protocol within its site.
  virtual bool is_spare(const wire::AgreementMessage& /*body*/) const { return false; }

  // May it vote, or has it yet to hear from its site, or to learn what it forgot?
  virtual bool voting() const = 0;

  // It takes no part until other servers have given it the records that it needs to start.
  virtual bool waits_for_repair() const = 0;

  // Aborts when an invariant of this server or a core in it does not hold.
  virtual void check_invariants() const = 0;
};

// Moves the cluster and the keys out of `options`, whose memory is not null afterwards.
inline ordering::EpochConfig take_epoch(Server::Options& options) {
  wire::Domain domain = wire::domain_of(*options.keys, options.config.epoch);
  if (!options.memory) options.memory = std::make_shared<ProcessMemory>();
  std::shared_ptr<Duration> since_renewal(options.memory, &options.memory->since_renewal);
  return {std::move(options.config), options.self,  std::move(options.keys),
          std::move(domain),         options.nonce, std::move(since_renewal),
          options.hears_convicted};
}

}  // namespace steward::replica
