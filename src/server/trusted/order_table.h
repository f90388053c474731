// What a trusted node knows of the replicated state: the sessions without their results, the
// cluster version and the pending change. They follow from the order alone, so it needs no service.
// Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "crypto/key_directory.h"
#include "server/ordering/executor/page_image.h"
#include "server/state/execution_progress.h"
#include "server/state/sessions.h"
#include "server/step/outbox.h"
#include "server/step/replicated_state.h"
#include "server/trusted/backlog_pages.h"

namespace steward::trusted {

class OrderTable final : public site::Application, public step::OrderState, public step::Replies {
 public:
  // `keys` and `box` outlive it. `initial` is as for initial_state().
  OrderTable(const crypto::KeyDirectory& keys, const state::ClientTable::Limits& limits,
             step::Outbox& box, std::optional<crypto::Digest> initial = std::nullopt);

  void execute(Sequence sequence, const wire::BatchPtr& batch) override;
  crypto::Digest checkpoint() override { return pages().digest(); }
  void install(Sequence sequence) override;
  bool settled(const site::UpdateKey& key) const override { return sessions_.settled(key); }
  bool due(const site::UpdateKey& key) const override { return sessions_.due(key); }
  bool has_reply(const site::UpdateKey& key, BytesView origin) const override;
  std::optional<crypto::Digest> initial_state() const override { return progress_.initial_state(); }
  bool is_changing() const override { return change().has_pending(); }
  void add_change_status(wire::StatusReply& reply) const { progress_.add_change_status(reply); }
  BacklogPages* backlog() override { return &backlog_; }
  Rules rules() const override { return progress_.rules(); }
  Sequence executed() const override { return progress_.executed(); }
  // A client-side batch counts as one update, except in a state of other sites.
  std::uint64_t updates() const override { return progress_.updates(); }
  step::NewBytes new_bytes() const override { return new_bytes_; }
  // The executors send the replies. The host learns that these updates are no longer open.
  std::vector<site::UpdateKey> send_replies() override;

  // Says that the session has expired or is another's, which makes the client ask the executors.
  std::optional<wire::Reply> refusal(const site::UpdateKey& key, BytesView origin) const {
    return sessions_.refusal(key, origin);
  }
  const state::ClientTable& table() const { return sessions_.table(); }

  // These three are as in state::ExecutionProgress.
  const wire::ChangePage& change() const { return progress_.change(); }
  bool has_ended() const { return progress_.has_ended(); }
  Sequence position() const { return progress_.position(); }

  // Its pages have the keys from state::kExecutionPage on. These two leave the backlog out, because
  // that belongs to the site.
  const delivery::PageImage& pages();
  bool load(const delivery::PageImage& pages);

  // The sessions of a checkpoint of other sites, for `install`.
  void hold(Sequence sequence, delivery::PageImage pages) {
    held_.emplace(sequence, std::move(pages));
  }
  bool holds(Sequence sequence) const { return held_ && held_->first == sequence; }
  void forget_held() { held_.reset(); }

 private:
  void execute_update(BytesView item);
  void follow(const wire::Update& update);  // if it is a step of a change, or a raise
  void set_rules(Rules rules);

  const crypto::KeyDirectory& keys_;
  step::Outbox& box_;
  state::ExecutionProgress progress_;
  state::Sessions sessions_;
  delivery::PageImage pages_;
  BacklogPages backlog_;
  std::optional<std::pair<Sequence, delivery::PageImage>> held_;
  std::vector<site::UpdateKey> finished_;
  step::NewBytes new_bytes_;
};

}  // namespace steward::trusted
