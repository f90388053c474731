// Carries the questions of one member to another, and their answers
// (docs/protocols/epochs.md). Between an executor and another site they go by way of
// trusted nodes, each of which speaks only for its own executors. Not thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/epochs/epoch.h"
#include "server/step/relay_allowance.h"
#include "server/step/timer.h"
#include "server/verify/inbound.h"

namespace steward::replica {

class QuestionRoutes {
 public:
  using Route = std::vector<Bytes>;  // the keys of the asker, the relays and the source

  // Who has asked, and how to answer.
  struct Asker {
    Bytes key;
    step::ConnectionId connection = 0;
    Route route = {};  // empty if it is connected itself
  };

  // `box` outlives it.
  QuestionRoutes(epochs::Member self, const OrderingConfig& ordering, step::Outbox& box);

  // Only these members can be on a route. The first one with a key gives its address.
  void set_members(const std::vector<epochs::Member>& members);

  void ask(const epochs::Member& source, wire::EpochRequest request);
  // A relayed answer has no links and no page, which an executor gets within its site.
  void answer(const Asker& asker, wire::EpochReply reply);

  // These two return who has made the message, or nullopt if it has been passed on or dropped.
  std::optional<Asker> take(step::ConnectionId connection, const verify::EpochAsked& asked);
  std::optional<Bytes> take(const Bytes& from, const wire::EpochReply& reply);

  void on_timer();  // TimerClass::kEpochRelay

 private:
  struct Attempts {
    std::size_t failed = 0;  // It selects the pair of relays.
    bool is_open = false;
  };

  Route route_to(const epochs::Member& source);  // empty if there is none
  bool is_valid(const Route& route) const;
  bool is_own(const Bytes& key) const { return members_.at(key).site == self_.site; }
  step::RelayAllowance& allowance_of(const Bytes& member);
  void send(const Bytes& next, wire::EpochRequest request);
  void relay(step::ConnectionId connection, const Bytes& next, const wire::EpochRequest& request);
  void relay(wire::EpochReply reply);

  const epochs::Member self_;
  const step::RelayAllowance full_allowance_;
  step::Outbox& box_;
  step::Timer timer_;
  std::map<Bytes, epochs::Member> members_;
  std::map<std::string, std::vector<Bytes>> nodes_;  // by site
  std::map<Bytes, Attempts> attempts_;               // by source
  // The connections of relayed questions that have no answer yet.
  std::map<Route, std::vector<step::ConnectionId>> unanswered_;
  std::map<Bytes, step::RelayAllowance> allowances_;
};

}  // namespace steward::replica
