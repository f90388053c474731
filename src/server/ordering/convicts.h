// Convicts says which peers this server ignores, and which servers the others say that they ignore
// (docs/protocols/site-keys.md#convicted-servers). Only the evidence is stored, so everything here
// begins anew after a restart and in each epoch. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "server/ordering/epoch_config.h"
#include "server/ordering/evidence_keeper.h"
#include "server/step/outbox.h"
#include "wire/pace.pb.h"

namespace steward::ordering {

class Convicts {
 public:
  // All references outlive this object.
  Convicts(const EpochConfig& epoch, EvidenceKeeper& evidence, step::Outbox& box)
      : epoch_(epoch), evidence_(evidence), box_(box) {}

  // Call it at the end of each step, before anything asks the outbox who is ignored.
  void follow();
  void on_message(ServerId from, const wire::Convicted& message);
  // A server that asks about its link may have missed this server's list.
  void on_link_question(ServerId from);

  // A server of another site is convicted if a correct server of that site ignores it.
  bool is_convicted(ServerId server) const;
  std::set<ServerId> of_other_sites() const;
  bool is_site_convicted(SiteId site) const;
  // The server waits for this local view. Returns whether a quorum ignores the view's leader, so
  // that it can give the view up without leaving alone.
  bool skips(View view, ServerIndex leader);

 private:
  std::uint32_t others_that_ignore(ServerId server) const;
  void tell(std::vector<ServerId> to);

  const EpochConfig& epoch_;
  EvidenceKeeper& evidence_;
  step::Outbox& box_;
  std::optional<std::set<ServerIndex>> told_;
  std::optional<View> told_in_;
  std::map<ServerId, std::set<ServerIndex>> heard_;       // It holds the last list of each sender.
  std::map<ServerId, std::set<ServerIndex>> ever_named_;  // It stops growing beyond f servers.
};

}  // namespace steward::ordering
