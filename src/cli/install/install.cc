// `steward install`: unpacks the archives of `steward init` and of changes, and starts their units.

#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>

#include "cli/commands.h"
#include "cli/install/host_archive.h"
#include "cli/install/machine.h"
#include "config/address.h"
#include "crypto/key_file_io.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "protocol/epochs/chain_size.h"

namespace steward::cli {
namespace {

struct InstallFlags {
  std::vector<std::string> archives;
  std::string root = "/";
  bool no_start = false;
};

struct CheckedArchive {
  std::string source;
  HostArchive content;
  epochs::Chain chain;
};

// zlib passes on what is not compressed. The limits apply to the decompressed bytes.
Result<Bytes> read_archive_file(const std::string& path, const std::string& source) {
  constexpr std::size_t kLargest = 4 * epochs::kMaxChainBytes;
  constexpr std::size_t kLargestGzipMiB = 32;
  constexpr unsigned kBlockBytes = 1 << 16;
  const std::unique_ptr<gzFile_s, int (*)(gzFile)> file(
      path == "-" ? gzdopen(::dup(STDIN_FILENO), "rb") : gzopen(path.c_str(), "rbe"), &gzclose);
  Bytes content;
  std::array<char, kBlockBytes> block{};
  int state = file ? Z_OK : Z_ERRNO;
  while (state == Z_OK) {
    const int got = gzread(file.get(), block.data(), kBlockBytes);
    gzerror(file.get(), &state);
    if (got == 0 && state == Z_OK) return content;
    const auto size = static_cast<std::size_t>(std::max(got, 0));
    if (content.size() + size > kLargest) return bad_input(source + " is too large for an archive");
    if (content.size() + size > (kLargestGzipMiB << 20) && gzdirect(file.get()) == 0) {
      return bad_input(
          fmt::format("{} expands to more than {} MiB: if that is right, decompress it first",
                      source, kLargestGzipMiB));
    }
    content.append(block.data(), size);
  }
  if (state != Z_ERRNO) return bad_input(source + " is damaged: it cannot be decompressed");
  return bad_input(fmt::format("cannot read {}: {}", source, std::strerror(errno)));
}

Result<CheckedArchive> load_archive(const std::string& path) {
  const std::string source = path == "-" ? "the standard input" : path;
  const auto refusal = [&source](const Error& error) {
    return bad_input(fmt::format("{} is not an archive of `steward init` or of a change: {}",
                                 source, error.message));
  };
  const auto tar = read_archive_file(path, source);
  if (!tar) return tar.error();
  auto archive = decode_archive(*tar);
  if (!archive) return refusal(archive.error());
  auto chain = first_epoch_from(archive->settings.at("cluster.toml"),
                                archive->parties.front().key_file("cluster.pub"));
  if (!chain) return refusal(chain.error());
  for (const Party& party : archive->parties) {
    if (cluster_id_of(party) != chain->cluster_id()) {
      return refusal(bad_input("its key folders belong to different clusters"));
    }
    if (const auto file = damaged_secret_of(party)) {
      return bad_input(
          fmt::format("{}/{} in {} is damaged or belongs elsewhere: use the original archive",
                      party.key_folder(), *file, source));
    }
  }
  if (const auto file = archive->settings.extract("cluster.chain")) {
    if (Status taken = chain->take_file(file.mapped()); !taken) return refusal(taken.error());
  }
  return CheckedArchive{source, std::move(*archive), std::move(*chain)};
}

// The installation of one archive. Nothing is written until all of it has been checked.
class Installation {
 public:
  Installation(const Machine& machine, const CheckedArchive& archive, std::vector<Party> installed,
               bool controls_units)
      : machine_(machine),
        archive_(archive),
        installed_(std::move(installed)),
        controls_units_(controls_units),
        chain_(archive.chain) {}

  // Returns the parties that it has written to.
  Result<std::vector<Party>> run() {
    if (Status same = check_cluster(); !same) return same.error();
    if (Status taken = take_longest_chain(); !taken) return taken.error();
    auto parties = choose_parties();
    if (!parties) return parties;
    const bool has_service = !std::ranges::all_of(*parties, &Party::is_client);
    const auto user = has_service ? machine_.service_user() : std::optional<FileOwner>();
    if (!user) return user.error();
    if (Status written = write_settings(); !written) return written.error();
    for (const Party& party : *parties) {
      Status done = write_keys(party, party.is_client() ? std::nullopt : *user);
      if (done && !party.environment.empty()) done = write_unit(party);
      if (!done) return done.error();
      tell_of(party);
    }
    return parties;
  }

 private:
  Error other_cluster(const std::string& evidence) const {
    return bad_input(fmt::format(
        "{} is of another cluster than {}. If this machine is to leave that cluster, run "
        "`steward uninstall --all`, which moves its files aside, and install the archive again",
        archive_.source, machine_.path(evidence)));
  }

