// What a logical machine hands ordered batches of updates to: the execution of the replicated
// service (server/state/execution.h). Called from within the machine's own deterministic step.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "common/bytes.h"
#include "common/features.h"
#include "common/ids.h"
#include "crypto/sha256.h"
#include "wire/batch.h"

namespace steward::site {

struct UpdateKey {
  Bytes client;
  std::uint64_t session = 0;
  std::uint64_t timestamp = 0;
  auto operator<=>(const UpdateKey&) const = default;
};

// Holds a site's backlog durably (backlog.h). The content is replicated within the site, is part of
// its snapshots, and outlasts Application::install.
class BacklogStore {
 public:
  static constexpr std::size_t kMaxValueBytes = (4 << 20) - 64;

  virtual ~BacklogStore() = default;

  virtual std::optional<Bytes> get(BytesView name) const = 0;
  virtual void put(BytesView name, BytesView value) = 0;
  virtual void clear() = 0;
  virtual std::uint64_t bytes() const = 0;
};

class Application {
 public:
  virtual ~Application() = default;

  // Executes the batch at the next global sequence.
  virtual void execute(Sequence sequence, const wire::BatchPtr& batch) = 0;

  // Has this update been executed, or can it never be any more?
  virtual bool settled(const UpdateKey& key) const = 0;

  // By which the state follows here, and the machine takes its steps (common/features.h).
  virtual Rules rules() const = 0;

  // Digest of the state after the last executed sequence; equal at every site. A trusted node is
  // not asked, because it gets the digest from its executors.
  virtual crypto::Digest checkpoint() = 0;

  // The state becomes that of the other sites at their checkpoint `sequence`, beyond what was
  // executed. Called only where the server holds that state (LogicalMachine::installs).
  virtual void install(Sequence sequence) = 0;

  // After a change of the configuration, the application is empty until it installs a state. This
  // is the digest of the epoch's initial state, which counts as the checkpoint 0.
  virtual std::optional<crypto::Digest> initial_state() const { return std::nullopt; }
  // Whether operators have proposed a change of the configuration.
  virtual bool is_changing() const { return false; }
  // It is null if the application has no room for a backlog.
  virtual BacklogStore* backlog() { return nullptr; }
};

// The key of a SignedUpdate's bytes; nullopt for bytes that are not one.
std::optional<UpdateKey> update_key(BytesView signed_update);

// Canonical bytes of a key, and back.
Bytes encode_update_key(const UpdateKey& key);
std::optional<UpdateKey> decode_update_key(BytesView encoded);

}  // namespace steward::site
