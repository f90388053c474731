#include "cli/snapshot/certificate.h"

#include "cli/client/witnesses.h"
#include "wire/signing.h"

namespace steward::cli {

bool needs_several_sites(const ClusterConfig& config) {
  return config.wide == WideProtocol::kPbft && config.site_faults > 0;
}

bool has_enough_signers(const ClusterConfig& config, const SnapshotCertificate& certificate) {
  std::set<ServerId> signers;
  for (const auto& [server, signature] : certificate.signatures) signers.insert(server);
  return include_correct(config, signers);
}

bool is_signed_by(const ClusterConfig& config, const crypto::KeyDirectory& keys,
                  const SnapshotCertificate& certificate, ServerId server, BytesView signature) {
  if (server.site >= config.sites.size() || !config.sites[server.site].holds_state(server.server)) {
    return false;
  }
  const Bytes statement = wire::snapshot_statement(wire::domain_of(keys, config.epoch),
                                                   certificate.sequence, certificate.digest.view());
  return keys.signatures->verify(keys.sites[server.site].member(server.server), statement,
                                 signature);
}

}  // namespace steward::cli
