// Fetches a state that the members of an epoch offer (state_offers.h), first of all from those of
// the own site. Only what differs from an older state is transferred, and the servers of a site
// share what they have to fetch from other sites. Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "server/replica/epoch/epoch_exchange.h"
#include "server/state/transfer/state_fetch.h"
#include "server/step/timer.h"

namespace steward::replica {

class StatePull {
 public:
  struct Outcome {
    bool is_gone = false;  // Nobody gives the state, and the fetch has ended.
    Sequence position = 0;
    std::optional<state::Pages> pages = {};  // The caller has to store them in this step.
  };

  // `exchange` and `box` outlive it. The current epoch may not have this server's site yet.
  StatePull(EpochExchange& exchange, std::uint64_t nonce, std::shared_ptr<records::Forest> forest,
            step::Outbox& box);

  // It does nothing while it fetches this state or a later one.
  void fetch(const wire::SharedState& state);
  void stop() { fetch_->stop(); }
  bool is_active() const { return fetch_->active(); }
  state::PartialSnapshot* shared(Sequence position) { return fetch_->shared(position); }
  void add_status(wire::StatusReply& reply) const;

  [[nodiscard]] Outcome on_answer(const Bytes& from, const wire::StateAnswer& answer,
                                  const state::Pages& older);
  [[nodiscard]] Outcome on_timer();  // TimerClass::kPrefetch

 private:
  // The own site comes first. It begins with the `sharers` that hold the state in this server's
  // epoch, which for a joining server is the next one.
  struct Sources {
    std::vector<epochs::Member> members;
    ServerIndex self = 0;
    std::uint32_t sharers = 0;
    Quorums near;
    std::vector<Quorums> far;
  };
  static Sources sources_of(const EpochExchange& exchange);
  void choose_sources();
  Outcome perform(state::StateFetch::Actions actions);

  EpochExchange& exchange_;
  Sources sources_;
  std::uint64_t first_number_;       // of the requests to the next choice of sources
  std::uint64_t earlier_bytes_ = 0;  // fetched from earlier choices
  const std::shared_ptr<records::Forest> forest_;
  step::Outbox& box_;
  step::Timer timer_;
  std::optional<state::StateFetch> fetch_;  // never empty
};

}  // namespace steward::replica
