#include "protocol/site/late_names.h"

#include <set>

#include "common/check.h"
#include "common/probe.h"
#include "wire/limits.h"

namespace steward::site {

void send_late_names(SiteId leader, const std::vector<Bytes>& updates, SiteLinks& links) {
  STEWARD_CHECK(updates.size() <= limits::kMaxNamedUpdates);
  if (updates.empty()) return;
  wire::LateNames names;
  for (const Bytes& update : updates) names.add_keys(encode_update_key(update_key(update).value()));
  links.send(leader, wire::LEAF_NAMES, names.SerializeAsString());
}

void request_unknown_updates(SiteId from, const wire::LateNames& names,
                             const PendingUpdates& pending, const Application& application,
                             SiteLinks& links) {
  wire::LateNames wanted;
  wanted.set_are_wanted(true);
  for (const Bytes& encoded : names.keys()) {
    const auto key = decode_update_key(encoded);
    if (key && !pending.knows(*key) && !application.settled(*key)) wanted.add_keys(encoded);
  }
  if (wanted.keys().empty()) return;
  probe<"leader site asks for a late update">();
  links.send(from, wire::LEAF_NAMES, wanted.SerializeAsString());
}

void send_wanted_updates(SiteId to, const wire::LateNames& names, const PendingUpdates& pending,
                         SiteLinks& links) {
  std::set<UpdateKey> named;
  for (const Bytes& encoded : names.keys()) {
    const auto key = decode_update_key(encoded);
    const Bytes* update = key && named.insert(*key).second ? pending.find(*key) : nullptr;
    if (update == nullptr || links.holds(to, *update)) continue;
    links.send(to, wire::LEAF_UPDATE, *update);
  }
}

}  // namespace steward::site
