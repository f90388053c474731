// A site's timer repeats only the names of late updates to the leader site, which asks for those
// that it lacks (docs/protocols/repeats.md#forwarded-updates). The exchange has no state.
#pragma once

#include <vector>

#include "protocol/site/application.h"
#include "protocol/site/pending_updates.h"
#include "protocol/site/site_links.h"

namespace steward::site {

void send_late_names(SiteId leader, const std::vector<Bytes>& updates, SiteLinks& links);

// Asks `from` for the updates that this site has neither queued nor executed.
void request_unknown_updates(SiteId from, const wire::LateNames& names,
                             const PendingUpdates& pending, const Application& application,
                             SiteLinks& links);

// Sends the updates that still wait here, unless a copy is on the link.
void send_wanted_updates(SiteId to, const wire::LateNames& names, const PendingUpdates& pending,
                         SiteLinks& links);

}  // namespace steward::site
