// One server, whole and pure. Inputs in, one Output out; the world around it (runtime/ or sim/)
// does what the Output says, in this order:
//   0. replaces the file with the key share by `new_share`, durably, where there is one;
//   1. hands `write` to the disk (synced when `sync`);
//   2. sends what is in `sends` at once when it is not a promise; a promise leaves only when this
//      and every earlier write, up to the last with `sync`, are durable. `to_self` messages come
//      back through Verifier::from_self, under the same rule;
//   3. the rest in any order.
// Not thread-safe: the protocol thread owns it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <variant>
#include <vector>

#include "common/features.h"
#include "crypto/key_directory.h"
#include "records/forest.h"
#include "replica/client_table.h"
#include "replica/inbound.h"
#include "site/jobs.h"
#include "steward/cluster_config.h"
#include "steward/state_machine.h"
#include "storage/store.h"
#include "wire/envelope.pb.h"
#include "wire/signing.h"

namespace steward::replica {

// One open connection of a client, named by the world; never used twice.
using ConnectionId = std::uint64_t;
using TimerId = std::uint64_t;

struct FromServer {
  ServerId from;
  wire::Verified<Inbound> message;
};
struct FromClient {
  ConnectionId connection = 0;
  wire::Verified<ClientInbound> message;
};
struct TimerFired {
  TimerId timer = 0;
};
struct SigningDone {
  site::SigningResult result;
};
// From now on this server, if it leads, holds back the updates of these clients (heavy_keys.h).
struct Resting {
  std::set<Bytes> clients;
};
using Input = std::variant<FromServer, FromClient, TimerFired, SigningDone, Resting>;

// An envelope before it is signed and framed: see make_frame.
struct Outgoing {
  std::vector<ServerId> to;
  bool to_self = false;
  bool promise = false;
  bool sign = false;
  wire::Kind kind = wire::KIND_UNKNOWN;
  Bytes body;
  std::shared_ptr<const wire::Batch> attachment;
  std::optional<wire::Life> life;  // with what is promised in the local protocol
  bool needs_share_file = false;   // is dropped while the last `new_share` could not be kept
};

// To one connection, or (connection 0) to every open connection of the client with this key.
struct ToClient {
  ConnectionId connection = 0;
  Bytes client;
  wire::ClientMessage message;
};

struct TimerChange {
  TimerId timer = 0;
  std::optional<Duration> after;  // nullopt: cancel. Setting an armed timer moves it.
  // If set, the timer answers a read of this client key. It is due at once and is never moved, and
  // the host environment fires it from that key's queue of reads (admission.h).
  Bytes reader = {};
};

// Moments that the world may time, for latency figures: from …Started to the same number's end.
struct Mark {
  enum class Kind { kOrderingStarted, kOrdered, kSigningStarted, kSigned };
  Kind kind;
  std::uint64_t number;
};

// A batch was executed at its global sequence; for the simulator's checker.
struct Executed {
  Sequence sequence = 0;
  wire::BatchPtr batch;
};

// A batch of the own site was executed, and these messages of other sites taken from it, by link
// sequence and in this order; for the same.
struct Ordered {
  Sequence sequence = 0;
  wire::BatchPtr batch;
  std::vector<std::pair<SiteId, std::uint64_t>> taken;
};

struct Output {
  std::optional<crypto::SecretBytes> new_share;
  storage::WriteBatch write;
  bool sync = false;
  std::vector<Outgoing> sends;
  std::vector<ToClient> to_clients;
  std::vector<TimerChange> timers;
  std::vector<site::SigningJob> jobs;
  std::vector<Mark> marks;
  std::vector<Executed> executed;
  std::vector<Ordered> ordered;
  std::vector<std::string> orders;  // of operators, as lines for the log (order_trace.h)
  // Records could not be read. There is only `write` then, and the server is not called again. If
  // the code is kCorrupt, the world opens a new server on the store, which repairs the damage.
  std::optional<Error> failure;
};

// How one server keeps its records. Servers of a cluster need not agree on it.
struct RecordOptions {
  std::size_t cache_bytes = records::kDefaultCacheBytes;
  std::uint64_t slack_bytes = records::kDefaultSlackBytes;
  Duration scrub_interval = std::chrono::hours(24);
};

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
    RecordOptions records = {};
    ClientTable::Limits table = {};
    bool restored = false;  // an operator declares that the store is a backup
  };

  // The kind of server that the cluster's composition asks for, rebuilt from what its store holds
  // (empty for a new one).
  static Result<std::unique_ptr<Server>> open(Options options, const storage::Store& store);
  virtual ~Server() = default;

  // First call, once.
  virtual Output start() = 0;
  virtual Output step(Input input) = 0;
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

  // Its store is marked for these rules, so an operator may have raised them at other sites.
  virtual void expect_rules(Rules rules) = 0;

  // Aborts when an invariant of this server or a core in it does not hold.
  virtual void check_invariants() const = 0;
};

// The bytes of one frame: the envelope, signed by `signer` where `outgoing.sign`. Thread-safe.
Bytes make_frame(const Outgoing& outgoing, const wire::Domain& domain, ServerId self,
                 const crypto::Signer& signer);

}  // namespace steward::replica
