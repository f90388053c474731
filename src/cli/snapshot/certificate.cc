#include "cli/snapshot/certificate.h"

#include "wire/signing.h"

namespace steward::cli {

bool needs_several_sites(const ClusterConfig& config) {
  return config.wide == WideProtocol::kPbft && config.site_faults > 0;
}

bool has_enough_signers(const ClusterConfig& config, const SnapshotCertificate& certificate) {
  std::map<SiteId, std::uint32_t> signers;
  std::uint32_t sites = 0;
  for (const auto& [server, signature] : certificate.signatures) {
    if (++signers[server.site] == config.sites.at(server.site).holders().one_correct()) ++sites;
  }
  const Quorums among_sites{static_cast<std::uint32_t>(config.sites.size()), config.site_faults,
                            needs_several_sites(config)};
  return sites >= among_sites.one_correct();
}

bool is_signed_by(const ClusterConfig& config, const crypto::KeyDirectory& keys,
                  const SnapshotCertificate& certificate, ServerId server, BytesView signature) {
  if (server.site >= config.sites.size() || !config.sites[server.site].holds_state(server.server)) {
    return false;
  }
  const Bytes statement = wire::snapshot_statement({keys.cluster_id().str(), config.epoch},
                                                   certificate.sequence, certificate.digest.view());
  return keys.signatures->verify(keys.sites[server.site].member(server.server), statement,
                                 signature);
}

}  // namespace steward::cli
