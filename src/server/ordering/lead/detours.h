// Detours sends copies of messages through a third site while the link to their receiver is broken,
// and passes on such copies for others (docs/protocols/lead.md#detours). It is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "server/ordering/lead/conditions.h"
#include "server/ordering/pace/site_echoes.h"
#include "server/verify/inbound.h"

namespace steward::ordering {

class Detours {
 public:
  // All references outlive this object.
  Detours(const EpochConfig& epoch, SiteEchoes& echoes, const Conditions& conditions,
          step::Outbox& box)
      : epoch_(epoch), echoes_(echoes), conditions_(conditions), box_(box) {}

  // Adds the copies to the step's output, from which nothing may be withheld afterwards. A server
  // that is not busy leaves out its periodic reports, so that an idle cluster comes to rest.
  void copy_output(bool is_busy);
  // Returns the sites that a detour now reaches, each once for as long as it stays silent.
  std::vector<SiteId> take_opened();
  void pass_on(ServerId from, const verify::DetourAsked& in);
  // Returns whether the receiver is to take this message as if its origin had brought it.
  bool accepts(const verify::Detoured& in);
  void add_status(wire::PaceStatus& status) const;

 private:
  std::optional<ServerId> relay_to(SiteId site) const;
  std::optional<ServerId> relay_in(SiteId third, SiteId site) const;
  std::optional<step::Outgoing> copy_of(const step::Outgoing& message, ServerId to);
  bool has_room(ServerId origin, SiteId next, std::size_t bytes);

  const EpochConfig& epoch_;
  SiteEchoes& echoes_;
  const Conditions& conditions_;
  step::Outbox& box_;
  // It has a bit for each silent site that take_opened has returned.
  std::uint32_t opened_ = 0;
  // The copies of this origin have used their share of the link to that site until then.
  std::map<std::pair<ServerId, SiteId>, Duration> used_until_;
};

}  // namespace steward::ordering
