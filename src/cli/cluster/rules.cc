#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <thread>

#include "cli/client/presentable.h"
#include "cli/client/site_client.h"
#include "cli/commands.h"
#include "common/features.h"
#include "process/exit_code.h"
#include "process/output.h"

namespace steward::cli {
namespace {

struct RulesFlags {
  SiteClientOptions client;
  bool raise = false;
};

// What each server knows, after it was asked to be ready for `rules`. An error names the first that
// does not answer: an older program does not know the question.
Result<std::map<ServerId, wire::ReadyReply>> ask_ready(const OperatorOptions& connection,
                                                       const ClusterConfig& config,
                                                       std::uint32_t rules) {
  wire::ClientMessage request;
  request.mutable_ready_request()->set_id(1);
  request.mutable_ready_request()->set_rules(rules);
  const auto heard =
      ask_servers(connection, config, all_servers(config), request,
                  [](const wire::ClientMessage& message) { return message.has_ready_reply(); });
  if (!heard) return heard.error();
  if (!heard->failures.empty()) {
    const auto& [id, why] = *heard->failures.begin();
    return Error{ErrorCode::kUnavailable,
                 fmt::format("{} of {} servers do not say which rules they know; the first is "
                             "server {}: {}. All have to run, with this version of steward",
                             heard->failures.size(), all_servers(config).size(),
                             labels_of(connection, {id}), why)};
  }
  std::map<ServerId, wire::ReadyReply> replies;
  for (const auto& [id, answer] : heard->answers) replies.emplace(id, answer.ready_reply());
  return replies;
}

// Marks every store first: a program that is put back later would part from the others.
Status make_all_ready(const OperatorOptions& connection, const ClusterConfig& config) {
  const auto known = ask_ready(connection, config, 0);
  if (!known) return known.error();
  for (const auto& [id, reply] : *known) {
    if (Rules(reply.newest()).includes(Rules::newest())) continue;
    return bad_input(
        fmt::format("server {} knows rules up to {} only: start this version of steward "
                    "there, then try again",
                    labels_of(connection, {id}), reply.newest()));
  }
  const auto ready = ask_ready(connection, config, kNewestRules);
  if (!ready) return ready.error();
  for (const auto& [id, reply] : *ready) {
    if (Rules(reply.ready()).includes(Rules::newest())) continue;
    return Error{ErrorCode::kIo, fmt::format("server {} could not mark its data: see its log",
                                             labels_of(connection, {id}))};
  }
  return {};
}

auto ask_status(const OperatorOptions& connection, const ClusterConfig& config) {
  wire::ClientMessage request;
  request.mutable_status_request()->set_id(1);
  return ask_servers(connection, config, all_servers(config), request,
                     [](const wire::ClientMessage& message) { return message.has_status_reply(); });
}

// The middle one of what the servers of the site say, since some may lag or lie.
Result<std::uint64_t> ask_unmoved(const SiteClientOptions& options, const ClusterConfig& config) {
  constexpr int kTries = 50;
  for (int i = 0; i < kTries; ++i, std::this_thread::sleep_for(100ms)) {
    const auto heard = ask_status(options.connection, config);
    if (!heard) return heard.error();
    std::vector<std::uint64_t> said;
    for (const auto& [id, answer] : heard->answers) {
      const wire::StatusReply& status = answer.status_reply();
      if (id.site == options.site && config.sites[id.site].holds_state(id.server) &&
          Rules(status.rules()).includes(Rules::newest()))
        said.push_back(status.unmoved_bytes());
    }
    std::ranges::sort(said);
    const std::size_t middle = (config.sites[options.site].holders().peers - 1) / 2;
    if (middle < said.size()) return said[middle];
  }
  return Error{ErrorCode::kUnavailable,
               "too few servers say how far their state has moved to disk: see `steward status`"};
}

// Some of the state moves with each batch, so a quiet cluster is given empty updates.
Status finish_move(SiteClient& client, const SiteClientOptions& options,
                   const ClusterConfig& config) {
  for (;;) {
    const auto left = ask_unmoved(options, config);
    if (!left) return left.error();
    if (*left == 0) return {};
    fmt::print(stderr, "moving the state to disk: {:.1f} MB to go\n",
               static_cast<double>(*left) / 1e6);
    for (const auto next = std::chrono::steady_clock::now() + 1s;
         std::chrono::steady_clock::now() < next;) {
      if (const auto done = client.submit({}); !done) return done.error();
    }
  }
}

// A raise cannot be undone, so the operator learns beforehand what it takes away. The figures come
// from service/store/script_room_test.cc.
void warn_of_losses(const std::map<ServerId, wire::ClientMessage>& statuses) {
  const auto loses_room = [](const auto& status) {
    const Rules rules(status.second.status_reply().rules());
    return rules.has(Feature::kScripts) && !rules.has(Feature::kCountedScriptWork);
  };
  if (std::ranges::none_of(statuses, loses_room)) return;
  process::remark(
      "warning: the raise cannot be undone, and leaves less room for some work in Lua scripts.\n"
      "Ordinary commands keep their room. Of what fits into one script now, there remains about:\n"
      "  under 1%   for powers near 1e-308 or 1e308 (1,900), and table keys that collide\n"
      "  a sixth    for other powers (200,000), and converting fractions to or from text\n"
      "  a third    for concatenation and string patterns\n"
      "  a half     for reading short numbers from text, and table.insert\n"
      "  over 70%   for other work on tables and strings, and catching errors\n"
      "Try scripts that do such work over 1,000 times in one call on a new cluster first.\n"
      "See \"Room for scripts\" in the manual's page changing.md.\n");
}

int show(const OperatorOptions& connection, const ClusterConfig& config) {
  const auto heard = ask_status(connection, config);
  if (!heard) return process::report(heard.error());
  if (heard->answers.empty())
    return process::report({ErrorCode::kUnavailable, "no server answers"});
  std::map<std::uint32_t, std::size_t> servers;
  for (const auto& [id, answer] : heard->answers) ++servers[answer.status_reply().rules()];
  for (const auto& [rules, count] : servers) {
    fmt::print("{} of {} servers follow rules {}; the newest are {}\n", count,
               all_servers(config).size(), rules, kNewestRules);
  }
  warn_of_losses(heard->answers);
  return process::kExitOk;
}

int run(const RulesFlags& flags) {
  const OperatorOptions& connection = flags.client.connection;
  const auto config = current_config(connection);
  if (!config) return process::report(config.error());
  if (!flags.raise) return show(connection, *config);
  if (Status may = check_operator(connection); !may) return process::report(may.error());
  const auto own = own_client(connection);
  if (!own) return process::report(own.error());
  auto client = SiteClient::open(flags.client);
  if (!client) return process::report(client.error());
  if (const auto heard = ask_status(connection, *config)) warn_of_losses(heard->answers);
  if (const Status ready = make_all_ready(connection, *config); !ready)
    return process::report(ready.error());
  const auto rules = (*client)->raise_rules(kNewestRules, (*own)->chain.current().id());
  if (!rules) return process::report(rules.error());
  if (rules->empty()) {
    return process::report(
        bad_input("a change of the configuration is pending or has just come into force: see "
                  "`steward cluster show`, and try again"));
  }
  fmt::print("the cluster follows rules {}\n", presentable(*rules));
  const Status moved = finish_move(**client, flags.client, *config);
  return moved ? process::kExitOk : process::report(moved.error());
}

}  // namespace

void add_rules(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<RulesFlags>();
  const process::Verb verb = app.add_subcommand(
      "rules",
      "Show or raise the cluster version.\n"
      "The cluster version selects the rules by which servers compute the replicated\n"
      "state. A release that changes those rules adds a new cluster version. A cluster\n"
      "keeps its version until an operator raises it, which requires that all servers\n"
      "are running the new release. Older releases cannot open the data afterwards.\n"
      "Run the command without --raise first: it names any limit that the raise tightens.");
  add_site_client_options(verb, flags->client);
  verb.add_flag("--raise", flags->raise,
                "Raise the cluster version to the newest that this release supports,\n"
                "and wait until any data migration has finished");
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