  // The cluster file may have been edited, so it counts only where there are no keys.
  Status check_cluster() const {
    bool is_known = false;
    for (const Party& party : installed_) {
      const auto id = cluster_id_of(party);
      if (id && *id != chain_.cluster_id()) return other_cluster(party.key_folder());
      is_known = is_known || id.has_value();
    }
    const auto file = machine_.setting("cluster.toml");
    if (!file || *file == archive_.content.settings.at("cluster.toml")) return {};
    if (!is_known) return other_cluster("etc/steward/cluster.toml");
    process::remark("note: this machine keeps its cluster.toml, which differs from that of {}\n",
                    archive_.source);
    return {};
  }

  Status take_longest_chain() {
    const epochs::Epoch& first = *chain_.epochs().front();
    epochs::Chain own(first.config, first.keys);
    const Bytes file = machine_.setting("cluster.chain").value_or("");
    if (!file.empty() && !own.take_file(file)) {
      return bad_input(fmt::format(
          "{}/cluster.chain is damaged or of another cluster: remove it, and install the archive "
          "again",
          machine_.path(kSettingsDirectory)));
    }
    epoch_of_file_ = own.current().number;
    if (epoch_of_file_ > chain_.current().number) chain_ = own;
    // A unit can save the chain only in its key folder. Only valid links are taken.
    for (const Party& party : installed_) (void)chain_.take_file(party.key_file("cluster.chain"));
    return {};
  }

  // In an archive, an instance of numbers always means the member of epoch 0.
  std::string name_in_archive(const Party& party) const {
    const epochs::Epoch& first = *chain_.epochs().front();
    for (const epochs::Member& member : first.members()) {
      if (member_party(first, member, "").folder() == party.folder()) return member.name();
    }
    return party.instance;
  }

  const Party* installed_member(const std::string& name) const {
    const auto found = std::ranges::find_if(installed_, [&](const Party& party) {
      return party.is_member() && permanent_name(chain_, party) == name;
    });
    return found == installed_.end() ? nullptr : &*found;
  }

  // Two servers with one key count as a Byzantine server.
  Status check_has_not_moved(const Party& party, const std::string& name) const {
    const auto now = chain_.current().member_named(name);
    const auto listed = archive_.chain.current().member_named(name);
    const auto then = listed ? listed->address : config::parse_endpoint(party.variable("ADDRESS"));
    if (!now || !then || now->address.host == then->host || machine_.is_enabled(party)) return {};
    return bad_input(fmt::format(
        "{} has moved to {} since {} was written, and must not run twice: copy its folder to move "
        "it again, or replace it",
        name, config::address_text(now->address), archive_.source));
  }

  // Only a server that is new, both to the cluster and to this machine, replaces another. The
  // machine may not know yet how the other's change has ended.
  Status check_may_take_address(const Party& party, const std::string& name) const {
    if (!chain_.current().member_named(name) && !machine_.was_disabled(party)) return {};
    for (const Party& other : others_at_address_of(party)) {
      const std::string its_name = permanent_name(chain_, other);
      const bool has_left =
          last_known_member(chain_, its_name) && !chain_.current().member_named(its_name);
      if (has_left || !machine_.is_enabled(other)) continue;
      return bad_input(fmt::format(
          "{0} now has the address of {1}, so {2} may be out of date. If `steward cluster show` "
          "says that {1} is to run, first run `systemctl disable --now {3}`",
          its_name, name, archive_.source, other.unit()));
    }
    return {};
  }

  // Returns the party with the folder that it has on this machine, or why it does not belong here.
  Result<Party> place(Party party) const {
    if (!party.is_member()) return party;
    const std::string name = name_in_archive(party);
    const std::uint32_t epoch = chain_.current().number;
    if (epoch > archive_.chain.current().number && !chain_.current().member_named(name)) {
      return bad_input(fmt::format(
          "{} is not a member in epoch {}, because it was removed or its change was withdrawn",
          name, epoch));
    }
    const Party* present = installed_member(name);
    if (present != nullptr && present->folder() != party.folder()) {
      party.instance = present->instance;
      party.environment.clear();
    }
    if (!party.environment.empty()) {
      Status fresh = check_has_not_moved(party, name);
      if (fresh) fresh = check_may_take_address(party, name);
      return fresh ? Result<Party>(std::move(party)) : fresh.error();
    }
    if (present != nullptr) return party;
    return bad_input(fmt::format(
        "{} has only new files for the key folder of {}, which is not installed on this machine",
        archive_.source, name));
  }

