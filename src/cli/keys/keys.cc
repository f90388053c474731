#include "cli/keys/keys.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <memory>

#include "cli/commands.h"
#include "crypto/fingerprint.h"
#include "process/exit_code.h"
#include "process/unlock.h"

namespace steward::cli {
namespace {

// What a file says of itself may be anything: only plain characters reach the terminal.
std::string printable(const std::string& text) {
  std::string out = text.substr(0, 80);
  for (char& c : out) {
    if (c < ' ' || c > '~') c = '?';
  }
  return out;
}

const char* name_of(crypto::SecretKind kind) {
  return kind == crypto::SecretKind::kKeyfile ? "a keyfile" : "a passphrase";
}

Status show_secret(const std::string& path) {
  const auto facts = crypto::read_key_file_facts(path);
  if (!facts) return facts.error();
  fmt::print("{}\n", path);
  for (const auto& [name, value] : facts->label) {
    fmt::print("  {:<14}{}\n", printable(name), printable(value));
  }
  fmt::print("  {:<14}{}\n", "protected",
             facts->is_protected ? name_of(facts->protected_by) : "no");
  return {};
}

Status show_cluster(const std::string& path) {
  const auto cluster = crypto::load_cluster_keys(path);
  if (!cluster) return cluster.error();
  fmt::print("{}\n{}", path, crypto::fingerprint_sheet(*cluster));
  return {};
}

Status show_file(const std::string& path) {
  const bool is_public = std::filesystem::path(path).extension() == ".pub";
  return is_public ? show_cluster(path) : show_secret(path);
}

Status show(const std::string& path) {
  std::error_code failed;
  if (!std::filesystem::is_directory(path, failed)) return show_file(path);
  Status cluster = show_cluster(crypto::cluster_keys_path(path));
  if (!cluster) return cluster;
  std::vector<std::string> files = later_shares_in(path);
  files.insert(files.begin(), {crypto::server_key_path(path), crypto::share_path(path),
                               crypto::client_key_path(path)});
  for (const std::string& file : files) {
    if (!std::filesystem::exists(file, failed)) continue;
    fmt::print("\n");
    if (Status status = show_secret(file); !status) return status;
  }
  return {};
}

struct ProtectFlags {
  std::vector<std::string> files;
  process::UnlockFlags current;
  bool remove = false;
  std::string passphrase_file;
  std::string keyfile;
};

Result<crypto::FileSecretPtr> new_protection(const ProtectFlags& flags) {
  if (flags.remove) return crypto::FileSecretPtr();
  if (!flags.passphrase_file.empty()) return process::read_new_passphrase(flags.passphrase_file);
  if (!flags.keyfile.empty()) return crypto::read_keyfile(flags.keyfile);
  return process::ask_new_passphrase();
}

int protect(const ProtectFlags& flags) {
  const auto protection = new_protection(flags);
  if (!protection) return process::report(protection.error());
  const crypto::Unlock unlock = process::make_unlock(flags.current);
  for (const std::string& file : flags.files) {
    const auto key = *protection == nullptr ? nullptr : crypto::SealingKey::derive(**protection);
    if (Status status = crypto::protect_key_file(file, unlock, key); !status) {
      return process::report(status.error());
    }
    fmt::print("{} is {}\n", file,
               key == nullptr ? "not protected any more"
                              : "protected with " + std::string(name_of((*protection)->kind)));
  }
  return process::kExitOk;
}

}  // namespace

std::vector<std::string> later_shares_in(const std::string& folder) {
  std::vector<std::string> files;
  std::error_code failed;
  for (std::filesystem::directory_iterator entry(folder, failed), end; !failed && entry != end;
       entry.increment(failed)) {
    const std::string name = entry->path().filename();
    if (name.starts_with("site-") && name.ends_with(".share")) files.push_back(entry->path());
  }
  std::ranges::sort(files);
  return files;
}

void add_keys_show(process::Verb keys, int& exit_code) {
  auto path = std::make_shared<std::string>();
  const process::Verb verb = keys.add_subcommand(
      "show",
      "Describe a key folder or a key file.\n"
      "The output shows the cluster, fingerprints, signature schemes and thresholds,\n"
      "the epochs of key shares, and whether the files are encrypted. It never includes\n"
      "a secret, and no passphrase is needed. To check that you received the right\n"
      "keys, compare the cluster id with the one in the printed fingerprints.txt.");
  verb.add_option("PATH", *path,
                  "The key folder of a server or client, the directory that `steward\n"
                  "keygen` wrote, or one key file")
      .required();
  verb.callback([path, &exit_code] {
    const Status status = show(*path);
    exit_code = status ? process::kExitOk : process::report(status.error());
  });
}

void add_keys_protect(process::Verb keys, int& exit_code) {
  auto flags = std::make_shared<ProtectFlags>();
  const process::Verb verb = keys.add_subcommand(
      "protect",
      "Set, change or remove the encryption of secret key files.\n"
      "Give the current secret with --passphrase-file or --keyfile. Give the new one\n"
      "with --new-passphrase-file or --new-keyfile, or use --none. The command asks on\n"
      "the terminal for a passphrase that you do not give. It replaces each file\n"
      "atomically and overwrites the old contents, as far as the disk allows.");
  verb.add_option("FILES", flags->files,
                  "The files to change: server.key, site.share or client.key")
      .required();
  process::add_unlock_options(verb, flags->current);
  const process::Option file =
      verb.add_option("--new-passphrase-file", flags->passphrase_file,
                      "File whose first line is the new passphrase (mode 0600)");
  const process::Option keyfile =
      verb.add_option("--new-keyfile", flags->keyfile,
                      "File whose contents are the new encryption key (mode 0600, at least\n"
                      "32 bytes)");
  const process::Option none =
      verb.add_flag("--none", flags->remove, "Store the files unencrypted");
  none.excludes(file).excludes(keyfile);
  file.excludes(keyfile);
  verb.callback([flags, &exit_code] { exit_code = protect(*flags); });
}

void add_keys(process::Verb app, int& exit_code) {
  const process::Verb keys =
      app.add_subcommand("keys", "Inspect, verify and encrypt key files, and renew key shares.");
  keys.require_subcommand();
  add_keys_show(keys, exit_code);
  add_keys_verify(keys, exit_code);
  add_keys_protect(keys, exit_code);
  add_keys_new(keys, exit_code);
  add_keys_refresh(keys, exit_code);
  add_keys_redeal(keys, exit_code);
  add_keys_test_signature(keys, exit_code);
  add_keys_verify_signature(keys, exit_code);
}

}  // namespace steward::cli
