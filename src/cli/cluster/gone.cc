#include <fmt/core.h>

#include <algorithm>
#include <limits>
#include <memory>

#include "cli/client/operator_client.h"
#include "cli/client/witnesses.h"
#include "cli/commands.h"
#include "cli/status/recovery_status.h"
#include "process/cluster_keys.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "process/output.h"
#include "process/server_names.h"
#include "server/runtime/waits.h"
#include "wire/signing.h"

namespace steward::cli {
namespace {

constexpr std::uint32_t kWholeSite = std::numeric_limits<std::uint32_t>::max();

struct GoneFlags {
  OperatorOptions connection;
  std::uint32_t site = 0;
  std::uint32_t server = kWholeSite;
  process::TypedServer typed;
};

class GoneCommand {
 public:
  GoneCommand(const GoneFlags& flags, const epochs::Epoch& epoch)
      : flags_(flags), epoch_(epoch), config_(epoch.config), is_site_(flags.server == kWholeSite) {}

  Result<std::string> run() const {
    wire::ClientMessage request;
    request.mutable_status_request()->set_id(1);
    const auto before = ask(all_servers(config_), request);
    if (!before) return before.error();
    if (is_running(*before)) {
      return bad_input(name() + " answers, so it is not gone: repair the network between it and " +
                       "the servers that wait");
    }
    const std::set<ServerId> waiting = waiting_in(*before);
    if (waiting.empty()) {
      if (before->empty()) return Error{ErrorCode::kUnavailable, "no server answers"};
      return fmt::format("No server that answers is waiting for {}.", name());
    }
    if (std::ranges::none_of(waiting, [&](ServerId id) { return helps(before->at(id)); })) {
      return bad_input(
          "the waiting servers hear no quorum, which no statement can replace: start or reconnect "
          "the peers that `steward status` names");
    }
    if (Status made = make_statement(*before, *request.mutable_gone_request()); !made) {
      return made.error();
    }
    const auto after = ask({waiting.begin(), waiting.end()}, request);
    if (!after) return after.error();
    std::set<ServerId> missed = waiting_in(*after);
    if (const auto needed = epoch_.keys->operators_needed; needed > 1 && !missed.empty()) {
      return Error{
          ErrorCode::kUnhealthy,
          fmt::format(
              "the wait of {} goes on until {} operators have run this command. A server that "
              "restarts forgets their statements",
              process::labels_of(epoch_, missed), needed)};
    }
    for (const ServerId id : waiting) {
      if (!after->contains(id)) missed.insert(id);
    }
    if (!missed.empty()) {
      return Error{ErrorCode::kUnavailable, "the statement did not reach " +
                                                process::labels_of(epoch_, missed) +
                                                ": run this command again"};
    }
    return fmt::format(
        "{} no longer wait for {}. Do not erase its disks, because it can return with them.",
        process::labels_of(epoch_, waiting), name());
  }

 private:
  std::string name() const {
    return is_site_ ? "site " + config_.sites[flags_.site].name
                    : "server " + epoch_.member({flags_.site, flags_.server}).label();
  }

  Result<Statuses> ask(const std::vector<ServerId>& servers,
                       const wire::ClientMessage& request) const {
    auto heard = ask_servers(flags_.connection, config_, servers, request,
                             [](const auto& message) { return message.has_status_reply(); });
    if (!heard) return heard.error();
    Statuses statuses;
    for (const auto& [id, message] : heard->answers) statuses[id] = message.status_reply();
    return without_executors(config_, std::move(statuses));
  }

  bool is_running(const Statuses& statuses) const {
    return is_site_ ? can_confirm(config_, statuses, flags_.site)
                    : can_confirm(statuses, {flags_.site, flags_.server});
  }

  bool helps(const wire::StatusReply& waiting) const {
    return is_site_ ? runtime::gone_helps_with_sites(config_, waiting)
                    : runtime::gone_helps_with_servers(config_.sites[flags_.site], waiting);
  }

