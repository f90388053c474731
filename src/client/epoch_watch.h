// Finds out for a client when the cluster's configuration has changed
// (docs/protocols/epochs.md). A server that enters a new epoch closes its connections, so
// the host sends probe() over each new one. Answers may be lies. Not thread-safe.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "common/time.h"
#include "protocol/epochs/chain.h"
#include "wire/client.pb.h"

namespace steward::client {

class EpochWatch {
 public:
  static constexpr Duration kTick = 1s;

  // `site` is the name of the client's site. A client that `needs_several_sites` believes no single
  // site that may be Byzantine, whatever the cluster file says.
  EpochWatch(epochs::Chain chain, std::string site, bool needs_several_sites = false)
      : chain_(std::move(chain)),
        site_(std::move(site)),
        needs_several_sites_(needs_several_sites) {}

  const epochs::Chain& chain() const { return chain_; }
  // The first site takes the place of one that has been removed.
  SiteId site() const;
  // Whether the client needs cross-site answers in the present epoch. It has not chosen to trust
  // the site that takes the place of its own.
  bool asks_all_sites() const;

  static wire::ClientMessage probe();
  // It asks for the links that follow the chain.
  wire::ClientMessage question() const;

  // Whether the host has to hold the servers' answers back. A later epoch may need more matching
  // answers, so they wait until a quorum has confirmed this one, or for three ticks at most.
  bool is_in_doubt() const;
  // Whether this server's answers may count. After epoch 0, a server has to say first that it is in
  // no older epoch: servers that have lost their chain can take themselves for a whole cluster. No
  // timeout lifts this. At each tick, the host probes the servers again whose answers it holds
  // back.
  bool accepts(ServerId server) const;
  // It has said that it is in an older epoch, so the host drops its answers.
  bool is_behind(ServerId server) const { return behind_.contains(server); }

  // Whether so many servers that the others are no quorum say that the cluster awaits its founding.
  // A server also says so until it has heard a used peer, so at each tick the host probes
  // unfounded() again.
  bool awaits_founding() const;
  // It has been so at the last two ticks, by when an empty server has usually heard its peers.
  bool has_long_awaited_founding() const { return ticks_unfounded_ >= 2 && awaits_founding(); }
  const std::set<ServerId>& unfounded() const { return unfounded_; }

  // These two return the members that have to be sent question(), over connections of their own.
  [[nodiscard]] std::vector<epochs::Member> on_message(ServerId from,
                                                       const wire::ClientMessage& message);
  [[nodiscard]] std::vector<epochs::Member> on_tick();
  void disconnected(ServerId server);

  // True if the chain has grown. The host then connects to the new members.
  [[nodiscard]] bool on_answer(const wire::ClientMessage& message);

 private:
  bool is_confirmed() const;

  epochs::Chain chain_;
  std::string site_;
  bool needs_several_sites_;
  std::set<ServerId> level_;  // have said that they are in this epoch
  std::set<ServerId> behind_;
  std::set<ServerId> ahead_;
  std::set<ServerId> unfounded_;
  std::set<ServerId> has_claimed_;  // a later epoch, which renews the doubt once for each server
  std::set<ServerId> heard_of_;     // have answered a probe in this epoch, or could not be reached
  std::uint32_t ticks_in_doubt_ = 0;
  std::uint32_t ticks_unfounded_ = 0;
  std::uint32_t ticks_since_question_ = 0;
  std::size_t turn_ = 0;
};

}  // namespace steward::client
