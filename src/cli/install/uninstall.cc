// `steward uninstall`: removes a server, a gateway or a whole cluster from this machine.

#include <fmt/ranges.h>

#include <algorithm>
#include <fstream>
#include <memory>
#include <sstream>
#include <utility>

#include "cli/commands.h"
#include "cli/founding/founding_record.h"
#include "cli/install/host_archive.h"
#include "cli/install/machine.h"
#include "client/connect/server_poll.h"
#include "process/exit_code.h"

namespace steward::cli {
namespace {

struct UninstallFlags {
  std::string server;
  std::string gateway;
  std::string chain;
  std::string root = "/";
  bool force = false;
  bool all = false;
  bool erase = false;
};

// The longest chain in the machine's files. Only valid links are taken.
std::optional<epochs::Chain> chain_on(const Machine& machine, const std::vector<Party>& parties) {
  const Bytes cluster_file = machine.setting("cluster.toml").value_or("");
  for (const Party& party : parties) {
    auto chain = first_epoch_from(cluster_file, party.key_file("cluster.pub"));
    if (!chain) continue;
    (void)chain->take_file(machine.setting("cluster.chain").value_or(""));
    for (const Party& one : parties) (void)chain->take_file(one.key_file("cluster.chain"));
    return std::move(*chain);
  }
  return std::nullopt;
}

std::string installed_name(const std::optional<epochs::Chain>& chain, const Party& party) {
  if (!party.is_member()) return party.folder();
  if (chain) return permanent_name(*chain, party);
  return party.variable("NAME").empty() ? party.instance : party.variable("NAME");
}

Result<Party> party_to_remove(const UninstallFlags& flags, const std::vector<Party>& parties,
                              const std::optional<epochs::Chain>& chain) {
  const bool is_server = !flags.server.empty();
  const std::string& wanted = is_server ? flags.server : flags.gateway;
  std::vector<std::string> names;
  for (const Party& party : parties) {
    if (party.is_client() || party.is_member() != is_server) continue;
    names.push_back(installed_name(chain, party));
    if (names.back() == wanted || party.instance == wanted) return party;
  }
  return bad_input(fmt::format("this machine has no {} {}{}{}", is_server ? "server" : "gateway",
                               wanted, names.empty() ? "" : ", only ", fmt::join(names, ", ")));
}

bool has_left(const epochs::Chain& chain, const Party& party, const std::string& name) {
  if (party.is_member()) {
    return last_known_member(chain, name).has_value() && !chain.current().member_named(name);
  }
  return std::ranges::any_of(chain.current().listed.clients(), [&name](const auto& client) {
    return client.name() == name && client.role() == wire::ROLE_DISABLED;
  });
}

Status take_chain_file(const std::string& path, epochs::Chain& chain) {
  std::ostringstream content;
  if (!(content << std::ifstream(path, std::ios::binary).rdbuf())) {
    return bad_input("--chain " + path + ": cannot read that file");
  }
  const Status taken = chain.take_file(content.str());
  if (taken) return {};
  return bad_input("--chain " + path +
                   " is damaged or of another cluster: " + taken.error().message);
}

// The members still tell a removed server of later epochs.
void ask_for_newer_epochs(const Party& party, const crypto::Ed25519Signer& signer,
                          epochs::Chain& chain) {
  constexpr Duration kPatience = 3s;
  connect::ServerPoll poll(signer, {.is_guest = party.is_member()});
  for (bool has_grown = true; std::exchange(has_grown, false);) {
    const auto replies = poll.ask(chain.current().members(), chain.request(), kPatience);
    for (const auto& [member, reply] : replies) has_grown = chain.take(reply) || has_grown;
  }
}

// Only a link of the chain proves a removal. A server that no epoch has may be about to join.
Status check_has_left(const UninstallFlags& flags, std::optional<epochs::Chain> chain,
                      const Party& party, const std::string& name) {
  if (!chain) {
    return bad_input(fmt::format(
        "the cluster file or cluster.pub is missing or damaged, so {} may still be in use: check "
        "with `steward cluster show` on the operator's machine, and give --force",
        name));
  }
  if (!flags.chain.empty()) {
    if (Status taken = take_chain_file(flags.chain, *chain); !taken) return taken;
  }
  if (const auto signer = party.signer(); signer && !has_left(*chain, party, name)) {
    ask_for_newer_epochs(party, *signer, *chain);
  }
  if (has_left(*chain, party, name)) return {};
  if (party.is_member() && !last_known_member(*chain, name)) {
    return bad_input(fmt::format(
        "{} has not joined by epoch {}, so its change may be pending. If it was withdrawn, give "
        "--force",
        name, chain->current().number));
  }
  return bad_input(fmt::format(
      "{} still belongs to the cluster in epoch {}, the newest that this machine could learn of. "
      "First {}. If you have done that, give --chain with a copy of the operator's "
      "/etc/steward/cluster.chain, or give --force",
      name, chain->current().number,
      party.is_member() ? "replace or remove it with `steward cluster`"
                        : "run `steward client disable " + name + "`"));
}

Status stop_and_remove_unit(const Machine& machine, const Party& party) {
  if (party.is_client()) return {};
  if (machine.runs_systemd()) {
    if (Status stopped = systemctl({"stop", party.unit()}); !stopped) return stopped;
    // Otherwise `systemctl list-units` would go on showing it.
    if (systemctl({"is-failed", "--quiet", party.unit()})) {
      (void)systemctl({"reset-failed", party.unit()});
    }
  }
  return machine.remove_unit(party);
}

// The names in /var/lib/steward and /etc/steward that are to go, by directory.
using Leftovers = std::vector<std::pair<Directory, std::vector<std::string>>>;

Leftovers files_of(const Machine& machine, const std::vector<Party>& parties, bool with_shared) {
  // The folder of one party may have the name of another's env file.
  const auto is_wanted = [&](const Directory& directory, const std::string& name) {
    const bool is_env_file = name.ends_with(".env") && !directory.child(name);
    return (with_shared && (is_shared_setting(name) || name == kFoundingRecordFile)) ||
           std::ranges::any_of(parties, [&](const Party& party) {
             return name == party.folder() + (is_env_file ? ".env" : "");
           });
  };
  Leftovers leftovers;
  for (const char* relative : {kHomesDirectory, kSettingsDirectory}) {
    const auto directory = machine.open(relative);
    if (!directory) continue;
    std::vector<std::string> names = directory->names();
    std::erase_if(names, [&](const std::string& name) { return !is_wanted(*directory, name); });
    if (!names.empty()) leftovers.emplace_back(*directory, std::move(names));
  }
  return leftovers;
}

Status erase_leftovers(const Leftovers& leftovers) {
  for (const auto& [directory, names] : leftovers) {
    for (const std::string& name : names) {
      if (Status erased = directory.erase(name); !erased) return erased;
    }
  }
  return {};
}

Status check_movable(const Leftovers& leftovers) {
  for (const auto& [directory, names] : leftovers) {
    for (const std::string& name : names) {
      if (!directory.is_mount_point(name)) continue;
      return bad_input(name +
                       " is a mount point, and cannot be moved: unmount it, or give --erase");
    }
  }
  return {};
}

Status move_aside(const Machine& machine, const Leftovers& leftovers) {
  std::string aside;
  const auto is_taken = [&aside](const auto& one) { return one.first.has(aside); };
  for (int number = 1; aside.empty() || std::ranges::any_of(leftovers, is_taken); ++number) {
    aside = fmt::format("old-{}", number);
  }
  for (const auto& [directory, names] : leftovers) {
    const auto target = directory.make_child(aside, 0700);
    if (!target) return target.error();
    for (const std::string& name : names) {
      if (Status moved = directory.move(name, *target); !moved) return moved;
    }
  }
  fmt::print("The cluster's files, keys and data are now in the folder {} of {} and {}.\n", aside,
             machine.path(kSettingsDirectory), machine.path(kHomesDirectory));
  return {};
}

Status remove_cluster(const UninstallFlags& flags, const Machine& machine,
                      const std::vector<Party>& parties) {
  const Leftovers leftovers = files_of(machine, parties, /*with_shared=*/true);
  if (leftovers.empty()) {
    fmt::print("This machine has no cluster.\n");
    return {};
  }
  if (Status movable = flags.erase ? Status() : check_movable(leftovers); !movable) return movable;
  // Gateways come first, so that their last requests are answered.
  for (const Party& party : parties) {
    if (Status removed = stop_and_remove_unit(machine, party); !removed) return removed;
  }
  if (!flags.erase) return move_aside(machine, leftovers);
  if (Status erased = erase_leftovers(leftovers); !erased) return erased;
  fmt::print("The cluster's files, keys and data are erased.\n");
  return {};
}

Status remove_party(const UninstallFlags& flags, const Machine& machine,
                    const std::vector<Party>& parties) {
  const auto chain = chain_on(machine, parties);
  const auto party = party_to_remove(flags, parties, chain);
  if (!party) return party.error();
  const std::string name = installed_name(chain, *party);
  Status done = flags.force ? Status() : check_has_left(flags, chain, *party, name);
  if (done) done = stop_and_remove_unit(machine, *party);
  if (done) done = erase_leftovers(files_of(machine, {*party}, /*with_shared=*/false));
  if (!done) return done;
  fmt::print("{} is uninstalled: {} is {}, and its keys, data and options are erased.\n", name,
             party->unit(), machine.runs_systemd() ? "stopped and disabled" : "disabled");
  return {};
}

Status uninstall(const UninstallFlags& flags) {
  if (!flags.all && flags.server.empty() && flags.gateway.empty()) {
    return bad_input("say what to remove: give --server NAME, --gateway NAME or --all");
  }
  const Machine machine(flags.root);
  const auto parties = machine.parties();
  if (!parties) return parties.error();
  Status done = (flags.all ? remove_cluster : remove_party)(flags, machine, *parties);
  return done && machine.runs_systemd() ? systemctl({"daemon-reload"}) : done;
}

}  // namespace

void add_uninstall(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<UninstallFlags>();
  const process::Verb verb = app.add_subcommand(
      "uninstall",
      "Remove a server, a gateway or the whole cluster from this machine.\n"
      "Run it as root. It stops and disables the unit, and erases its keys, data and\n"
      "options. It refuses a server or gateway that still belongs to the cluster, and\n"
      "asks the servers if this machine has missed a change. Examples:\n"
      "  steward uninstall --server amsterdam-3fa9c1d2\n"
      "  steward uninstall --all");
  const process::Option server =
      verb.add_option("--server", flags->server,
                      "Permanent name of a server, trusted node or executor")
          .not_empty();
  const process::Option gateway = verb.add_option("--gateway", flags->gateway,
                                                  "Name of a gateway's key, such as gateway-boston")
                                      .not_empty()
                                      .excludes(server);
  const process::Option all =
      verb.add_flag("--all", flags->all,
                    "Stop everything, and move the cluster's files, all keys and the data\n"
                    "aside, so that this machine can join another cluster")
          .excludes(server)
          .excludes(gateway);
  verb.add_flag("--erase", flags->erase, "With --all, erase them instead, even an operator's key")
      .needs(all);
  verb.add_option("--chain", flags->chain, "A newer chain file, which proves the removal")
      .not_empty()
      .excludes(all);
  verb.add_flag("--force", flags->force, "Erase it even if it may still belong to the cluster");
  add_root_option(verb, flags->root);
  verb.callback([flags, &exit_code] {
    const Status removed = uninstall(*flags);
    exit_code = removed ? process::kExitOk : process::report(removed.error());
  });
}

}  // namespace steward::cli
