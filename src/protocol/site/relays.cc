#include "protocol/site/relays.h"

#include "common/probe.h"
#include "protocol/site/wide_status.h"
#include "wire/agreement.pb.h"

namespace steward::site {

// One fetch follows any outage, and relays would only slow it down.
void Relays::on_backlog(Sequence checkpoint, Sequence followed, Sequence committed) {
  if (checkpoint > page_.fetched()) {
    if (page_.fetched() > 0 && committed < page_.followed() + kLasts) {
      probe<"site asks for relays because it fetches the state again">();
      ask(followed);
    }
    page_.set_fetched(checkpoint);
  }
  page_.set_followed(followed);
}

// A relay takes one crossing more than the votes, so it is no news to a site that hears the leader.
void Relays::on_batch_shown(Sequence n, Sequence known) {
  const Sequence asked = page_.asked_at();
  if (asked > 0 && n > known && known >= asked + kRenewedAfter && known < asked + kLasts) {
    ask(known);
  }
}

void Relays::ask(Sequence known) {
  page_.set_asked_at(known);
  wire::AgreementMessage body;
  body.mutable_status()->set_committed(known);
  body.mutable_status()->set_asks_for_relays(true);
  for (const auto& [site, link] : links_.all()) {
    links_.send(site, wire::LEAF_MESSAGE, encode_for_sites(body, application_.rules()));
  }
}

void Relays::on_request(SiteId from, Sequence committed) {
  const int site = static_cast<int>(from);
  if (site >= page_.owed_until_size()) page_.mutable_owed_until()->Resize(site + 1, 0);
  page_.set_owed_until(site, committed + kLasts);
}

std::vector<SiteId> Relays::askers(Sequence n) const {
  std::vector<SiteId> sites;
  for (int site = 0; site < page_.owed_until_size(); ++site) {
    if (n <= page_.owed_until(site)) sites.push_back(static_cast<SiteId>(site));
  }
  return sites;
}

// The page is absent under the cluster versions that do not know it.
void Relays::collect(wire::MachinePage& page) const {
  if (page_.ByteSizeLong() > 0) *page.mutable_relays() = page_;
}

}  // namespace steward::site
