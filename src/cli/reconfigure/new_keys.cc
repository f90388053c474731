#include "cli/reconfigure/new_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "cli/reconfigure/difference.h"
#include "config/address.h"
#include "crypto/ed25519_multi.h"
#include "crypto/key_file_io.h"
#include "crypto/plain_site_key.h"
#include "process/chain_file.h"
#include "process/output.h"
#include "process/own_server.h"
#include "protocol/epochs/safety.h"

namespace steward::cli {
namespace {

crypto::ClusterKeys first_keys_of(const epochs::Chain& chain) {
  return {chain.current().config.name, *chain.epochs().front()->keys};
}

// The folder for a share alone may be left from an earlier change.
Status make_directory(const std::string& folder) {
  std::error_code ignored;
  return std::filesystem::is_directory(folder, ignored) ? Status()
                                                        : crypto::make_new_directory(folder);
}

// Other executors find a member of their site in the chain.
bool needs_invitation(const epochs::Chain& chain, const epochs::Proposal& proposal,
                      const epochs::Member& member) {
  const auto is_known_peer = [&](const epochs::Member& other) {
    return other.site == member.site && chain.current().has_member(other.key);
  };
  return member.role == epochs::Role::kExecutor &&
         std::ranges::none_of(proposal.next->members(), is_known_peer);
}

// With the chain, the new party finds the current members by itself.
Status make_key_folder(const std::string& folder, const std::string& keys,
                       const epochs::Chain& chain) {
  Status made = cli::make_key_folder(folder, keys);
  return made ? process::save_in_key_folder(folder, chain) : made;
}

std::string how_to_start(const std::string& folder, const epochs::Member& member) {
  return fmt::format(
      "Move {} to the host of {}, with the cluster file, and run there:\n"
      "  {} --cluster FILE --keys FOLDER --site {} --server {} --data NEW_DIRECTORY",
      folder, config::address_text(member.address),
      member.role == epochs::Role::kTrustedNode ? "steward-trusted" : "steward server",
      member.id.site, member.id.server);
}

}  // namespace

Status make_key_folder(const std::string& folder, const std::string& keys) {
  const auto public_keys = crypto::read_public_file(crypto::cluster_keys_path(keys));
  if (!public_keys) return public_keys.error();
  std::error_code ignored;
  if (std::filesystem::is_directory(folder, ignored))
    std::filesystem::remove(folder, ignored);  // if empty
  if (std::filesystem::exists(folder, ignored)) {
    return bad_input(folder +
                     " is there already, and keys are never overwritten: give a new --out");
  }
  if (Status made = crypto::make_new_directory(folder); !made) return made;
  return crypto::write_new_file(crypto::cluster_keys_path(folder), public_keys->view(),
                                crypto::kPublicFileMode);
}

Result<Bytes> NewKeys::identity() {
  if (!has_unused_keys()) {
    return made_.emplace_back(crypto::Ed25519Signer::generate())->public_key();
  }
  const std::string& text = given_[used_++];
  const auto key = from_hex(text);
  if (key && crypto::Ed25519MultiPublicKey::from_keys(1, {*key})) return *key;
  return bad_input("--public-key " + text + " is no key: give what `steward keys new` has printed");
}

// A list of the identity keys needs no new secret, and also replaces a key that servers share.
Result<crypto::SitePublicKeyPtr> NewKeys::site_key(const ClusterConfig& config, SiteId site,
                                                   const std::vector<Bytes>& servers) {
  const std::string scheme = site_scheme(config, site);
  const std::uint32_t threshold = epochs::threshold_for(config.sites[site]);
  if (is_dry_run_ || scheme == crypto::kEd25519MultiScheme || scheme == crypto::kPlainScheme) {
    auto key = crypto::Ed25519MultiPublicKey::from_keys(threshold, servers);
    if (!key) return key.error();
    return crypto::SitePublicKeyPtr(std::move(*key));
  }
  process::remark("dealing a new {} key for site {}\n", scheme, config.sites[site].name);
  auto deal = crypto::deal_site_key(
      {scheme, static_cast<std::uint32_t>(servers.size()), threshold, config.crypto.rsa_bits});
  if (!deal) return deal.error();
  return deals_.emplace_back(std::move(*deal)).key;
}

const crypto::Ed25519Signer* NewKeys::made_for(BytesView key) const {
  const auto found = std::ranges::find(made_, key, &crypto::Ed25519Signer::public_key);
  return found == made_.end() ? nullptr : found->get();
}

bool NewKeys::has_files(const epochs::Chain& chain, const epochs::Proposal& proposal) const {
  const auto is_invited = [&](const auto& one) { return needs_invitation(chain, proposal, one); };
  return !made_.empty() || !deals_.empty() ||
         std::ranges::any_of(proposal.next->members(), is_invited);
}

struct NewKeys::Output {
  const std::string& directory;
  const std::string& keys;
  const epochs::Chain& chain;
  const epochs::Proposal& proposal;
  ChangeArchives archives;
  std::vector<std::string> instructions = {};
  std::vector<std::string> created = {};  // the paths to remove after a failure

