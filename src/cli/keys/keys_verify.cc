// `steward keys verify`: is everything in a folder of keys what it should be?
#include <fmt/core.h>

#include <filesystem>
#include <memory>

#include "cli/keys/keys.h"
#include "crypto/key_files.h"
#include "process/chain_file.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "process/output.h"
#include "process/unlock.h"

namespace steward::cli {
namespace {

constexpr char kTestMessage[] = "steward keys verify";

struct KeysVerifyFlags {
  std::string directory;
  std::string cluster;
  process::UnlockFlags unlock;
};

Result<epochs::Chain> read_chain_for(const KeysVerifyFlags& flags) {
  const auto config = load_cluster_config(flags.cluster);
  if (!config) return config.error();
  auto chain = process::load_first_epoch(*config, flags.directory);
  if (!chain) return chain;
  const Status extended = process::ChainFiles{flags.cluster, flags.directory}.extend(*chain);
  if (!extended) return extended.error();
  return chain;
}

// The default of --cluster may be the file of another cluster, which is no fault of the keys.
std::optional<epochs::Chain> chain_for_names(const KeysVerifyFlags& flags) {
  if (flags.cluster.empty()) return std::nullopt;
  auto chain = read_chain_for(flags);
  if (chain) return std::move(*chain);
  process::remark("note: servers are shown without their names: {}\n", chain.error().message);
  return std::nullopt;
}

// What was found in one go over the files; the first mistake ends it.
class Check {
 public:
  Check(const std::string& directory, const process::UnlockFlags& flags,
        std::optional<epochs::Chain> chain)
      : directory_(directory), unlock_(process::make_unlock(flags)), chain_(std::move(chain)) {}

  Status run() {
    auto cluster = crypto::load_cluster_keys(crypto::cluster_keys_path(directory_));
    if (!cluster) return cluster.error();
    cluster_ = std::move(*cluster);
    std::error_code failed;
    const bool server = std::filesystem::exists(crypto::server_key_path(directory_), failed);
    const bool client = std::filesystem::exists(crypto::client_key_path(directory_), failed);
    if (server && has_changed()) {
      if (Status status = check_identity(); !status) return status;
    } else if (server) {
      if (Status status = check_server(directory_, std::nullopt); !status) return status;
    }
    if (client) {
      if (Status status = check_client(directory_, ""); !status) return status;
    }
    return server || client ? Status() : check_ceremony();
  }

 private:
  // Whether the folder holds a key or a share that cluster.pub does not describe.
  bool has_changed() const {
    return crypto::is_joining_key(crypto::server_key_path(directory_)) ||
           !later_shares_in(directory_).empty();
  }

  // The name, as a line of its own. cluster.pub lacks the names of sites, so it needs the chain.
  std::string name_line(const crypto::Signer& signer) const {
    const auto seat = chain_ ? chain_->seat_of(signer.public_key()) : std::nullopt;
    if (!seat) return "";
    const epochs::Member member = seat->epoch->member(seat->id);
    if (seat->is_current) return fmt::format("  it is {}\n", member.label());
    return fmt::format("  it is {}, which was removed in epoch {}\n", member.name(),
                       seat->epoch->number + 1);
  }

  Status check_identity() const {
    const auto identity = crypto::load_server_identity(directory_, cluster_, unlock_);
    if (!identity) return identity.error();
    fmt::print(
        "server {}: its identity key is usable. The folder has keys from a change of the\n"
        "  cluster, which only the running server can check\n{}",
        to_string(identity->id), name_line(*identity->signer));
    return {};
  }

  Status check_ceremony() {
    const crypto::KeyDirectory& all = cluster_.directory;
    for (SiteId site = 0; site < all.sites.size(); ++site) {
      shares_.clear();
      for (ServerIndex server = 0; server < all.sites[site].members(); ++server) {
        const ServerId id{site, server};
        const std::string folder = crypto::server_folder(directory_, id);
        if (Status status = check_party(folder); !status) return status;
        if (Status status = check_server(folder, id); !status) return status;
      }
      if (Status status = check_combinations(site); !status) return status;
    }
    for (const std::string& name : cluster_.directory.client_names) {
      const std::string folder = crypto::client_folder(directory_, name);
      if (Status status = check_party(folder); !status) return status;
      if (Status status = check_client(folder, name); !status) return status;
    }
    return {};
  }

