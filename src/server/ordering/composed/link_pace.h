// LinkPace asks the servers of other sites whether this site's messages have arrived in time, and
// votes to replace the pair of a link whose debt has reached its budget, or that has a convict
// (docs/protocols/pace.md#links). All times are real. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "protocol/site/logical_machine.h"
#include "server/ordering/composed/link_schedule.h"
#include "server/ordering/composed/timeout_votes.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/pace/debt.h"
#include "server/ordering/pace/offer_credit.h"
#include "server/ordering/shared_parts.h"
#include "server/step/timer.h"

namespace steward::ordering {

class LinkPace {
 public:
  // The forwarder may take so many of this server's beats to send a message.
  static constexpr std::uint32_t kBeatsOfForwarder = 12;
  static constexpr int kSamples = 16;

  // All references outlive this object.
  LinkPace(const EpochConfig& epoch, const site::LogicalMachine& machine, SharedParts& shared,
           TimeoutVotes& votes, step::Outbox& box);

  void on_answer(ServerId from, const wire::LinkAnswer& answer);
  void on_timer();  // TimerClass::kLinkPace
  // A server that is not `current` does not know what its site has to send.
  void finish_step(bool is_current);
  void add_status(wire::PaceStatus& status) const;

 private:
  // This is what one server of the other site has said of the link.
  struct Witness {
    Debt debt;
    std::uint64_t asked = 0;  // This is the id of the unanswered question, or 0.
    Duration asked_at{0};
    Duration step{0};
    Duration span{0};                         // So much time lay between the last two questions.
    std::optional<Duration> round_trip = {};  // of the last answer
    bool was_silent = false;                  // It has not answered the question before this one.
    OfferCredit offers = {};
  };
  struct Outgoing {
    LinkSchedule schedule;
    std::vector<Witness> witnesses;
    site::blink::Replaced replaced = {};
    std::uint64_t voted_generation = 0;
    bool has_kept_forwarder = false;  // The last pair was slow, and had the same forwarder.
    std::optional<Duration> abstains_until = {};
    std::uint64_t most_bytes = 0;  // So much has awaited acknowledgement at once under this pair.
  };

  void follow_pair(SiteId site, Outgoing& link);
  void ask(SiteId site, Outgoing& link);
  void vote_if_slow(SiteId site, Outgoing& link);
  void vote_against_unwanted(SiteId site, Outgoing& link);
  bool vote(SiteId site, Outgoing& link);  // It returns false if no vote is due.
  bool abstains(SiteId site, Outgoing& link) const;
  // Returns the debt that enough witnesses confirm.
  const Debt& confirmed_debt(SiteId site, const Outgoing& link) const;
  Duration period() const;
  Duration covered_time(SiteId site) const;

  const EpochConfig& epoch_;
  const site::LogicalMachine& machine_;
  SharedParts& shared_;
  TimeoutVotes& votes_;
  step::Outbox& box_;
  const Duration period_;
  step::Timer timer_;
  std::uint64_t rounds_ = 0;
  std::map<SiteId, Outgoing> links_;
};

}  // namespace steward::ordering
