#include "server/runtime/server_host_options.h"

#include "protocol/epochs/disabled_clients.h"
#include "server/runtime/agreed_settings.h"
#include "server/verify/chain_offer.h"

namespace steward::runtime {

net::LinksOptions links_options_of(const ServerHostOptions& host, const wire::Domain& domain) {
  net::LinksOptions links;
  links.self = host.self;
  links.listen = host.listen;
  links.compresses = host.compresses;
  links.seed = host.seed;
  links.config = host.config;
  links.directory = host.directory;
  // After a change all servers take their settings from the chain.
  if (domain.epoch_id.empty()) {
    links.settings = settings_to_compare(host.config, domain.cluster_id);
  }
  links.has_peers = !host.chain || host.chain->current().has_member(host.signer->public_key());
  if (host.chain) {
    links.unknown_guests = net::UnknownGuestLimits{
        .frame_bytes = verify::kMaxOfferBytes,
        .disabled_clients = epochs::disabled_clients(host.chain->current())};
  }
  return links;
}

}  // namespace steward::runtime