  // Its cluster.pub is that of the ceremony.
  Status check_party(const std::string& folder) const {
    const std::string path = crypto::cluster_keys_path(folder);
    const auto own = crypto::load_cluster_keys(path);
    if (!own) return own.error();
    if (own->directory.cluster_id() == cluster_.directory.cluster_id()) return {};
    return bad_input(path + " is of another cluster than " + crypto::cluster_keys_path(directory_));
  }

  Status check_server(const std::string& folder, std::optional<ServerId> expected) {
    const auto keys = crypto::load_server_keys(folder, cluster_, unlock_);
    if (!keys) return keys.error();
    if (expected && keys->id != *expected) {
      return bad_input(folder + " holds the keys of server " + to_string(keys->id));
    }
    const std::string name = name_line(*keys->signer);
    if (!keys->site_share) {
      fmt::print("executor {}: its identity is right\n{}", to_string(keys->id), name);
      return {};
    }
    const crypto::SitePublicKey& site = *cluster_.directory.sites[keys->id.site].site;
    crypto::SignatureShare share{keys->id.server, keys->site_share->share(kTestMessage)};
    if (!site.shares_prove_themselves()) {
      share.proof = keys->site_share->prove(kTestMessage, share.share);
    }
    if (keys->site_share->epoch() != site.epoch()) {
      fmt::print(
          "server {}: its identity is right; its share is of epoch {}, renewed since\n"
          "  cluster.pub was made (epoch {}): the running site checks it\n{}",
          to_string(keys->id), keys->site_share->epoch(), site.epoch(), name);
      return {};
    }
    if (!site.verify_share(kTestMessage, share)) {
      return bad_input(crypto::share_path(folder) + " does not sign for its site's key");
    }
    shares_.push_back(std::move(share));
    fmt::print("server {}: its identity and its share of the site's key are right\n{}",
               to_string(keys->id), name);
    return {};
  }

  Status check_client(const std::string& folder, const std::string& expected) {
    const auto key = crypto::load_client_key(folder, cluster_, unlock_);
    if (!key) return key.error();
    if (!expected.empty() && key->name != expected) {
      return bad_input(folder + " holds the key of client " + key->name);
    }
    fmt::print("client {}: its identity is right\n", key->name);
    return {};
  }

  // Every run of k neighbours, around the end too: each server takes part, and in each place.
  Status check_combinations(SiteId id) const {
    const crypto::SitePublicKey& site = *cluster_.directory.sites[id].site;
    const std::size_t count = shares_.size();
    if (count < site.threshold()) return {};
    for (std::size_t first = 0; first < count; ++first) {
      std::vector<crypto::SignatureShare> some;
      for (std::size_t i = 0; i < site.threshold(); ++i) {
        some.push_back(shares_[(first + i) % count]);
      }
      const auto signature = site.combine(kTestMessage, some);
      if (!signature) return signature.error();
      if (!site.verify(kTestMessage, *signature)) {
        return bad_input(fmt::format("site {}: {} right shares from server {} on do not combine",
                                     id, site.threshold(), first));
      }
    }
    fmt::print(
        "site {}: {} of {} shares make its signature, whichever run of servers they are of\n", id,
        site.threshold(), count);
    return {};
  }

  const std::string directory_;
  const crypto::Unlock unlock_;
  const std::optional<epochs::Chain> chain_;
  crypto::ClusterKeys cluster_;
  std::vector<crypto::SignatureShare> shares_;  // of the site that is looked at
};

}  // namespace

void add_keys_verify(process::Verb keys, int& exit_code) {
  auto flags = std::make_shared<KeysVerifyFlags>();
  const process::Verb verb = keys.add_subcommand(
      "verify",
      "Check that a key folder is complete and usable.\n"
      "The command checks the file permissions, that the keys belong to the cluster,\n"
      "that the identity key matches cluster.pub, and that the key share signs for the\n"
      "site's key. Given the directory that `steward keygen` wrote, it checks every\n"
      "folder and also that the shares of each site combine into a valid signature. The\n"
      "exit code is 3 if a check fails. With the cluster file, it shows servers' names.");
  verb.add_option("DIR", flags->directory,
                  "The key folder of a server or client, or the directory that `steward\n"
                  "keygen` wrote")
      .required();
  process::add_cluster_option(verb, flags->cluster).required(false);
  process::add_unlock_options(verb, flags->unlock);
  verb.callback([flags, &exit_code] {
    const Status status = Check(flags->directory, flags->unlock, chain_for_names(*flags)).run();
    if (status) fmt::print("all is well\n");
    exit_code = status ? process::kExitOk : process::report(status.error());
  });
}

}  // namespace steward::cli
