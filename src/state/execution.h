// Executes ordered batches on the replicated service, each update exactly once, and answers its
// client. The application of the site's logical machine; its pages are the state that is equal at
// every correct server of every site. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "crypto/key_directory.h"
#include "service/timed.h"
#include "site/application.h"
#include "state/agreed_clock.h"
#include "state/change_state.h"
#include "state/client_table.h"
#include "state/order_trace.h"
#include "state/page_keys.h"
#include "state/page_set.h"
#include "state/restore.h"
#include "step/output.h"
#include "step/replicated_state.h"
#include "steward/state_machine.h"
#include "wire/client.pb.h"

namespace steward::state {

class Execution : public site::Application, public step::OrderState {
 public:
  // `pages` receives the state's pages, under kTablePages and kServicePages; it outlives this.
  // `keys` say with which rules the cluster began, and who may raise them. Without keys
  // the newest rules apply. `initial` is as for initial_state().
  Execution(std::unique_ptr<StateMachine> service, PageSet& pages,
            std::shared_ptr<const crypto::KeyDirectory> keys = nullptr,
            const ClientTable::Limits& table = {},
            std::optional<crypto::Digest> initial = std::nullopt, ClockQuorums clocks = {});

  void execute(Sequence sequence, const wire::BatchPtr& batch) override;
  crypto::Digest checkpoint() override;
  void install(Sequence sequence) override;
  bool settled(const site::UpdateKey& key) const override;
  bool due(const site::UpdateKey& key) const override {
    return !has_ended() && table_.judge(key) == ClientTable::Verdict::kExecute;
  }
  std::optional<crypto::Digest> initial_state() const override { return initial_digest_; }
  bool is_changing() const override { return change_.page().has_pending(); }
  bool has_reply(const site::UpdateKey& key, BytesView origin) const override {
    return reply(key, origin).has_value();
  }

  // Nobody waits for the replies while a server replays its log.
  void make_replies(bool wanted) { makes_replies_ = wanted; }

  // Digest of the state now, for whoever asks.
  crypto::Digest digest();

  // The state now, as far as it is equal at all sites.
  Pages shared_pages();
  // The same is kept at these positions, until it is taken.
  void want_states(std::set<Sequence> sequences) { wanted_ = std::move(sequences); }
  std::map<Sequence, Pages> take_wanted_states() { return std::exchange(wanted_states_, {}); }
  bool is_restoring() const { return restore_.is_under_way(); }

  // A state as servers of other sites have it at this sequence, fetched whole, for install.
  void hold(Sequence sequence, Pages pages) { held_.emplace(sequence, std::move(pages)); }
  const std::optional<std::pair<Sequence, Pages>>& held() const { return held_; }
  void forget_held() { held_.reset(); }
  void hold_initial(std::optional<Pages> pages) { initial_ = std::move(pages); }
  const std::optional<Pages>& initial() const { return initial_; }
  bool holds(Sequence sequence) const {
    return sequence == 0 ? initial_ && !has_state() : held_ && held_->first == sequence;
  }
  // The newest state at a checkpoint since the last call, to be given to others.
  std::optional<std::pair<Sequence, Pages>> take_checkpoint() {
    return std::exchange(checkpoint_, std::nullopt);
  }

  // The checkpoints since the last call that the other sites can be asked about.
  std::vector<std::pair<Sequence, crypto::Digest>> take_digests() {
    return std::exchange(digests_, {});
  }

  // --- Epochs (docs/protocols/epochs.md)

  // False in a new epoch until a state is installed.
  bool has_state() const { return !initial_digest_ || base_ > 0; }
  const wire::ChangePage& change() const { return change_.page(); }
  // The batches after the end of an epoch are counted, but nothing in them is executed.
  bool has_ended() const { return change().ended_at() > 0; }
  bool serves_readers() const;  // whether the service can have read-only clients
  Pages final_pages();          // as they were at that end
  // The states that operators have marked for joining members since the last call, by position.
  std::map<Sequence, Pages> take_marked_states() { return std::exchange(marked_states_, {}); }

