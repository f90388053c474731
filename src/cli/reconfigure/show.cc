#include "cli/reconfigure/show.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/client/witnesses.h"
#include "cli/reconfigure/difference.h"
#include "cli/reconfigure/open_changes.h"
#include "client/connect/server_poll.h"
#include "common/features.h"
#include "config/address.h"
#include "process/exit_code.h"
#include "protocol/epochs/progress.h"

namespace steward::cli {
namespace {

constexpr Duration kPatienceWhileShowing = 2s;

std::string id_of(const epochs::Chain& chain, const epochs::Epoch& epoch) {
  return to_hex(epoch.number == 0 ? chain.cluster_id() : epoch.id());
}

std::vector<std::string> signers_of(const wire::SignedChange& change, const epochs::Epoch& epoch) {
  std::vector<std::string> names;
  for (const wire::KeySignature& one : change.signatures()) {
    names.push_back(epoch.keys->with_names(to_hex(one.key())));
  }
  return names;
}

int fail(const Error& error, bool as_json) {
  const nlohmann::json shown = {{"error", error.message}};
  if (as_json)
    fmt::print("{}\n", shown.dump(2, ' ', false, nlohmann::json::error_handler_t::replace));
  return process::report(error);
}

struct Survey {
  std::set<Bytes> answering;
  std::set<Bytes> voting;
  std::vector<epochs::Proposal> changes;  // An approved one comes first.
  Sequence mark = 0;
};

// The page of a withdrawal is not signed, so a change counts only if a correct member shows it.
std::vector<epochs::Proposal> changes_shown(const epochs::Chain& chain,
                                            const std::map<Bytes, wire::EpochReply>& replies) {
  const epochs::Epoch& now = chain.current();
  std::vector<epochs::Proposal> changes;
  std::map<Bytes, std::set<Bytes>> showing;
  for (const auto& [key, reply] : replies) {
    for (const wire::SignedChange& change : open_changes(reply.page())) {
      std::set<Bytes>& same = showing[change.change()];
      const bool is_known = now.includes_correct(same);
      same.insert(key);
      if (is_known || !now.includes_correct(same)) continue;
      if (auto proposal = chain.read(change)) changes.push_back(std::move(*proposal));
    }
  }
  std::ranges::stable_partition(changes, &epochs::Proposal::is_approved);
  return changes;
}

Survey survey_members(const epochs::Chain& chain, connect::ServerPoll& poll) {
  const epochs::Epoch& now = chain.current();
  wire::ClientMessage question;
  question.mutable_status_request()->set_id(1);
  Survey survey;
  std::vector<epochs::Member> answering;
  Statuses statuses;
  for (const auto& [key, answer] : poll.ask(now.members(), question, kPatienceWhileShowing)) {
    survey.answering.insert(key);
    if (answer.status_reply().silent().empty()) survey.voting.insert(key);
    const ServerId id = now.keys->find_server(key).value();
    if (answer.status_reply().epoch() == now.number) statuses[id] = answer.status_reply();
    answering.push_back(now.member(id));
  }
  for (const auto& [id, time] : missing_voters(now.config, statuses)) {
    survey.voting.erase(now.member(id).key);
  }
  wire::EpochRequest request = chain.request();
  request.set_wants_page(true);
  const auto replies = poll.ask(answering, request, kPatienceWhileShowing);
  std::map<Sequence, std::set<Bytes>> offering;
  for (const auto& [key, reply] : replies) {
    for (const wire::SharedState& offer : reply.offers()) {
      offering[offer.position()].insert(key);
      if (offer.position() > survey.mark && now.includes_correct(offering[offer.position()])) {
        survey.mark = offer.position();
      }
    }
  }
  survey.changes = changes_shown(chain, replies);
  return survey;
}

nlohmann::json change_json(const epochs::Chain& chain, const epochs::Proposal& proposal,
                           const Survey& survey, connect::ServerPoll& poll) {
  const std::string name = change_name(proposal.signed_change);
  std::vector<std::string> waiting;
  if (proposal.is_approved) {
    const wire::EpochRequest request = epochs::ready_question(
        chain, proposal, std::max<Sequence>(survey.mark, 1), Rules::newest());
    const auto replies =
        poll.ask(epochs::awaited_members(chain, proposal), request, kPatienceWhileShowing);
    for (const auto& one :
         epochs::progress_of(chain, proposal, request.ready_at(), replies).waiting) {
      waiting.push_back(fmt::format("server {}, which {}", one.member.label(), one.reason));
    }
  }
  if (waiting.empty()) {
    waiting.emplace_back(proposal.is_approved ? "`steward cluster resume`"
                                              : "`steward cluster resume` by another operator");
  }
  return {{"change", name},
          {"difference", differences(chain.current(), *proposal.next, Naming::kNumbers)},
          {"named_difference", differences(chain.current(), *proposal.next)},
          {"approved_by", signers_of(proposal.signed_change, chain.current())},
          {"waits_for", waiting}};
}

nlohmann::json sites_json(const epochs::Epoch& now, const Survey& survey) {
  nlohmann::json sites = nlohmann::json::array();
  for (const SiteConfig& site : now.config.sites) {
    sites.push_back({{"name", site.name},
                     {"protocol", to_string(site.protocol)},
                     {"faults", site.faults},
                     {"executor_faults", site.executor_faults},
                     {"scheme", now.keys->sites[sites.size()].site->scheme()}});
  }
  for (const epochs::Member& member : now.members()) {
    sites[member.id.site]["servers"].push_back(
        {{"id", to_string(member.id)},
         {"name", member.name()},
         {"role", role_name(member.role)},
         {"address", config::address_text(member.address)},
         {"key", to_hex(member.key)},
         {"answers", survey.answering.contains(member.key)}});
  }
  return sites;
}

void print_lines(const std::string& heading, const nlohmann::json& lines) {
  fmt::print("{}\n  {}\n", heading, fmt::join(lines.get<std::vector<std::string>>(), "\n  "));
}

void print_cluster(const epochs::Chain& chain, const Survey& survey, const nlohmann::json& shown) {
  const epochs::Epoch& now = chain.current();
  fmt::print("Cluster {} is in epoch {}, whose id is\n  {}\n", now.config.name, now.number,
             id_of(chain, now));
  fmt::print("Between sites: {}, F = {}. Operators needed for a change: {}.\n",
             to_string(now.config.wide), now.config.site_faults, now.keys->operators_needed);
  for (const epochs::Member& member : now.members()) {
    const SiteConfig& site = now.config.sites[member.id.site];
    if (member.id.server == 0) {
      fmt::print("Site {}: {}, f = {}, signs with {}\n", site.name, to_string(site.protocol),
                 site.faults, now.keys->sites[member.id.site].site->scheme());
    }
    fmt::print("  {:<6} {}  {:<28} key {}{}{}\n", to_string(member.id), member.name(),
               config::address_text(member.address), short_key(member.key),
               site.has_executors() ? fmt::format("  {}", role_name(member.role)) : "",
               survey.answering.contains(member.key) ? "" : "  does not answer");
  }
  fmt::print("Further faults tolerated: {}\n", shown["tolerates"].get<std::string>());
  for (const nlohmann::json& change : shown["open_changes"]) {
    print_lines("A change is pending:", change["named_difference"]);
    print_lines(
        fmt::format("Its name is {}, and it is approved by:", change["change"].get<std::string>()),
        change["approved_by"]);
    print_lines("It waits for:", change["waits_for"]);
  }
}

}  // namespace

int show_cluster(const OperatorOptions& options, bool as_json) {
  const auto own = own_client(options);
  if (!own) return fail(own.error(), as_json);
  const epochs::Chain& chain = (*own)->chain;
  const epochs::Epoch& now = chain.current();
  connect::ServerPoll poll(*(*own)->signer);
  const Survey survey = survey_members(chain, poll);
  std::set<Bytes> silent;
  for (const epochs::Member& member : now.members()) {
    if (!survey.voting.contains(member.key)) silent.insert(member.key);
  }
  nlohmann::json changes = nlohmann::json::array();
  for (const epochs::Proposal& proposal : survey.changes) {
    changes.push_back(change_json(chain, proposal, survey, poll));
  }
  const nlohmann::json shown = {{"cluster", now.config.name},
                                {"epoch", now.number},
                                {"epoch_id", id_of(chain, now)},
                                {"wide", to_string(now.config.wide)},
                                {"site_faults", now.config.site_faults},
                                {"operators_needed", now.keys->operators_needed},
                                {"sites", sites_json(now, survey)},
                                {"tolerates", tolerance_text(now, silent)},
                                {"cluster_file", to_toml(now.config)},
                                {"open_changes", changes},
                                {"pending", changes.empty() ? nlohmann::json() : changes.front()}};
  as_json ? fmt::print("{}\n", shown.dump(2)) : print_cluster(chain, survey, shown);
  if (!survey.answering.empty()) return process::kExitOk;
  return process::report({ErrorCode::kUnavailable, "no server answers, so this may be outdated"});
}

int show_history(const OperatorOptions& options, bool as_json) {
  const auto own = own_client(options);
  if (!own) return fail(own.error(), as_json);
  const epochs::Chain& chain = (*own)->chain;
  nlohmann::json history = {{{"epoch", 0}, {"epoch_id", id_of(chain, *chain.epochs().front())}}};
  if (!as_json) fmt::print("Epoch 0 is the cluster file {}.\n", options.cluster);
  for (std::size_t number = 1; number < chain.epochs().size(); ++number) {
    const epochs::Epoch& before = *chain.epochs()[number - 1];
    const epochs::Epoch& epoch = *chain.epochs()[number];
    const std::vector<std::string> signers = signers_of(epoch.link.change(), before);
    history.push_back({{"epoch", number},
                       {"epoch_id", id_of(chain, epoch)},
                       {"after_sequence", epoch.initial_state().position()},
                       {"approved_by", signers},
                       {"difference", differences(before, epoch, Naming::kNumbers)},
                       {"named_difference", differences(before, epoch)}});
    if (as_json) continue;
    print_lines(fmt::format("Epoch {} began after sequence {}, approved by {}:", number,
                            epoch.initial_state().position(), fmt::join(signers, ", ")),
                history.back()["named_difference"].empty()
                    ? nlohmann::json::array({"a readmission, with the same configuration"})
                    : history.back()["named_difference"]);
  }
  if (as_json) fmt::print("{}\n", nlohmann::json({{"epochs", history}}).dump(2));
  return process::kExitOk;
}

int show_clients(const OperatorOptions& options, bool as_json) {
  const auto own = own_client(options);
  if (!own) return fail(own.error(), as_json);
  nlohmann::json clients = nlohmann::json::array();
  for (const wire::ListedClient& client : (*own)->chain.current().listed.clients()) {
    clients.push_back({{"name", client.name()},
                       {"role", role_name(client.role())},
                       {"key", to_hex(client.key())}});
    if (as_json) continue;
    fmt::print("{:<32} {:<9} key {}\n", client.name(), role_name(client.role()),
               short_key(client.key()));
  }
  if (as_json) fmt::print("{}\n", nlohmann::json({{"clients", clients}}).dump(2));
  return process::kExitOk;
}

}  // namespace steward::cli
