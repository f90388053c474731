#include "server/ordering/last_leaders.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "common/probe.h"

namespace steward::ordering {
namespace {

void follow_level(const LastLeaders::Level& level, std::size_t peers, View& first,
                  std::uint32_t& leader) {
  if (first > 0 && level.view == first) probe<"epoch returns to the last leader">();
  if (level.view >= first || level.committed >= LastLeaders::kMostBatches) first = 0;
  if (first == 0 && !level.is_changing) leader = static_cast<std::uint32_t>(level.view % peers);
}

}  // namespace

// An older program may have changed the epoch without renumbering the leaders.
LastLeaders::LastLeaders(const EpochConfig& epoch, step::layout::Leaders stored, step::Outbox& box)
    : epoch_(epoch),
      box_(box),
      stored_(stored),
      first_local_(stored.server % epoch.site().servers.size()),
      first_wide_(stored.site % epoch.cluster.sites.size()) {}

void LastLeaders::follow(const Level& local, const Level& wide) {
  step::layout::Leaders now = stored_;
  follow_level(local, epoch_.site().servers.size(), first_local_, now.server);
  follow_level(wide, epoch_.cluster.sites.size(), first_wide_, now.site);
  if (std::exchange(stored_, now) != now) step::layout::put_leaders(now, box_.output().write);
}

}  // namespace steward::ordering
