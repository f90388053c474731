// Brings clients' updates into one order together with the other servers, and has the replicated
// state execute them (server/step/replicated_state.h). composed/ and steward/ implement it for the
// two architectures.
//
// An ordering writes all its effects to the server's Outbox. A step of the server is one input,
// then `finish_step`, then `seal_output`. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>

#include "common/result.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/recovery/confirmation.h"
#include "server/step/replicated_state.h"
#include "server/step/store_layout.h"
#include "server/step/timer.h"
#include "server/verify/inbound.h"

namespace steward::ordering {

class Ordering {
 public:
  struct Options {
    crypto::SiteKeySharePtr share;  // may be null if the ordering is only replayed
    Confirmation confirmation = Confirmation::kNeeded;
    // It is empty, is in no snapshot, and outlives the ordering. Only the Steward protocol uses it.
    site::BacklogStore* backlog = nullptr;
    // It signs this server's steps in key renewals under the Steward protocol, and may be null.
    std::shared_ptr<const crypto::Signer> signer = nullptr;
  };
  // The last stable checkpoints.
  struct Stable {
    Sequence own = 0;
    Sequence wide = 0;
  };

  // What the server knows about the loss of state (docs/protocols/state-loss.md).
  enum class Memory {
    kUnconfirmed,
    kConfirmed,           // The run is confirmed by its site, and its site by the others.
    kServerHasLostState,  // It recovers.
    kPeersHaveLostState,  // Its site cannot have a quorum without servers that vote on old copies.
    kSiteHasLostState,    // Other sites have contradicted its logical machine.
  };

  // Rebuilds the ordering of the cluster's architecture from the store. All references but
  // `stored` outlive it.
  static Result<std::unique_ptr<Ordering>> open(const EpochConfig& epoch, Options options,
                                                const step::layout::Stored& stored,
                                                step::ReplicatedState state, step::Outbox& box);
  virtual ~Ordering() = default;

  // --- Starting takes these three calls, in this order.

  // Takes its pages of the stored snapshot. Returns false if they do not fit that snapshot.
  virtual bool load(const step::OrderingPages& pages) = 0;
  // Executes the batches that the log holds above the snapshot.
  virtual void replay() = 0;
  // `installed` certifies the snapshot if that has just been fetched.
  virtual void start(const std::optional<wire::StableCheckpoint>& installed) = 0;

  // While damaged records delay the start, a newer snapshot can take their place.
  virtual void ask_for_certificate() = 0;
  virtual std::optional<wire::StableCheckpoint> certificate_in(
      const verify::Inbound& message) const = 0;

  // --- Inputs

  // Takes an update of a client of this server. Returns whether this server now holds it.
  virtual bool submit(const verify::CheckedUpdate& update) = 0;
  // A client has asked about this update, which this server lacks. Its first holder may be faulty.
  virtual void expect_copy(const site::UpdateKey& /*key*/) {}
  virtual void receive(ServerId from, const verify::Inbound& message) = 0;
  virtual void on_timer(step::TimerName timer) = 0;
  virtual void on_signing_result(const site::SigningResult& result) = 0;
  virtual void on_fetched(const step::Fetched& fetched) = 0;
  // Takes an operator's command to renew the key shares, and returns their present epoch.
  virtual std::uint64_t renew_keys(const Bytes& command) = 0;
  virtual void declare_gone(const wire::GoneRequest& statement) = 0;
  // While it leads, this server holds back the updates of `clients`. While it follows, it
  // allows for a leader that holds back those of `liable`.
  virtual void throttle(std::set<Bytes> clients, std::set<Bytes> liable) = 0;
  // The server is about to stop. If this returns true, a later step says when it has handed over.
  virtual bool hand_over() { return false; }
  // The server stops after this step, which is synced. Its next run must be able to vote at once.
  virtual void prepare_stop() {}
  virtual void move_lead(const wire::LeadRequest& /*request*/) {}
  virtual void on_peer_loss(ServerId /*peer*/, bool /*is_lost*/) {}

  // --- The end of a step

  // Does what follows from the input, such as proposing the next batch.
  virtual void finish_step() = 0;
  // Withholds the messages that may not leave yet. Nothing may be written or sent after it.
  virtual void seal_output() = 0;

  // --- Questions

  // Whether this server keeps the update until it is executed. An executor wants none.
  virtual bool holds(const site::UpdateKey& /*key*/) const { return true; }
  // Whether it would now keep further updates of this client with so many bytes in all.
  virtual bool has_room(const Bytes& /*client*/, std::size_t /*bytes*/) const { return true; }
  virtual bool voting() const = 0;
  // False while the site may have lost writes that it has acknowledged.
  virtual bool may_read() const = 0;
  // A linearizable read that arrives now has to wait until `executed_batches` has reached this. It
  // is nullopt if this server cannot take part in quorum reads.
  virtual std::optional<Sequence> read_horizon() const { return std::nullopt; }
  virtual Sequence executed_batches() const { return 0; }
  // An executor promises nothing, and so needs no confirmation.
  virtual Memory memory() const { return Memory::kConfirmed; }
  virtual Stable stable() const = 0;
  // A server of this site may have to fetch any checkpoint from this sequence number on. If there
  // is none, the newest checkpoint is enough.
  virtual std::optional<Sequence> oldest_needed_checkpoint() const { return std::nullopt; }
  // The same for the wide checkpoints, which other sites fetch.
  virtual std::optional<Sequence> oldest_needed_wide_checkpoint() const { return std::nullopt; }
  // Whether this vote of the site's own protocol is redundant, and so need not be verified.
  virtual bool is_spare(const wire::AgreementMessage& vote) const = 0;
  virtual void add_status(wire::StatusReply& reply) const = 0;
  virtual void add_core_counters(wire::StatusReply& reply) const = 0;
  virtual void check_invariants() const = 0;

  // Before each `finish_step`, this names the checkpoint whose own snapshot is being fetched, or 0.
  virtual void on_fetch_target(Sequence /*target*/) {}
};

}  // namespace steward::ordering