  std::set<ServerId> waiting_in(const Statuses& statuses) const {
    std::set<ServerId> waiting;
    for (const auto& [id, status] : statuses) {
      const bool waits = is_site_
                             ? std::ranges::count(status.wait().sites(), flags_.site) > 0
                             : id.site == flags_.site &&
                                   std::ranges::count(status.wait().servers(), flags_.server) > 0;
      if (waits) waiting.insert(id);
    }
    return waiting;
  }

  Status make_statement(const Statuses& statuses, wire::GoneRequest& request) const {
    if (Status may = check_operator(flags_.connection); !may) return may;
    const auto own = own_client(flags_.connection);
    if (!own) return own.error();
    request.set_id(2);
    request.set_site(flags_.site);
    if (!is_site_) request.set_server(flags_.server);
    for (const ServerId id : waiting_in(statuses)) request.add_runs(statuses.at(id).wait().run());
    const wire::Domain domain = wire::domain_of((*own)->keys(), config_.epoch);
    request.set_signature((*own)->signer->sign(wire::gone_statement(domain, request)));
    return {};
  }

  const GoneFlags& flags_;
  const epochs::Epoch& epoch_;
  const ClusterConfig& config_;
  const bool is_site_;
};

// Checks the site and the server that the options name, and leaves their numbers in `flags`.
Status find_gone(GoneFlags& flags, const epochs::Chain& chain) {
  if (flags.typed.is_name) {
    const auto member = process::member_named(chain, flags.typed);
    if (!member) return member.error();
    flags.site = member->id.site;
    flags.server = member->id.server;
  } else if (const auto same = config_as_named(flags.connection); !same) {
    return same.error();
  }
  const ClusterConfig& config = chain.current().config;
  if (Status site = process::check_site(config, flags.site); !site) return site;
  if (flags.server == kWholeSite) {
    const auto warning = process::warning_about_site_number(chain, flags.typed.site);
    if (warning) process::remark("warning: {}\n", *warning);
    return {};
  }
  const std::size_t servers = config.sites[flags.site].members();
  if (flags.server >= servers) {
    return bad_input(fmt::format("there is no server {}: site {} has servers 0 to {}", flags.server,
                                 flags.site, servers - 1));
  }
  const epochs::Member member = chain.current().member({flags.site, flags.server});
  if (member.role == epochs::Role::kExecutor) {
    return bad_input(
        fmt::format("server {} is an executor, and nobody waits for an executor", member.label()));
  }
  if (const auto warning = process::warning_about_number(chain, flags.typed, member)) {
    process::remark("warning: {}\n", *warning);
  }
  return {};
}

int declare_gone(GoneFlags& flags) {
  const auto own = own_client(flags.connection);
  if (!own) return process::report(own.error());
  if (Status found = find_gone(flags, (*own)->chain); !found) return process::report(found.error());
  const auto said = GoneCommand(flags, (*own)->chain.current()).run();
  if (!said) return process::report(said.error());
  fmt::print("{}\n", *said);
  return process::kExitOk;
}

}  // namespace

void add_gone(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<GoneFlags>();
  const process::Verb verb = app.add_subcommand(
      "gone",
      "End the wait of restarted servers for a silent site or server.\n"
      "A restarted server or site waits for peers that could know of votes that its\n"
      "disk lacks. `steward status` says who waits for whom. With this command you\n"
      "attest that no waiting server runs on an older copy of its disk. If one does,\n"
      "acknowledged writes that only the silent peer holds are lost. The statement needs\n"
      "as many operators as a change does, is logged, and ends only the present wait. It\n"
      "replaces no quorum and ends no quarantine. The peer may return with its disks.");
  add_operator_options(verb, flags->connection);
  const process::Option site = process::add_site_option(
      verb, flags->connection.cluster, flags->site, "The site that is gone, or whose server is");
  process::add_server_option(
      verb, flags->connection.cluster, flags->site, flags->server, flags->typed,
      "The server that is gone. Without this option, the whole site is gone");
  process::require_site_unless_named(verb);
  verb.callback([flags, site, &exit_code] {
    if (site.typed().empty() && flags->typed.server.empty()) {
      process::remark("--site or --server is required\nRun with --help for more information.\n");
      exit_code = process::kExitBadArguments;
      return;
    }
    flags->typed.site = site.typed();
    exit_code = declare_gone(*flags);
  });
}

}  // namespace steward::cli
