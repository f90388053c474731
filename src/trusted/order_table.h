// What a trusted node knows of the replicated state: the sessions without their results, the
// cluster version and the pending change. They follow from the order alone, so it needs no service.
// Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "crypto/key_directory.h"
#include "delivery/page_image.h"
#include "state/change_state.h"
#include "state/client_table.h"
#include "step/outbox.h"
#include "step/replicated_state.h"

namespace steward::trusted {

class OrderTable final : public site::Application, public step::OrderState, public step::Replies {
 public:
  // `keys` and `box` outlive it. `initial` is as for initial_state().
  OrderTable(const crypto::KeyDirectory& keys, const state::ClientTable::Limits& limits,
             step::Outbox& box, std::optional<crypto::Digest> initial = std::nullopt);

  void execute(Sequence sequence, const wire::BatchPtr& batch) override;
  crypto::Digest checkpoint() override { return pages().digest(); }
  void install(Sequence sequence) override;
  bool settled(const site::UpdateKey& key) const override;
  bool due(const site::UpdateKey& key) const override;
  bool has_reply(const site::UpdateKey& key, BytesView origin) const override;
  std::optional<crypto::Digest> initial_state() const override { return initial_; }
  bool is_changing() const override { return change().has_pending(); }
  Rules rules() const override { return rules_; }
  Sequence executed() const override { return executed_; }
  std::uint64_t updates() const override { return updates_; }
  // The executors send the replies. The host learns that these updates are no longer open.
  std::vector<site::UpdateKey> send_replies() override;

  // Says that the session has expired or is another's, which makes the client ask the executors.
  std::optional<wire::Reply> refusal(const site::UpdateKey& key, BytesView origin) const;
  const state::ClientTable& table() const { return table_; }

  // These three are as in state::Execution.
  const wire::ChangePage& change() const { return change_.page(); }
  bool has_ended() const { return change().ended_at() > 0; }
  Sequence position() const { return base_ + (has_ended() ? change().ended_at() : executed_); }

  // Its pages have the keys from state::kExecutionPage on.
  const delivery::PageImage& pages();
  bool load(const delivery::PageImage& pages);

  // The sessions of a checkpoint of other sites, for `install`.
  void hold(Sequence sequence, delivery::PageImage pages) {
    held_.emplace(sequence, std::move(pages));
  }
  bool holds(Sequence sequence) const { return held_ && held_->first == sequence; }
  void forget_held() { held_.reset(); }

 private:
  void execute_update(BytesView signed_update);
  void follow_operator(const wire::Update& update);
  void set_rules(Rules rules);

  const crypto::KeyDirectory& keys_;
  step::Outbox& box_;
  state::ClientTable table_;
  state::ChangeState change_;
  const std::optional<crypto::Digest> initial_;
  Rules rules_ = Rules::oldest();
  Sequence base_ = 0;
  Sequence executed_ = 0;
  std::uint64_t updates_ = 0;  // A pack counts as one, except in a state of other sites.
  delivery::PageImage pages_;
  std::optional<std::pair<Sequence, delivery::PageImage>> held_;
  std::vector<site::UpdateKey> finished_;
};

}  // namespace steward::trusted
