// SiteEchoes measures how far away the other sites are, how long their beats are
// (docs/protocols/pace.md#the-leader-site), and which are silent (docs/protocols/lead.md). It asks
// the servers of each site in turn, so that its messages grow only with the number of servers. It
// is not thread-safe.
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

// A set of sites has one bit for each.
constexpr bool has_site(std::uint32_t sites, SiteId site) { return (sites >> site & 1U) != 0; }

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
  void on_timer();  // TimerClass::kSiteEcho
  void on_answer(ServerId from, const wire::EchoAnswer& answer);

  // These return the real time that the steps take with that site, or with the fastest quorum of
  // sites, which includes this one. They return nullopt while too few servers answer.
  std::optional<Duration> with_site(SiteId site, Steps steps) const;
  std::optional<Duration> with_quorum(Steps steps) const;
  // Returns the beat of another site, or nullopt while no quorum of it answers.
  std::optional<Duration> beat_of(SiteId site) const;
  Duration longest_round_trip() const;

  // Looks for silent sites. The owner calls this in each step. A server that is not busy only
  // follows up the echoes that are still unanswered.
  void watch(bool is_busy);
  bool is_watching() const { return is_watching_; }
  // The findings below are out of date unless echoes were sent lately.
  bool is_fresh() const;
  bool is_silent(ServerId server) const;
  // So few servers of these sites answer that all of them may be faulty.
  std::uint32_t silent_sites() const { return silent_sites_; }
  void on_heard(SiteId site) { sites_[site].heard_at = box_.now(); }
  Duration heard_at(SiteId site) const;

 private:
  enum class Reach : std::uint8_t { kAnswers, kAsked, kLate, kSilent };
  struct Peer {
    std::uint64_t asked = 0;  // This is the id of the unanswered echo, or 0.
    Duration asked_at{0};
    std::optional<Duration> round_trip;
    Duration beat{0};
    // Any answer ends a silence, because those of a full link keep coming, although late.
    Reach reach = Reach::kAnswers;
    Duration unanswered_since{0};
    Duration last_round_trip{0};
  };
  struct Site {
    Duration heard_at{0};          // Any message counts.
    std::uint64_t next_sweep = 0;  // Its servers may all be asked at once from this round on.
  };

  void ask(ServerId to);
  void sweep(SiteId site);
  void count_silent_servers(SiteId site);

  const EpochConfig& epoch_;
  const Beats& beats_;
  step::Outbox& box_;
  step::Timer timer_;
  std::uint64_t rounds_ = 0;
  std::map<ServerId, Peer> peers_;
  std::map<SiteId, Site> sites_;
  std::uint32_t silent_sites_ = 0;
  Duration asked_at_{0};
  bool is_watching_ = false;
  bool awaits_answers_ = false;
};

}  // namespace steward::ordering
