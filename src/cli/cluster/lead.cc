#include <fmt/core.h>

#include <chrono>
#include <memory>
#include <thread>

#include "cli/client/operator_client.h"
#include "cli/cluster/lead_target.h"
#include "cli/commands.h"
#include "cli/reconfigure/edits.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "process/output.h"
#include "process/server_names.h"

namespace steward::cli {
namespace {

// Servers forget a request after a few seconds, so each look at them repeats it.
constexpr Duration kLeadRequestPause = 200ms;

struct LeadFlags {
  OperatorOptions connection;
  EditFlags named;  // Only its site and its server are used.
  std::uint32_t timeout_s = 60;
};

Result<LeadTarget> find_lead_target(const epochs::Chain& chain, const EditFlags& named) {
  if (!named.server.empty()) {
    const auto member = chosen_member(chain, named);
    if (!member) return member.error();
    return LeadTarget{member->id.site, member->id.server};
  }
  const auto site = site_in(chain.current().config, named.site);
  if (!site) return site.error();
  const auto warning = process::warning_about_site_number(chain, named.site);
  if (warning) process::remark("warning: {}\n", *warning);
  return LeadTarget{*site};
}

class LeadCommand {
 public:
  LeadCommand(const LeadFlags& flags, const epochs::Epoch& epoch, const LeadTarget& target)
      : flags_(flags), epoch_(epoch), target_(target) {}

  Status run() const {
    wire::ClientMessage question;
    question.mutable_status_request()->set_id(1);
    const auto statuses = ask(all_servers(epoch_.config), question);
    if (!statuses) return statuses.error();
    if (Status able = check_can_lead(epoch_, *statuses, target_); !able) return able;
    const bool has_led = holder_of_role(epoch_, *statuses, target_) == target_;
    if (Status moved = has_led ? Status() : move_lead(*statuses); !moved) return moved;
    fmt::print("The {} is {} {}.\n", role(), has_led ? "already" : "now",
               name_of_target(epoch_, target_));
    return {};
  }

 private:
  std::string role() const {
    return target_.server ? "leader of site " + epoch_.config.sites[target_.site].name
                          : "leader of the sites";
  }

  Result<Statuses> ask(const std::vector<ServerId>& servers,
                       const wire::ClientMessage& request) const {
    const auto heard = ask_servers(flags_.connection, epoch_.config, servers, request,
                                   [](const auto& message) { return message.has_status_reply(); });
    if (!heard) return heard.error();
    Statuses statuses;
    for (const auto& [id, message] : heard->answers) statuses[id] = message.status_reply();
    if (reached(epoch_.config, statuses, &wire::StatusReply::epoch) > epoch_.number) {
      return Error{ErrorCode::kUnhealthy,
                   "the configuration has just changed: run this command again"};
    }
    return statuses;
  }

  // Servers that do not answer or vote are left out, because each look might wait for them.
  std::vector<ServerId> electors(const Statuses& statuses) const {
    std::vector<ServerId> servers;
    for (const auto& [id, status] : without_executors(epoch_.config, statuses)) {
      if (!status.silent().empty()) continue;
      if (!target_.server || id.site == target_.site) servers.push_back(id);
    }
    return servers;
  }

  Status move_lead(const Statuses& before) const {
    wire::ClientMessage request;
    request.mutable_lead_request()->set_id(2);
    request.mutable_lead_request()->set_site(target_.site);
    if (target_.server) request.mutable_lead_request()->set_server(*target_.server);
    const std::vector<ServerId> servers = electors(before);
    process::remark("Asking the servers to follow {}.\n", name_of_target(epoch_, target_));
    std::optional<LeadTarget> last = holder_of_role(epoch_, before, target_);
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(flags_.timeout_s);
    while (std::chrono::steady_clock::now() < deadline) {
      const auto statuses = ask(servers, request);
      if (!statuses) return statuses.error();
      const std::optional<LeadTarget> holder = holder_of_role(epoch_, *statuses, target_);
      if (holder == target_) return {};
      if (holder && holder != last) {
        process::remark("The lead is passing through {}.\n", name_of_target(epoch_, *holder));
        last = holder;
      }
      std::this_thread::sleep_for(kLeadRequestPause);
    }
    return Error{ErrorCode::kUnhealthy,
                 fmt::format("{} has not become the {} within {} s: check `steward status`, and "
                             "try again with a longer --timeout",
                             name_of_target(epoch_, target_), role(), flags_.timeout_s)};
  }

  const LeadFlags& flags_;
  const epochs::Epoch& epoch_;
  const LeadTarget target_;
};

Status run_lead(const LeadFlags& flags) {
  if (Status may = check_operator(flags.connection); !may) return may;
  const epochs::Chain& chain = flags.connection.loaded->chain;
  const auto target = find_lead_target(chain, flags.named);
  if (!target) return target.error();
  return LeadCommand(flags, chain.current(), *target).run();
}

}  // namespace

void add_lead(process::Verb cluster, int& exit_code) {
  auto flags = std::make_shared<LeadFlags>();
  const process::Verb verb = cluster.add_subcommand(
      "lead",
      "Move the lead to another site, or to another server within a site.\n"
      "  --site east              makes east the leader site\n"
      "  --server east-3fa9c1d2   makes that server the leader within east only\n"
      "Use it before you take the leader site down, or to lead near most clients. The\n"
      "lead passes through those in between, and each that is down costs a timeout.\n"
      "The choice is not stored, so a failure or a new epoch can move the lead again.\n"
      "It needs an operator's key. The exit code is 5 if the target cannot lead now.");
  add_operator_options(verb, flags->connection);
  verb.add_option("--site", flags->named.site, "The site's name, or its number");
  verb.add_option("--server", flags->named.server,
                  "The server's name, or its number, such as 0.2. With --site, you may\n"
                  "give its HOST:PORT, or its number in the site")
      .not_empty();
  process::require_site_unless_named(verb);
  verb.add_option("--timeout", flags->timeout_s,
                  "Stop waiting after this many seconds, with exit code 5")
      .between(1, 86400)
      .show_default();
  verb.callback([flags, &exit_code] {
    if (flags->named.site.empty() && flags->named.server.empty()) {
      process::remark("--site or --server is required\nRun with --help for more information.\n");
      exit_code = process::kExitBadArguments;
      return;
    }
    const Status status = run_lead(*flags);
    exit_code = status ? process::kExitOk : process::report(status.error());
  });
}

}  // namespace steward::cli
