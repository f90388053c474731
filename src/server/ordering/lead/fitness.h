// Fitness finds out whether another site would lead much better than this server's own
// (docs/protocols/lead.md#an-unfit-site-resigns). It is not thread-safe.
#pragma once

#include "server/ordering/lead/conditions.h"
#include "server/ordering/pace/debt.h"
#include "server/ordering/pace/site_echoes.h"

namespace steward::ordering {

class Fitness {
 public:
  // All references outlive this object.
  Fitness(const EpochConfig& epoch, const Beats& beats, const SiteEchoes& echoes,
          const Conditions& conditions);

  // A round of echoes has ended while the cluster was ordering.
  void on_round(Duration now);
  // The site has given up the lead, and will be slower to do so again.
  void on_resigned() { debt_.on_replaced(true); }
  bool is_unfit(Duration now) const { return debt_.is_impatient() && now < worse_until_; }

 private:
  bool could_lead(SiteId site, int most_silent_sites) const;
  bool is_slow() const;
  bool is_undecided() const;
  bool is_badly_connected() const;

  const EpochConfig& epoch_;
  const Beats& beats_;
  const SiteEchoes& echoes_;
  const Conditions& conditions_;
  Debt debt_;
  Duration worse_until_{0};  // The finding of the last round holds until then.
};

}  // namespace steward::ordering
