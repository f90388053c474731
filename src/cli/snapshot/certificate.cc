#include "cli/snapshot/certificate.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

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

std::optional<std::string> why_outside_epoch(const epochs::Chain& known,
                                             const epochs::Chain& signed_in, Sequence sequence) {
  const epochs::Epoch& epoch = signed_in.current();
  const std::uint32_t common = std::min(epoch.number, known.current().number);
  if (known.epochs()[common]->id() != signed_in.epochs()[common]->id()) {
    return fmt::format("its epoch {} is not the one in your chain file", common);
  }
  if (sequence < epoch.initial_state().position()) {
    return fmt::format(
        "the servers of epoch {} have signed sequence {}, which is before that epoch", epoch.number,
        sequence);
  }
  if (epoch.number >= known.current().number) return std::nullopt;
  const Sequence end = known.epochs()[epoch.number + 1]->initial_state().position();
  if (sequence <= end) return std::nullopt;
  return fmt::format("the servers of epoch {} have signed sequence {}, but that epoch ended at {}",
                     epoch.number, sequence, end);
}

bool rests_on_members(const epochs::Epoch& now, const epochs::Epoch& signed_in,
                      SnapshotCertificate certificate) {
  std::erase_if(certificate.signatures, [&](const auto& signature) {
    return !now.has_member(signed_in.member(signature.first).key);
  });
  // The cluster may tolerate more Byzantine servers now than it did in that epoch.
  std::set<Bytes> keys;
  for (const auto& [id, signature] : certificate.signatures) keys.insert(signed_in.member(id).key);
  return has_enough_signers(signed_in.config, certificate) && now.includes_correct(keys);
}

}  // namespace steward::cli
