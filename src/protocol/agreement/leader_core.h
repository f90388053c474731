// LeaderCore is the core of both PBFT and Paxos. It owns the parts below, hands each event to the
// part that it concerns, and fixes the order of their saved bytes. A part is given only parts that
// are declared before it. Options::quorums selects the protocol.
//
// A peer votes only while its view is installed. A peer that may not vote still learns the batches
// and checkpoints that are shown with their certificates, and the views that are installed. It
// proposes, accepts, certifies and suspects nothing, and repeats none of its earlier promises.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "protocol/agreement/batch_fetcher.h"
#include "protocol/agreement/checkpointing.h"
#include "protocol/agreement/core.h"
#include "protocol/agreement/current_view.h"
#include "protocol/agreement/normal_case.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/peer_incarnations.h"
#include "protocol/agreement/retransmission.h"
#include "protocol/agreement/status_exchange.h"
#include "protocol/agreement/status_sender.h"
#include "protocol/agreement/suspicion.h"
#include "protocol/agreement/view_change_store.h"
#include "protocol/agreement/view_changer.h"

namespace steward::agreement {

class LeaderCore final : public Core {
 public:
  explicit LeaderCore(const Options& options);
  // The parts refer to each other, so a core cannot be copied or moved.
  LeaderCore(const LeaderCore&) = delete;
  LeaderCore& operator=(const LeaderCore&) = delete;

  // The host calls this once, before start. It fails with kCorrupt.
  Status load(std::span<const Record> records);

  void start(Actions& actions) override;
  void step(Event event, Actions& actions) override;
  void set_rules(Rules rules) override;
  bool can_propose() const override { return normal_case_->can_propose(); }
  bool is_spare(const wire::AgreementMessage& body) const override {
    return normal_case_->is_redundant(body);
  }
  Progress progress() const override;
  std::size_t bytes_since_checkpoint() const override;
  std::size_t bytes_in_flight() const override;
  Sequence highest_prepared() const override;
  Sequence highest_proposed() const override;
  wire::BatchPtr committed_batch(Sequence n) const override { return log_.committed_batch(n); }
  wire::StableCheckpoint newest_checkpoint() const override { return log_.newest_checkpoint(); }
  const metrics::Counters& rejections() const override { return rejections_; }
  void check_invariants() const override;
  Bytes save() const override;
  bool restore(BytesView saved) override;

 private:
  std::unique_ptr<NormalCase> make_normal_case();
  void receive(const Message& message, Actions& actions);
  void receive_about_views(const Message& message, Actions& actions);
  void on_timer(TimerId timer, Actions& actions);
  void on_link_skipped(PeerId peer, Actions& actions);
  void start_voting(Actions& actions);
  void lose_state(std::uint64_t since);
  void finish_step(Actions& actions);
  // This returns true if this peer waits for something that a Status may bring.
  bool has_unfinished_work() const;

  const Options options_;
  Rules rules_ = Rules::oldest();
  metrics::Counters rejections_;
  OrderedLog log_{options_};
  StatusExchange exchange_{options_};
  PeerIncarnations incarnations_{options_};
  CurrentView view_{options_, log_, incarnations_};
  ViewChangeStore store_{options_, log_, incarnations_, view_, rejections_};
  Suspicion suspicion_{options_, log_, exchange_, incarnations_, view_, store_};
  StatusSender status_{options_, log_, view_, store_, suspicion_, rejections_};
  Checkpointing checkpoints_{options_, log_, exchange_, incarnations_, view_, status_, rejections_};
  BatchFetcher batches_{options_, log_, rejections_};
  std::unique_ptr<NormalCase> normal_case_ = make_normal_case();
  ViewChanger view_changer_;
  Retransmission retransmission_;
};

}  // namespace steward::agreement