  // Call it before `path` is written. An empty folder counts as new.
  void note(const std::string& path) {
    std::error_code failed;
    const auto status = std::filesystem::symlink_status(path, failed);
    if (status.type() == std::filesystem::file_type::not_found ||
        (is_directory(status) && std::filesystem::is_empty(path, failed))) {
      created.push_back(path);
    }
  }
};

Status NewKeys::write_server(const epochs::Member& member, Output& out) const {
  const Bytes site_key = out.proposal.next->keys->sites[member.id.site].site->identity();
  const auto deal =
      std::ranges::find(deals_, site_key, [](const auto& one) { return one.key->identity(); });
  const crypto::Ed25519Signer* signer = made_for(member.key);
  const std::string folder = crypto::server_folder(out.directory, member.id);
  if (signer == nullptr && deal == deals_.end() &&
      !needs_invitation(out.chain, out.proposal, member)) {
    return out.archives.add_member(member, folder, {});
  }
  const crypto::ClusterKeys first = first_keys_of(out.chain);
  std::vector<std::string> files;
  out.note(folder);
  Status status =
      signer == nullptr ? make_directory(folder) : make_key_folder(folder, out.keys, out.chain);
  if (status && signer != nullptr) {
    files.emplace_back("server.key");
    status =
        crypto::write_server_key(crypto::server_key_path(folder), first, member.id, *signer, {});
  }
  std::string file;
  if (status && member.role == epochs::Role::kExecutor) {
    file = process::invitation_path(folder);
    out.note(file);
    status = crypto::write_new_file(file, out.proposal.signed_change.SerializeAsString(),
                                    crypto::kPublicFileMode);
  } else if (status && deal != deals_.end()) {
    file = crypto::share_path(folder, *deal->key);
    out.note(file);
    status = crypto::ShareFile::create(file, first, member.id, *deal->shares[member.id.server], {});
  }
  if (!status) return status;
  if (!file.empty()) files.push_back(std::filesystem::path(file).filename());
  out.instructions.push_back(signer == nullptr
                                 ? fmt::format("Move {} into the key folder of the server at {}.",
                                               file, config::address_text(member.address))
                                 : how_to_start(folder, member));
  return out.archives.add_member(member, folder, files);
}

Status NewKeys::write_client(const wire::ListedClient& client, Output& out) const {
  const crypto::Ed25519Signer* signer = made_for(client.key());
  if (signer == nullptr) return {};
  const std::string folder = crypto::client_folder(out.directory, client.name());
  out.note(folder);
  Status status = make_key_folder(folder, out.keys, out.chain);
  if (status) {
    status = crypto::write_client_key(crypto::client_key_path(folder), first_keys_of(out.chain),
                                      client.name(), *signer, {});
  }
  out.instructions.push_back(fmt::format("Move {} to the machine of that client.", folder));
  return status ? out.archives.add_client(client, folder, gateway_) : status;
}

Result<std::vector<std::string>> NewKeys::write(const std::string& directory,
                                                const std::string& keys,
                                                const process::OwnClient& own,
                                                const epochs::Proposal& proposal) const {
  if (directory.empty()) return std::vector<std::string>();
  const epochs::Epoch& next = *proposal.next;
  Output out{directory, keys, own.chain, proposal, ChangeArchives(own, keys, next)};
  std::error_code ignored;
  if (!std::filesystem::exists(directory, ignored)) out.note(directory);
  Status status;
  for (const epochs::Member& member : next.members()) {
    if (status) status = write_server(member, out);
  }
  for (const wire::ListedClient& client : next.listed.clients()) {
    if (status) status = write_client(client, out);
  }
  const auto commands = status ? out.archives.write(directory) : status.error();
  if (commands) {
    out.instructions.insert(out.instructions.end(), commands->begin(), commands->end());
    return out.instructions;
  }
  for (const std::string& path : out.created) std::filesystem::remove_all(path, ignored);
  // A change that needs no secret can do without its archives.
  if (has_files(own.chain, proposal)) return commands.error();
  process::remark("warning: no archives were written: {}\n", commands.error().message);
  return std::vector<std::string>();
}

}  // namespace steward::cli
