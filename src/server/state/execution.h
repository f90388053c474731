// Execution executes ordered batches on the replicated state, each update exactly once, and makes
// the replies. It is the application of the site's logical machine. It owns the parts of that
// state, and passes each update to the one that it is for. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "crypto/key_directory.h"
#include "protocol/site/application.h"
#include "server/state/service_runner.h"
#include "server/state/sessions.h"
#include "server/state/state_pages.h"
#include "server/state/update_kind.h"
#include "server/step/output.h"
#include "server/step/replicated_state.h"

namespace steward::state {

class Execution : public site::Application, public step::OrderState {
 public:
  // `pages` receives the state's pages, and outlives this object. `keys` say with which cluster
  // version the cluster began, and who may raise it. Without keys, the newest version applies.
  // `initial` is as for initial_state().
  Execution(std::unique_ptr<StateMachine> service, PageSet& pages,
            std::shared_ptr<const crypto::KeyDirectory> keys = nullptr,
            const ClientTable::Limits& table = {},
            std::optional<crypto::Digest> initial = std::nullopt, ClockQuorums clocks = {});

  void execute(Sequence sequence, const wire::BatchPtr& batch) override;
  crypto::Digest checkpoint() override { return pages_.checkpoint(); }
  void install(Sequence sequence) override { pages_.install(sequence); }
  bool settled(const site::UpdateKey& key) const override { return sessions_.settled(key); }
  bool due(const site::UpdateKey& key) const override { return sessions_.due(key); }
  bool has_reply(const site::UpdateKey& key, BytesView origin) const override {
    return sessions_.reply(key, origin).has_value();
  }
  std::optional<crypto::Digest> initial_state() const override { return progress_.initial_state(); }
  bool is_changing() const override { return change().has_pending(); }
  site::BacklogStore* backlog() override { return pages_.backlog(); }
  Sequence executed() const override { return progress_.executed(); }
  std::uint64_t updates() const override { return progress_.updates(); }
  // Trusted nodes would order a read that gets no answer, which would end the restore.
  bool holds_back_reads() const { return is_restoring() && (!keys_ || !keys_->has_executors()); }
  step::NewBytes new_bytes() const override { return new_bytes_; }
  Rules rules() const override { return progress_.rules(); }

  // These four are as in ExecutionProgress.
  Sequence position() const { return progress_.position(); }
  bool has_state() const { return progress_.has_state(); }
  bool has_ended() const { return progress_.has_ended(); }
  const wire::ChangePage& change() const { return progress_.change(); }

  crypto::Digest digest() { return pages_.digest(); }
  bool is_server(BytesView key) const { return keys_ != nullptr && !keys_->is_client(key); }
  bool is_restoring() const { return restore_.is_under_way(); }
  // Whether a restore makes this encoded SignedUpdate wait, which is not one of its steps.
  bool holds_back(BytesView item) const;
  void add_status(wire::StatusReply& reply) const;

  const crypto::KeyDirectory* keys() const { return keys_.get(); }  // It may be null.
  const Sessions& sessions() const { return sessions_; }
  const AgreedClock& clock() const { return clock_; }
  const ServiceRunner& service() const { return runner_; }
  Prefetcher& prefetcher() { return runner_.prefetcher(); }
  OrderTrace& admin_log() { return admin_log_; }
  StatePages& pages() { return pages_; }
  const StatePages& pages() const { return pages_; }

  // Nobody waits for the replies while a server replays its log.
  void make_replies(bool wanted) { makes_replies_ = wanted; }
  // These return what was executed and answered since the last call.
  std::vector<step::Executed> take_executed() { return std::exchange(done_, {}); }
  // The result of a reply with an empty `claim_signature` has a claim, which its sender must sign.
  std::vector<wire::Reply> take_replies() { return std::exchange(replies_, {}); }

 private:
  void execute_update(BytesView item);
  Bytes apply(const Sessions::Decision& decision);
  Bytes apply_in_window(const Sessions::Decision& decision);
  Bytes serve(const Sessions::Decision& decision);
  bool asks_for_claim(const wire::Update& update) const;
  void pass_over();
  UpdateKind kind_of(const wire::Update& update) const;
  Bytes restore(const Sessions::Decision& decision);
  Bytes take_action_step(const Sessions::Decision& decision);
  Bytes execute_action(const OpenActions::Decided& decided, const Bytes& sender);
  void log_command(const Sessions::Decision& decision, BytesView words);
  void log(wire::LogEntry entry);
  Bytes reconfigure(const wire::Update& update);
  Bytes raise(const wire::Update& update);

  const std::shared_ptr<const crypto::KeyDirectory> keys_;
  const std::unique_ptr<StateMachine> service_;
  ExecutionProgress progress_;
  Sessions sessions_;
  AgreedClock clock_;
  OrderTrace admin_log_;
  Restore restore_;
  OpenActions actions_;
  ActionLog action_log_;
  std::map<Bytes, std::size_t> answered_bytes_;  // to each key's steps of actions, in this batch
  ServiceRunner runner_;
  StatePages pages_;
  bool is_marked_ = false;  // The current batch has a step of a change.
  bool makes_replies_ = true;
  std::vector<step::Executed> done_;
  std::vector<wire::Reply> replies_;
  step::NewBytes new_bytes_;
};

}  // namespace steward::state
