// What a ClusterBackend derives from its options.
#pragma once

#include <random>

#include "client/cluster_options.h"
#include "client/connect/cluster_backend.h"

namespace steward::connect {

inline ClusterBackendOptions with_chain(ClusterBackendOptions options) {
  if (!options.chain) options.chain.emplace(options.config, options.directory);
  options.config.cross_site_answers |=
      options.needs_several_sites && options.config.wide == WideProtocol::kPbft;
  return options;
}

inline client::Options client_options(const ClusterBackendOptions& options, const Bytes& origin) {
  client::Options out = client::options_for(options.config, options.site);
  out.client = options.signer->public_key();
  out.origin = origin;
  out.read_receipt = client::receipt_reader(options.config, options.site, options.directory);
  out.claim_signer = client::claim_checker(options.config, options.site, options.directory);
  out.epoch_start = options.chain->current().initial_state().position();
  out.epoch = options.chain->current().number;
  out.max_outstanding += options.extra_requests;
  out.sessions_apart = std::random_device()();
  return out;
}

}  // namespace steward::connect
