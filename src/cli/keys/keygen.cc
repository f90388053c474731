#include "cli/keys/keygen.h"

#include <fmt/core.h>
#include <unistd.h>

#include <cstdio>
#include <memory>

#include "cli/commands.h"
#include "cli/out_file.h"
#include "config/rules.h"
#include "process/exit_code.h"
#include "process/group_keys_option.h"
#include "process/options.h"
#include "process/output.h"
#include "process/unlock.h"
#include "steward/cluster_config.h"
#include "wire/founding_advice.h"

namespace steward::cli {
namespace {

struct KeygenFlags {
  std::string cluster;
  std::string out;
  crypto::ClusterKeySpec spec;
  bool ask_passphrase = false;
  std::string passphrase_file;
  std::string keyfile;
};

crypto::SiteKeySpec spec_of(const ClusterConfig& config, SiteId id) {
  const SiteConfig& site = config.sites[id];
  crypto::SiteKeySpec spec;
  spec.scheme = site_scheme(config, id);
  spec.servers = static_cast<std::uint32_t>(site.servers.size());
  spec.executors = static_cast<std::uint32_t>(site.executors.size());
  spec.rsa_bits = config.crypto.rsa_bits;
  // Servers that only crash hold the site's key whole.
  if (site.protocol == LocalProtocol::kPbft) spec.threshold = site.quorums().quorum();
  return spec;
}

// One line that is rewritten on a terminal; one line a site elsewhere.
crypto::KeygenProgress show_progress(const ClusterConfig& config) {
  const bool terminal = isatty(STDERR_FILENO) != 0;
  return [&config, terminal](SiteId site, std::uint64_t candidates) {
    const std::string& name = config.sites[site].name;
    if (terminal && candidates == 0) {
      process::remark("\r\x1b[Ksite {} ({} of {})", name, site + 1, config.sites.size());
    } else if (terminal) {
      process::remark("\rsite {} ({} of {}): searching safe primes, {} candidates tried   ", name,
                      site + 1, config.sites.size(), candidates);
    } else if (candidates == 0) {
      process::remark("site {} ({} of {})\n", name, site + 1, config.sites.size());
    }
  };
}

// Null when the keys are to be unprotected.
Result<crypto::FileSecretPtr> protection_of(const KeygenFlags& flags) {
  if (flags.ask_passphrase) return process::ask_new_passphrase();
  if (!flags.keyfile.empty()) return crypto::read_keyfile(flags.keyfile);
  if (flags.passphrase_file.empty()) return crypto::FileSecretPtr();
  return process::read_new_passphrase(flags.passphrase_file);
}

int run(const KeygenFlags& flags) {
  const auto config = load_cluster_config(flags.cluster);
  if (!config) return process::report(config.error());
  if (Status usable = check_new_cluster(*config, flags.cluster); !usable) {
    return process::report(usable.error());
  }
  if (Status plain = check_no_link(flags.out); !plain) return process::report(plain.error());
  const auto protection = protection_of(flags);
  if (!protection) return process::report(protection.error());
  crypto::ClusterKeySpec spec = flags.spec;
  spec.operators.emplace_back("operator");
  const Status status = make_keys(*config, spec, flags.out, *protection);
  if (!status) return process::report(status.error());
  fmt::print(
      "Keys of cluster '{0}' are in {1}, {2}.\n"
      "1. Print {1}/fingerprints.txt.\n"
      "2. Hand each server its folder server-SITE-SERVER, each gateway and operator its folder\n"
      "   client-NAME, nobody anything else. Each runs `steward keys show FOLDER` where the "
      "folder\n"
      "   arrived and compares the cluster id with the printed sheet, or over a telephone.\n"
      "3. Destroy {1}: nobody but a server may hold its part of a site's key.\n"
      "4. Start the servers, and run `steward cluster found` as an operator. Do this only once:\n"
      "   {3}.\n",
      config->name, flags.out,
      *protection == nullptr ? "not protected by a passphrase (see --passphrase)" : "protected",
      wire::kFoundingAdvice);
  return process::kExitOk;
}

}  // namespace

Status check_new_cluster(const ClusterConfig& config, const std::string& source) {
  const auto describe = [&source](const config::Violation& one) {
    return fmt::format("{}: key '{}': {}", source, one.key, one.reason);
  };
  if (const auto bad = config::find_unusable_address(config)) return bad_input(describe(*bad));
  if (const auto bad = config::find_bad_address(config)) {
    process::remark("warning: {}\n", describe(*bad));
  }
  if (const auto bad = config::find_oversized_view_change(config)) {
    process::remark(
        "warning: {}, so Byzantine sites could keep the others from replacing the leader site: "
        "choose a shorter interval\n",
        describe(*bad));
  }
  return {};
}

Status make_keys(const ClusterConfig& config, crypto::ClusterKeySpec spec, const std::string& out,
                 const crypto::FileSecretPtr& protection) {
  spec.cluster = config.name;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    spec.sites.push_back(spec_of(config, site));
    spec.clients.push_back("gateway-" + config.sites[site].name);
  }
  const Status status = crypto::generate_cluster_keys(spec, out, protection, show_progress(config));
  if (isatty(STDERR_FILENO) != 0) process::remark("\n");
  return status;
}

void add_role_options(process::Verb verb, crypto::ClusterKeySpec& spec) {
  verb.add_option("--operators-needed", spec.operators_needed,
                  "How many operators must approve each admin command and change. With\n"
                  "more than one, no operator's key has any right to data")
      .show_default();
  verb.add_option("--auditor", spec.auditors,
                  "Name of a client that may read everything and take snapshots, but can\n"
                  "change nothing. Give such a key to a backup host too");
}

void add_keygen(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<KeygenFlags>();
  const process::Verb verb = app.add_subcommand(
      "keygen",
      "Generate all keys of a cluster (the key ceremony).\n"
      "Run this once, on a machine that you trust. It writes a folder for each server\n"
      "(server-SITE-SERVER) and each client (client-NAME), which contains only that\n"
      "party's secrets. It also writes the public files: cluster.pub, fingerprints.txt\n"
      "for you to print, and each site's public key as PEM if its scheme has that form.\n"
      "The clients are 'operator', one 'gateway-SITE' for each site, and those that you\n"
      "name. A PBFT site gets a key that only a quorum of its servers can sign with;\n"
      "the cluster file selects the scheme. Generating an RSA key takes seconds at 2048\n"
      "bits and minutes at 4096.");
  process::add_cluster_option(verb, flags->cluster);
  verb.add_option("--out", flags->out,
                  "Directory to create for the keys. If it exists, it must be empty")
      .required();
  verb.add_option("--client", flags->spec.clients, "Name of an additional client");
  verb.add_option("--operator", flags->spec.operators,
                  "Name of an additional client that may run admin commands");
  add_role_options(verb, flags->spec);
  const process::Option ask =
      verb.add_flag("--passphrase", flags->ask_passphrase,
                    "Ask for a passphrase and encrypt all secret files with it");
  const process::Option file =
      verb.add_option("--passphrase-file", flags->passphrase_file,
                      "Encrypt all secret files with the passphrase on the first line of\n"
                      "this file (mode 0600)");
  const process::Option keyfile =
      verb.add_option("--keyfile", flags->keyfile,
                      "Encrypt all secret files with the contents of this file (mode 0600,\n"
                      "at least 32 bytes)");
  ask.excludes(file).excludes(keyfile);
  file.excludes(keyfile);
  process::add_group_keys_option(verb);
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
