// All that the ordering of a server can ask of its replicated state. server/state/ implements these
// interfaces, and neither module includes the other. No call leads back into the ordering: the
// server passes the outcome of a state transfer on as an input of its own.
//
// "Own" snapshots hold the server's whole state. "Wide" ones hold only the part that is equal at
// all sites, and exist only in the composable architecture. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/site/application.h"
#include "steward/state_machine.h"
#include "wire/agreement.pb.h"
#include "wire/body_size.h"

namespace steward::step {

// The bytes of the updates that this run of a server has executed. Items of a batch that were
// executed before do not count, so a leader cannot add to them by padding. They are not replicated.
struct NewBytes {
  static constexpr std::size_t kLargeUpdate = wire::kLeastBodyBytes;

  void add(std::size_t update_bytes) {
    all += update_bytes;
    if (update_bytes >= kLargeUpdate) large += update_bytes;
  }

  std::uint64_t all = 0;
  std::uint64_t large = 0;
};

// What has been executed. Most parts of an ordering need only this.
class OrderState {
 public:
  virtual ~OrderState() = default;

  virtual Sequence executed() const = 0;  // the last global sequence number
  virtual std::uint64_t updates() const = 0;
  virtual NewBytes new_bytes() const = 0;
  virtual Rules rules() const = 0;

  // Whether the update has been executed, or never can be.
  virtual bool settled(const site::UpdateKey& key) const = 0;
  // Whether it is the next update of its session.
  virtual bool due(const site::UpdateKey& key) const = 0;
  // Whether the server can answer it without ordering it.
  virtual bool has_reply(const site::UpdateKey& key, BytesView origin) const = 0;
};

class Replies {
 public:
  virtual ~Replies() = default;

  // Answers the updates that were executed since the last call, and returns them. It also releases
  // the reads that waited for them.
  virtual std::vector<site::UpdateKey> send_replies() = 0;
};

// The pages that an ordering keeps in each snapshot, beside those of the state.
using OrderingPages = std::map<PageKey, Bytes>;

class Checkpoints {
 public:
  struct Stored {
    Sequence sequence = 0;  // a local one in the composable architecture
    Sequence executed = 0;  // the global sequence number in it
  };

  virtual ~Checkpoints() = default;

  // The snapshot with which a restart would begin.
  virtual Stored stored() const = 0;
  // The newest checkpoint that can be given to other servers.
  virtual std::optional<std::pair<Sequence, crypto::Digest>> newest() const = 0;
  virtual bool can_give(Sequence checkpoint) const = 0;

  // Stores the state in this step's synced write, with the ordering's pages that have `changed`.
  virtual crypto::Digest take(Sequence sequence, const PageChanges& changed, bool replaying) = 0;
  // The same between two checkpoints, when a wide snapshot has just been installed.
  virtual void store_installed(Sequence sequence, const PageChanges& changed) = 0;

  // Keeps the wide checkpoint that the last local batch has reached, if any, for other sites.
  virtual void keep_wide() = 0;
  // Follows each stored snapshot, and stores the last wide checkpoint too if it may be needed.
  virtual void store_wide(bool another_site_lags) = 0;

  // Whether the newest checkpoint holds so much deleted data that another one should be taken.
  virtual bool wants_checkpoint(bool wide) const = 0;
  // Whether to ask for a wide checkpoint at this sequence number now. It limits the repeats.
  virtual bool should_request(Sequence sequence) = 0;
};

// How a state transfer has ended.
struct Fetched {
  bool wide = false;
  Sequence gone = 0;  // if not 0, no source has a snapshot up to this one
  // The snapshot is complete. An own one has to be installed or discarded at once.
  std::optional<wire::StableCheckpoint> certificate = {};
  std::optional<wire::StableCheckpoint> next = {};  // a newer one that was seen meanwhile
  bool is_tick = false;                             // The fetch's timer has fired.
};

class Transfers {
 public:
  virtual ~Transfers() = default;

  virtual void fetch(const wire::StableCheckpoint& certificate, ServerIndex first_source) = 0;
  virtual bool is_fetching() const = 0;
  // Replaces the state by the fetched snapshot. `changed` is as for Checkpoints::take.
  virtual OrderingPages install(const PageChanges& changed) = 0;
  virtual void discard() = 0;

  // A wide snapshot is held until site::Application::install takes it, or until it is dropped.
  virtual void fetch_wide(const wire::StableCheckpoint& certificate, ServerId first_source) = 0;
  virtual void stop_wide() = 0;
  virtual bool holds_wide(Sequence sequence) const = 0;
  // After this step's write, the server also holds that snapshot after a restart.
  virtual void store_held() = 0;
  virtual void drop_wide() = 0;

  // Whether enough servers of that site ask for this server's state that one of them is correct.
  virtual bool is_fetched_by(SiteId /*site*/) const { return false; }
  // Whether the state of other sites may belong to a fork, and so must not replace this one.
  virtual bool is_disputed() const = 0;
};

// What only an executor asks of its state.
class SessionExport {
 public:
  virtual ~SessionExport() = default;

  // The pages that a trusted node has at this wide checkpoint, which hold the sessions without
  // their results. They are empty if the server no longer has that checkpoint. The checkpoint 0 is
  // the initial state of the epoch.
  virtual OrderingPages sessions_at(Sequence checkpoint) const = 0;
};

// All of them outlive the ordering.
struct ReplicatedState {
  site::Application& application;
  const OrderState& order;
  Replies& replies;
  Checkpoints& checkpoints;
  Transfers& transfers;
};

}  // namespace steward::step
