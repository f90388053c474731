// A server that is no member of the current epoch (docs/protocols/epochs.md). If a pending
// change adds it, it gets ready to join. If a change has removed it, it passes the chain on until
// the new members have it, and then retires. It has no service and takes no part in the order.
#pragma once

#include <cstdint>
#include <set>

#include "server/replica/epoch/epoch_exchange.h"
#include "server/replica/server.h"

namespace steward::replica {

// For all of this, `options` have a chain.
bool is_outsider(const Server::Options& options);
bool is_removed(const Server::Options& options);

// By itself it fetches no state, which suits a trusted node and a removed server.
class Outsider : public Server {
 public:
  explicit Outsider(Options& options);

  step::Output start() override;
  step::Output step(Input input, Duration now) override;
  Status replay_only() override { return bad_input("this server is no member of the cluster"); }
  crypto::Digest state_digest() override { return {}; }
  Sequence executed() const override { return 0; }
  wire::StatusReply status() override;
  bool voting() const override { return false; }
  bool waits_for_repair() const override { return true; }
  void check_invariants() const override {}

 protected:
  const epochs::Epoch& epoch() const { return exchange_.chain().current(); }
  EpochExchange& exchange() { return exchange_; }
  step::Outbox& box() { return box_; }

  virtual void add_readiness(const wire::EpochRequest& asked, wire::EpochReply& reply);
  virtual void on_reply(const Bytes& source, const wire::EpochReply& reply);
  virtual void on_timer(step::TimerClass timer);
  virtual step::Output finish_step();
  // Returns whether it has taken on a request for a part of a state, which is refused otherwise.
  virtual bool gives(const QuestionRoutes::Asker& /*asker*/, const wire::StateRequest& /*part*/) {
    return false;
  }

 private:
  void on_client_message(step::ConnectionId connection, const verify::ClientInbound& message);
  void on_request(step::ConnectionId connection, const verify::EpochAsked& asked);
  void take_page(const wire::ChangePage& page);
  bool has_passed_chain_on() const;

  const bool is_removed_;
  const wire::SignedChange invitation_;
  step::Outbox box_;
  EpochExchange exchange_;
  std::set<Bytes> arrived_;  // in the current epoch
  bool is_epoch_over_ = false;
  std::uint64_t polls_ = 0;
};

}  // namespace steward::replica