  // The ordering counts from the start of its epoch, and clients from the start of the cluster.
  Sequence executed() const override { return executed_; }
  Sequence position() const { return base_ + (has_ended() ? change().ended_at() : executed_); }
  std::uint64_t updates() const override { return updates_; }
  Rules rules() const override { return rules_; }
  const ClientTable& table() const { return table_; }
  const AgreedClock& clock() const { return clock_; }
  // Null unless the service has deadlines now.
  const Timed* deadlines() const {
    return timed_ != nullptr && timed_->has_deadlines() ? timed_ : nullptr;
  }
  std::uint64_t records() const { return service_->size(); }
  std::uint64_t unmoved_bytes() const;  // of the service, on their way from pages to records
  void add_status(wire::StatusReply& reply);

  // `client`: the public key of who asks.
  Bytes query(BytesView client, BytesView payload, bool packed = false) const;

  // The answer to an update that was executed or whose session is gone or another origin's;
  // else nullopt.
  std::optional<wire::Reply> reply(const site::UpdateKey& key, BytesView origin) const;

  // Moves what changed into the page set.
  void flush();
  // Takes the whole state from the page set. `before`: what that held at the last flush, since
  // which nothing was executed; where it can, the service takes only what differs.
  bool load(const Pages* before = nullptr);

  // What was executed and answered since the last call.
  std::vector<step::Executed> take_executed() { return std::exchange(done_, {}); }
  std::vector<wire::Reply> take_replies() { return std::exchange(replies_, {}); }
  std::vector<std::string> take_orders() { return orders_.take_lines(); }
  // As OrderTrace::logged and OrderTrace::continue_from.
  std::uint64_t logged_orders() const { return orders_.logged(); }
  void continue_orders_from(std::uint64_t logged) { orders_.continue_from(logged); }

 private:
  // A compromised server must not be able to prevent a restore with a clock report.
  std::uint64_t updates_of_clients() const { return updates_ - clock_.reports(); }
  void execute_update(Sequence sequence, BytesView signed_update);
  Bytes reconfigure(const wire::Update& update);
  Bytes raise(const wire::Update& update);
  Bytes execution_page(Sequence sequence) const;
  Bytes apply(const wire::Update& update, BytesView signed_part);
  Bytes serve(const Author& author, BytesView payload);
  Bytes serve_reader(const Author& author, BytesView payload);
  void set_rules(Rules rules);
  std::vector<Records*> all_records();
  void flush_records();
  bool load_records();

  std::shared_ptr<const crypto::KeyDirectory> keys_;
  std::unique_ptr<StateMachine> service_;
  Timed* const timed_;  // the service, if it can have deadlines
  PageSet& pages_;
  ClientTable table_;
  OrderTrace orders_;
  Restore restore_;
  ChangeState change_;
  AgreedClock clock_;
  const std::optional<crypto::Digest> initial_digest_;
  std::optional<Pages> initial_;
  std::map<Sequence, Pages> marked_states_;
  bool is_marked_ = false;  // the batch that is being executed
  Sequence base_ = 0;       // the position at which the epoch began
  Sequence executed_ = 0;
  std::uint64_t updates_ = 0;
  Rules rules_ = Rules::oldest();
  std::optional<std::pair<Sequence, crypto::Digest>> digest_;  // the last that was computed
  std::optional<std::pair<Sequence, Pages>> checkpoint_;
  std::vector<std::pair<Sequence, crypto::Digest>> digests_;
  std::optional<std::pair<Sequence, Pages>> held_;
  std::set<Sequence> wanted_;
  std::map<Sequence, Pages> wanted_states_;
  std::vector<step::Executed> done_;
  bool makes_replies_ = true;
  std::vector<wire::Reply> replies_;
};

}  // namespace steward::state
