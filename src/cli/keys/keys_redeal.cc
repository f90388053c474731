// `steward keys redeal`: new shares of the same RSA key, offline.
#include <fmt/core.h>

#include <memory>

#include "cli/keys/keys.h"
#include "crypto/key_file_io.h"
#include "crypto/rsa_shoup_redeal.h"
#include "process/chain_file.h"
#include "process/cluster_keys.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "process/unlock.h"

namespace steward::cli {
namespace {

struct KeysRedealFlags {
  std::string cluster;
  std::string keys;
  std::string out;
  std::uint32_t site = 0;
  process::UnlockFlags unlock;
};

Error cannot_redeal(const std::string& scheme) {
  if (scheme == "bls12-381") {
    return bad_input(
        "shares of scheme bls12-381 are renewed by the servers themselves while the cluster runs: "
        "set crypto.refresh_interval, or give the order as an operator");
  }
  return bad_input("the servers of a site of scheme " + scheme +
                   " have no shares of one secret, so there is nothing to deal anew: a stolen key "
                   "takes a new ceremony (steward keygen)");
}

struct Gathered {
  std::vector<crypto::RsaShoupKeySharePtr> shares;
  crypto::SealingKeyPtr protection;
  std::string missing;  // why the last one is not among them
};

Gathered gather(const KeysRedealFlags& flags, const crypto::ClusterKeys& cluster,
                std::size_t servers) {
  Gathered out;
  const crypto::Unlock unlock = process::make_unlock(flags.unlock);
  for (ServerIndex server = 0; server < servers; ++server) {
    const std::string path =
        crypto::share_path(crypto::server_folder(flags.keys, {flags.site, server}));
    const auto file = crypto::ShareFile::open(path, cluster, unlock);
    if (!file) {
      out.missing = file.error().message;
      continue;
    }
    const auto share = std::dynamic_pointer_cast<const crypto::RsaShoupKeyShare>((*file)->share());
    if (share) out.shares.push_back(share);
    if (out.protection == nullptr) out.protection = (*file)->protection();
  }
  return out;
}

Status write(const KeysRedealFlags& flags, crypto::ClusterKeys cluster,
             const crypto::RsaShoupDeal& deal, const crypto::SealingKeyPtr& protection) {
  std::vector<crypto::SiteKeySharePtr> shares;
  for (const crypto::SecretBytes& encoded : deal.shares) {
    const auto share = crypto::RsaShoupKeyShare::decode(deal.public_key, encoded.view());
    if (!share) return share.error();
    shares.push_back(*share);
  }
  if (Status status = cluster.directory.redealt(flags.site, deal.public_key, shares); !status)
    return status;
  if (Status status = crypto::make_new_directory(flags.out); !status) return status;
  for (ServerIndex server = 0; server < deal.shares.size(); ++server) {
    const ServerId id{flags.site, server};
    const std::string folder = crypto::server_folder(flags.out, id);
    if (Status status = crypto::make_new_directory(folder); !status) return status;
    Status status = crypto::ShareFile::create(crypto::share_path(folder), cluster, id,
                                              *shares[server], protection);
    if (!status) return status;
    status = crypto::write_cluster_keys(crypto::cluster_keys_path(folder), cluster);
    if (!status) return status;
  }
  return crypto::write_cluster_keys(crypto::cluster_keys_path(flags.out), cluster);
}

int run(const KeysRedealFlags& flags) {
  const auto config = load_cluster_config(flags.cluster);
  if (!config) return process::report(config.error());
  if (std::error_code none; std::filesystem::exists(process::chain_path(flags.cluster), none)) {
    return process::report(
        bad_input("the cluster's configuration has changed, so cluster.pub no longer has its keys: "
                  "see 'Keys' in docs/changing.md"));
  }
  if (Status status = process::check_site(*config, flags.site); !status)
    return process::report(status.error());
  auto cluster = process::load_keys_of(*config, flags.keys);
  if (!cluster) return process::report(cluster.error());
  const crypto::SiteKeys& site = cluster->directory.sites[flags.site];
  const auto key = std::dynamic_pointer_cast<const crypto::RsaShoupPublicKey>(site.site);
  if (!key) return process::report(cannot_redeal(site.site->scheme()));
  const Gathered gathered = gather(flags, *cluster, site.servers.size());
  if (gathered.shares.size() < key->threshold()) {
    return process::report(
        bad_input(fmt::format("{} usable share files of site {} in {}, and {} are needed{}",
                              gathered.shares.size(), flags.site, flags.keys, key->threshold(),
                              gathered.missing.empty() ? "" : "; " + gathered.missing)));
  }
  const auto deal = crypto::redeal_rsa_shoup(key, gathered.shares);
  if (!deal) return process::report(deal.error());
  if (Status status = write(flags, *cluster, *deal, gathered.protection); !status) {
    return process::report(status.error());
  }
  fmt::print(
      "New shares of site {0}, epoch {1}, are in {2}. The site's public key is the same.\n"
      "Stop the servers of the site; put into each one's folder the cluster.pub and site.share of\n"
      "{2}/server-{0}-I; start them again. Old and new shares do not combine: change a quorum\n"
      "without delay. Then destroy the old share files, those that were gathered too: {3} of them\n"
      "are still the whole key.\n"
      "This is dealing {4}. Shares from another run of this command do not combine with it.\n",
      flags.site, deal->public_key->epoch(), flags.out, key->threshold(),
      to_hex(crypto::dealing_of(*deal->public_key)));
  return process::kExitOk;
}

}  // namespace

void add_keys_redeal(process::Verb keys, int& exit_code) {
  auto flags = std::make_shared<KeysRedealFlags>();
  const process::Verb verb = keys.add_subcommand(
      "redeal",
      "Replace the shares of a site's RSA key, offline.\n"
      "An attacker cannot combine old shares with new ones. The site's public key and\n"
      "the cluster id do not change. Run this on a machine that you trust, with\n"
      "cluster.pub and the folders server-SITE-I of a quorum of the site's servers. The\n"
      "new share files are encrypted in the same way as the first of the old ones.");
  process::add_cluster_option(verb, flags->cluster);
  verb.add_option("--keys", flags->keys,
                  "Directory that contains cluster.pub and the servers' key folders")
      .required();
  process::add_site_option(verb, flags->cluster, flags->site, "The site whose shares to replace")
      .required();
  verb.add_option("--out", flags->out, "Directory to create for the new shares").required();
  process::add_unlock_options(verb, flags->unlock);
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