  Status check_key(const Party& party) const {
    const auto folder = machine_.key_folder(party);
    if (!folder && folder.error().code != ErrorCode::kNotFound) return folder.error();
    const auto present = std::ranges::find(installed_, party.folder(), &Party::folder);
    const auto own = present == installed_.end() ? nullptr : present->signer();
    const auto given = party.signer();
    if (own && given && own->public_key() != given->public_key()) {
      return bad_input(fmt::format(
          "{} has another key than {}, and keys are never overwritten: if the installed key is no "
          "longer needed, remove that folder first",
          machine_.path(party.key_folder()), archive_.source));
    }
    if (given && !own && folder && folder->has(party.is_member() ? "server.key" : "client.key")) {
      fmt::print(
          "The key in {} is encrypted or damaged, and stays. It may differ from that of {}, so "
          "keep the archive until `steward keys verify` accepts the folder.\n",
          machine_.path(party.key_folder()), archive_.source);
    }
    const bool has_key = party.keys.contains("server.key") || (folder && folder->has("server.key"));
    if (has_key || !party.is_member()) return {};
    return bad_input(fmt::format(
        "{} has no key for {}: first move the folder that `steward keys new` has made to {}",
        archive_.source, party.instance, machine_.path(party.key_folder())));
  }

  Result<std::vector<Party>> choose_parties() const {
    std::vector<Party> chosen;
    std::vector<std::string> reasons;
    for (const Party& party : archive_.content.parties) {
      auto placed = place(party);
      if (!placed) {
        reasons.push_back(placed.error().message);
        continue;
      }
      if (Status usable = check_key(*placed); !usable) return usable.error();
      chosen.push_back(std::move(*placed));
    }
    if (chosen.empty()) return bad_input(fmt::format("{}", fmt::join(reasons, "; ")));
    for (const std::string& reason : reasons) process::remark("warning: skipped: {}\n", reason);
    return chosen;
  }

  Status write_settings() const {
    const auto settings = machine_.make(kSettingsDirectory);
    if (!settings) return settings.error();
    for (const auto& [file, content] : archive_.content.settings) {
      if (Status added = settings->add(file, content, crypto::kPublicFileMode); !added)
        return added;
    }
    if (chain_.current().number == epoch_of_file_) return {};
    return settings->replace("cluster.chain", chain_.to_file(), crypto::kPublicFileMode);
  }

  // An existing key folder keeps its owner. If that is root, systemd gives it to the unit's user.
  Result<Directory> make_key_folder_of(const Party& party,
                                       const std::optional<FileOwner>& owner) const {
    const auto above = machine_.make(party.is_client() ? kSettingsDirectory : kHomesDirectory);
    if (!above) return above.error();
    auto home = above->make_child(party.folder(), 0700);
    if (!home || party.is_client()) return home;
    if (Status given = home->has("keys") ? Status() : home->give_to(owner); !given) {
      return given.error();
    }
    auto keys = home->make_child("keys", 0700);
    if (!keys || !keys->names().empty()) return keys;
    const Status given = keys->give_to(owner);
    return given ? keys : given.error();
  }

  Status write_keys(const Party& party, const std::optional<FileOwner>& owner) const {
    const auto folder = make_key_folder_of(party, owner);
    if (!folder) return folder.error();
    for (const auto& [file, content] : party.keys) {
      const unsigned mode = mode_of_key_file(file);
      Status written = file == "invitation" ? folder->replace(file, content, mode, owner)
                                            : folder->add(file, content, mode, owner);
      if (!written) return written;
    }
    return {};
  }

  Status write_unit(const Party& party) const {
    const auto settings = machine_.open(kSettingsDirectory);
    if (!settings) return settings.error();
    Status done =
        settings->add(party.folder() + ".env", party.environment, crypto::kPublicFileMode);
    if (done && party.is_member()) done = retire_predecessors(party);
    return done ? machine_.enable(party, name_in_archive(party)) : done;
  }

  // The chain lacks a member whose change is pending or was withdrawn.
  std::string address_of(const Party& party, const std::string& name) const {
    const auto member = last_known_member(chain_, name);
    return member ? config::address_text(member->address) : party.variable("ADDRESS");
  }

  std::vector<Party> others_at_address_of(const Party& party) const {
    const std::string address = address_of(party, name_in_archive(party));
    std::vector<Party> others;
    for (const Party& other : installed_) {
      if (!other.is_member() || other.folder() == party.folder() || address.empty()) continue;
      if (address_of(other, permanent_name(chain_, other)) == address) others.push_back(other);
    }
    return others;
  }

