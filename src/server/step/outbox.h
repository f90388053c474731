// Where the parts of one server put what they want done (output.h says what becomes of it), and how
// they address the others of its site. Not thread-safe.
#pragma once

#include <set>
#include <utility>
#include <vector>

#include "common/metrics.h"
#include "server/step/output.h"

namespace steward::step {

// A timer's id has its class in the top byte. timer_owners.h says who handles each class.
// Within a server, a class belongs to one part, and only that part gives its numbers a meaning.
enum class TimerClass : std::uint64_t {
  kCore = 1,
  kLogicalMachine,
  kRetransmit,
  kAckRepeat,
  kSigning,
  kForward,
  kFetch,
  kRefresh,
  kGlobalRenewal,
  kWatch,
  kIntroduce,
  kIdle,
  kEvidence,
  kDonor,
  kMovePages,
  kLate,
  kCatchUp,
  kProposalBrake,
  kDoubt,
  kGreeting,
  kTransit,
  kReads,
  kScrub,
  kRepair,
  kNewerSnapshot,
  kSpace,
  kStartWait,
  kForkWatch,
  kPosition,
  kSupply,
  kRelay,
  kPace,
  kLogCheck,
  kHold,
  kEpochPoll,
  kHandover,
  kPrefetch,
  kFinalStateStored,
  kEpochRelay,
  kClock,
  kSynced,
  kSiteEcho,
  kLeaderPace,
  kLinkPace,
  kLinkArrivals,
  kLeaderSitePace,
  kBrake,
  kLeaving,
  kQuarantine,
  kSpacing,
  kSpareEvents,
  kFoundingStored,
  kLeaderSilence,
};
constexpr TimerId timer_id(TimerClass timer_class, std::uint64_t number = 0) {
  return static_cast<std::uint64_t>(timer_class) << 56 | number;
}

class Outbox {
 public:
  // `servers`: of the site.
  Outbox(ServerId self, std::size_t servers) : self_(self), servers_(servers) {}

  Output& output() { return out_; }
  ServerId self() const { return self_; }
  // The time of this step, which the host environment measures from any fixed instant. It never
  // goes back, and nothing that is replicated or stored may depend on it.
  Duration now() const { return now_; }
  void set_time(Duration now) { now_ = now; }

  template <class Message>
  void send(std::vector<ServerId> to, wire::Kind kind, const Message& message);
  template <class Message>
  void send_signed(wire::Kind kind, const Message& message, std::vector<ServerId> to);
  std::vector<ServerId> others() const;  // the other servers of the site
  ServerId in_site(ServerIndex server) const { return {self_.site, server}; }
  // The server drops the messages of these convicted peers, so no part should wait for an answer
  // from one. Only ordering::EvidenceKeeper sets them.
  const std::set<ServerIndex>& ignored() const { return ignored_; }
  bool ignores(ServerId server) const {
    return server.site == self_.site && ignored_.contains(server.server);
  }
  void set_ignored(std::set<ServerIndex> servers) { ignored_ = std::move(servers); }
  void tell_status(ConnectionId connection, std::uint64_t id, wire::StatusReply status);
  void set_timer(TimerId timer, Duration after) { out_.timers.push_back({timer, after}); }
  void count(const metrics::Counter& counter) { counters_.increment(counter); }
  const metrics::Counters& counters() const { return counters_; }

 private:
  const ServerId self_;
  Duration now_{0};
  Output out_;
  const std::size_t servers_;
  std::set<ServerIndex> ignored_;
  metrics::Counters counters_;
};

template <class Message>
void Outbox::send(std::vector<ServerId> to, wire::Kind kind, const Message& message) {
  if (to.empty()) return;
  Outgoing outgoing;
  outgoing.to = std::move(to);
  outgoing.kind = kind;
  outgoing.body = message.SerializeAsString();
  out_.sends.push_back(std::move(outgoing));
}

template <class Message>
void Outbox::send_signed(wire::Kind kind, const Message& message, std::vector<ServerId> to) {
  const std::size_t before = out_.sends.size();
  send(std::move(to), kind, message);
  if (out_.sends.size() > before) out_.sends.back().sign = true;
}

inline void Outbox::tell_status(ConnectionId connection, std::uint64_t id,
                                wire::StatusReply status) {
  ToClient answer{connection, {}, {}};
  *answer.message.mutable_status_reply() = std::move(status);
  answer.message.mutable_status_reply()->set_id(id);
  out_.to_clients.push_back(std::move(answer));
}

inline std::vector<ServerId> Outbox::others() const {
  std::vector<ServerId> servers;
  for (ServerIndex server = 0; server < servers_; ++server) {
    if (server != self_.server) servers.push_back(in_site(server));
  }
  return servers;
}

}  // namespace steward::step
