// SiteEchoes measures how far away the other sites are, and how long their beats are
// (docs/protocols/pace.md#the-leader-site). It asks the servers of each site in turn, so that its
// messages grow only with the number of servers. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "server/ordering/epoch_config.h"
#include "server/ordering/pace/beats.h"
#include "server/step/timer.h"
#include "wire/pace.pb.h"

namespace steward::ordering {

// A server sends one question to each other site in this period. On a slow network it is long
// enough for the questions to take about a hundredth of a link.
Duration wide_question_period(const ClusterConfig& config);

class SiteEchoes {
 public:
  // Some work takes so many round trips between sites and so many beats within them.
  struct Steps {
    std::uint32_t round_trips = 0;
    std::uint32_t beats = 0;
  };

  // All references outlive this object.
  SiteEchoes(const EpochConfig& epoch, const Beats& beats, step::Outbox& box)
      : epoch_(epoch), beats_(beats), box_(box), timer_(step::TimerClass::kSiteEcho, box) {}

  // Sends the next echoes if they are due. The owner calls this for as long as it times something.
  void keep_fresh();
  void on_timer() { timer_.on_fired(); }  // TimerClass::kSiteEcho
  void on_answer(ServerId from, const wire::EchoAnswer& answer);

  // These return the real time that the steps take with that site, or with the fastest quorum of
  // sites, which includes this one. They return nullopt while too few servers answer.
  std::optional<Duration> with_site(SiteId site, Steps steps) const;
  std::optional<Duration> with_quorum(Steps steps) const;

 private:
  struct Peer {
    std::uint64_t asked = 0;  // This is the id of the unanswered echo, or 0.
    Duration asked_at{0};
    std::optional<Duration> round_trip;
    Duration beat{0};
  };

  const EpochConfig& epoch_;
  const Beats& beats_;
  step::Outbox& box_;
  step::Timer timer_;
  std::uint64_t rounds_ = 0;
  std::map<ServerId, Peer> peers_;
};

}  // namespace steward::ordering