  Status retire_predecessors(const Party& party) const {
    const std::string address = address_of(party, name_in_archive(party));
    for (const Party& old : others_at_address_of(party)) {
      const std::string name = permanent_name(chain_, old);
      if (Status retired = retire(old, name, address); !retired) return retired;
      const std::string options = old.variable("OPTIONS");
      if (options.size() > 2 && options != party.variable("OPTIONS")) {
        fmt::print("It had OPTIONS={}. Copy what you still need into {}/{}.env.\n", options,
                   machine_.path(kSettingsDirectory), party.folder());
      }
    }
    return {};
  }

  Status retire(const Party& old, const std::string& name, const std::string& address) const {
    Status done = machine_.disable(old);
    if (done && controls_units_) done = systemctl({"stop", old.unit()});
    if (!done) return done;
    fmt::print(
        "{} had the address {}, so {} is now {}.\n"
        "When the change is in force, erase its keys and data:\n  steward uninstall --server {}\n",
        name, address, old.unit(),
        controls_units_ ? "stopped and disabled" : "disabled; stop it if it runs", name);
    return {};
  }

  void tell_of(const Party& party) const {
    const std::string folder = machine_.path(party.key_folder());
    if (party.is_client()) {
      fmt::print("The key of client {} is in {}.{}\n", party.instance, folder,
                 party.instance == "operator"
                     ? ""
                     : fmt::format(" Commands use it with --client {}.", party.instance));
    } else if (party.environment.empty()) {
      fmt::print("The new files are in {}.\n", folder);
    } else {
      fmt::print("{} is installed as {}.\n",
                 party.is_member() ? name_in_archive(party) : party.folder(), party.unit());
    }
  }

  const Machine& machine_;
  const CheckedArchive& archive_;
  const std::vector<Party> installed_;
  const bool controls_units_;
  epochs::Chain chain_;              // the longest that the archive or the machine has
  std::uint32_t epoch_of_file_ = 0;  // in /etc/steward/cluster.chain
};

// The start of a target succeeds even if units that it wants have failed.
Status start_units(const std::set<std::string>& units) {
  Status started = systemctl({"daemon-reload"});
  if (started) started = systemctl({"enable", "--quiet", "--now", "steward.target"});
  if (!started) return started;
  for (const std::string& unit : units) {
    if (systemctl({"is-active", "--quiet", unit})) {
      fmt::print("{} is running.\n", unit);
    } else {
      started =
          Error{ErrorCode::kIo,
                fmt::format("{0} is installed but not running: see `journalctl -u {0}`", unit)};
    }
  }
  return started;
}

Status install_archives(const InstallFlags& flags) {
  std::vector<CheckedArchive> archives;
  for (const std::string& path : flags.archives) {
    auto archive = load_archive(path);
    if (!archive) return archive.error();
    archives.push_back(std::move(*archive));
    if (archives.back().chain.cluster_id() != archives.front().chain.cluster_id()) {
      return bad_input(
          fmt::format("{} and {} are of different clusters, and a machine has only one",
                      archives.front().source, archives.back().source));
    }
  }
  ::umask(022);
  const Machine machine(flags.root);
  const bool controls_units = !flags.no_start && machine.runs_systemd();
  std::set<std::string> units;
  for (const CheckedArchive& archive : archives) {
    auto installed = machine.parties();
    if (!installed) return installed.error();
    const auto parties =
        Installation(machine, archive, std::move(*installed), controls_units).run();
    if (!parties) return parties.error();
    for (const Party& party : *parties) {
      if (!party.is_client()) units.insert(party.unit());
    }
  }
  if (units.empty()) return {};
  // A later archive may have replaced the member of an earlier one.
  const auto wanted = machine.open(kWantedDirectory);
  std::erase_if(units, [&wanted](const auto& unit) { return !wanted || !wanted->has(unit); });
  if (controls_units) return start_units(units);
  fmt::print(
      "Nothing was started. Under systemd, this starts the units:\n"
      "  systemctl daemon-reload && systemctl enable --now steward.target\n");
  return {};
}

}  // namespace

void add_install(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<InstallFlags>();
  const process::Verb verb = app.add_subcommand(
      "install",
      "Install archives on this machine, and start what they contain.\n"
      "Run it as root, with archives of `steward init` or of a change. It overwrites no\n"
      "key and no options, so you can repeat it. If a new server takes the address of\n"
      "one on this machine, the old unit is stopped and disabled. Examples:\n"
      "  steward install host-10.0.0.1.tar\n"
      "  ssh root@10.0.0.1 steward install - < cluster/host-10.0.0.1.tar");
  verb.add_option("ARCHIVE", flags->archives, "An archive, or - for the standard input").required();
  verb.add_flag("--no-start", flags->no_start,
                "Only unpack. This is the default where systemd is not running");
  add_root_option(verb, flags->root);
  verb.callback([flags, &exit_code] {
    const Status installed = install_archives(*flags);
    exit_code = installed ? process::kExitOk : process::report(installed.error());
  });
}

}  // namespace steward::cli
