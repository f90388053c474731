// What one step of a server asks of its host environment, which does it in this order:
//   1. It marks the store if `marks_store` is set, and replaces the file with the key share by
//      `new_share` if there is one. Both are durable before it goes on.
//   2. It hands `write` to the disk, and syncs it if `sync` is set.
//   3. It sends a message at once unless that is a promise. A promise leaves only when this and
//      every earlier write, up to the last with `sync`, are durable. Messages with `to_self` come
//      back through Verifier::from_self, under the same rule.
//   4. It does the rest in any order.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/time.h"
#include "crypto/signature.h"
#include "protocol/signing/jobs.h"
#include "protocol/site/application.h"
#include "steward/cluster_config.h"
#include "storage/store.h"
#include "wire/batch.h"
#include "wire/client.pb.h"
#include "wire/envelope.pb.h"
#include "wire/signing.h"

namespace steward::step {

// One open connection of a client, named by the world; never used twice.
using ConnectionId = std::uint64_t;
using TimerId = std::uint64_t;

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

// To one connection, or (connection 0) to those of this key's process that the reply names.
struct ToClient {
  ConnectionId connection = 0;
  Bytes client;
  wire::ClientMessage message;
};

// A question to a member of any epoch, over a connection like a client's. It may be lost.
struct Question {
  Bytes member;  // its identity key
  ServerConfig address;
  wire::EpochRequest request;
};

// What the host environment does when the step's write is durable. After any but kGoOn, the server
// is not called again.
enum class Then { kGoOn, kReopen, kRetire };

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
  bool marks_store = false;  // The store requires the newest cluster version from now on.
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
  // A trusted node has finished with these updates, although it sends no reply to them.
  std::vector<site::UpdateKey> settled;
  std::vector<std::string> orders;  // of operators, as lines for the log (order_trace.h)
  std::vector<Question> questions;
  // From now on these keys may connect to ask such questions.
  std::optional<std::set<Bytes>> guests;
  std::vector<TimerId> when_durable;  // These timers fire when a promise would leave.
  Then then = Then::kGoOn;
  bool has_handed_over = false;  // A server that was told to leave may now be stopped.
  // Records could not be read. There is only `write` then, and the server is not called again. If
  // the code is kCorrupt, the world opens a new server on the store, which repairs the damage.
  std::optional<Error> failure;
};

// The bytes of one frame: the envelope, signed by `signer` where `outgoing.sign`. Thread-safe.
Bytes make_frame(const Outgoing& outgoing, const wire::Domain& domain, ServerId self,
                 const crypto::Signer& signer);

}  // namespace steward::step
