#include <fmt/core.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "cli/client/store_order.h"
#include "cli/cluster/single_points.h"
#include "cli/commands.h"
#include "cli/graph/graph_start.h"
#include "cli/status/build_status.h"
#include "cli/status/catch_up_status.h"
#include "cli/status/clock_status.h"
#include "cli/status/epoch_status.h"
#include "cli/status/health.h"
#include "cli/status/record_status.h"
#include "cli/status/slowness.h"
#include "cli/status/status_table.h"
#include "cli/status/stored.h"
#include "cli/status/verdict.h"
#include "cli/status/wide_links.h"
#include "common/bytes.h"
#include "config/address.h"
#include "process/exit_code.h"
#include "wire/offence.h"
#include "wire/record_health.h"
#include "wire/site_silence.h"
#include "wire/slow_holder.h"

namespace steward::cli {
namespace {

struct StatusFlags {
  OperatorOptions connection;
  bool json = false;
  bool counters = false;
  bool single_points = false;
};

using Failures = std::map<ServerId, std::string>;  // of those that do not answer: why

double seconds(std::uint64_t microseconds) { return static_cast<double>(microseconds) / 1e6; }

nlohmann::json as_json(const google::protobuf::RepeatedField<std::uint32_t>& numbers) {
  return std::vector<std::uint32_t>(numbers.begin(), numbers.end());
}

// Returns null for a number that no member has.
nlohmann::json name_or_null(const epochs::Epoch& epoch, ServerId id) {
  const std::vector<SiteConfig>& sites = epoch.config.sites;
  if (id.site >= sites.size() || id.server >= sites[id.site].members()) return nullptr;
  return epoch.member(id).name();
}

nlohmann::json to_json(const wire::RecordHealth& health) {
  return {{"scrubs", health.scrubs},
          {"scrub_percent", health.scrub_percent},
          {"last_scrub_age_s", health.scrubs > 0 ? nlohmann::json(health.scrub_age_s) : nullptr},
          {"damaged_ranges", health.damaged},
          {"waits_for_source", health.without_source != 0},
          {"repaired_bytes", health.repaired_bytes}};
}

nlohmann::json to_json(const wire::TransferStatus& transfer) {
  return {{"sequence", transfer.sequence()},
          {"pages", transfer.pages()},
          {"missing", transfer.missing()},
          {"all_known", transfer.all_known()},
          {"fetched_bytes", transfer.fetched_bytes()},
          {"given_bytes", transfer.given_bytes()},
          {"bytes_per_s", transfer.bytes_per_s()}};
}

nlohmann::json seconds_or_null(std::optional<Duration> time) {
  return time ? nlohmann::json(seconds(static_cast<std::uint64_t>(time->count()))) : nullptr;
}

const char* name_of_reason(wire::QuarantineReason reason) {
  if (reason == wire::QUARANTINE_EMPTY) return "empty";
  if (reason == wire::QUARANTINE_RESTORED) return "restored";
  if (reason == wire::QUARANTINE_OUTVOTED) return "outvoted";
  return reason == wire::QUARANTINE_UNLISTED ? "unlisted" : "contradicted";
}

void add_recovery(const wire::StatusReply& status, nlohmann::json& out) {
  out["transfer"] = to_json(status.transfer());
  out["transfer"]["left_s"] = seconds_or_null(time_left_of_fetch(status));
  out["backlog"] = out["quarantine"] = nullptr;
  if (status.has_backlog()) {
    out["backlog"] = {{"executed", status.backlog().executed()},
                      {"followed", status.backlog().followed()},
                      {"bytes", status.backlog().bytes()},
                      {"fetching", status.backlog().is_fetching()},
                      {"left_s", seconds_or_null(time_left_of_backlog(status))}};
  }
  if (status.has_quarantine()) {
    out["quarantine"] = {{"reason", name_of_reason(status.quarantine().reason())},
                         {"awaits_founding", status.quarantine().awaits_founding()},
                         {"needs_readmission", status.quarantine().needs_readmission()}};
  }
}

nlohmann::json peers_of(const epochs::Epoch& epoch, const wire::StatusReply& status) {
  nlohmann::json peers = nlohmann::json::array();
  for (const wire::PeerStatus& peer : status.peers()) {
    peers.push_back(
        {{"site", peer.site()},
         {"server", peer.server()},
         {"name", name_or_null(epoch, {peer.site(), peer.server()})},
         {"connected", peer.connected()},
         {"bytes_in", peer.bytes_in()},
         {"bytes_out", peer.bytes_out()},
         {"queue_bytes", peer.queue_bytes()},
         {"hears", peer.hears()},
         {"silence_s", seconds(peer.silence_us())},
         {"votes_missing_s", seconds(peer.votes_missing_us())},
         {"twin", peer.twin()},
         {"differs", std::vector<std::string>(peer.differs().begin(), peer.differs().end())}});
    add_peer_load(peer, peers.back());
  }
  return peers;
}

nlohmann::json links_of(const epochs::Epoch& epoch, const wire::StatusReply& status) {
  nlohmann::json links = nlohmann::json::array();
  for (const wire::LinkStatus& link : status.links()) {
    links.push_back({{"site", link.site()},
                     {"forwarder", link.forwarder()},
                     {"forwarder_name", name_or_null(epoch, {status.site(), link.forwarder()})},
                     {"peer", link.peer()},
                     {"peer_name", name_or_null(epoch, {link.site(), link.peer()})},
                     {"next_out", link.next_out()},
                     {"acknowledged", link.acked()},
                     {"next_in", link.next_in()},
                     {"failures", link.failures()}});
  }
  return links;
}

nlohmann::json to_json(const epochs::Epoch& epoch, SiteId reporter,
                       const wire::SlowHolder& holder) {
  nlohmann::json out = {
      {"role", wire::to_string(holder.role())}, {"site", holder.site()}, {"times", holder.times()}};
  if (holder.role() == wire::ROLE_LEADER_SITE) return out;
  out["server"] = holder.server();
  out["name"] = name_or_null(epoch, {reporter, holder.server()});
  if (holder.role() == wire::ROLE_LINK) {
    out["site"] = reporter;
    out["peer_site"] = holder.site();
    out["peer"] = holder.peer();
    out["peer_name"] = name_or_null(epoch, {holder.site(), holder.peer()});
  }
  return out;
}

nlohmann::json pace_of(const epochs::Epoch& epoch, const wire::StatusReply& status) {
  if (!status.has_pace()) return nullptr;
  nlohmann::json out = {{"beat_s", seconds(status.pace().beat_us())},
                        {"detoured_sites", as_json(status.pace().detoured_sites())},
                        {"site_unfit", status.pace().is_site_unfit()},
                        {"debts", nlohmann::json::array()},
                        {"replaced", nlohmann::json::array()}};
  for (const wire::RoleDebt& debt : status.pace().debts()) {
    out["debts"].push_back({{"role", wire::to_string(debt.role())},
                            {debt.role() == wire::ROLE_LINK ? "peer_site" : "site", debt.site()},
                            {"debt_s", seconds(debt.debt_us())},
                            {"budget_s", seconds(debt.budget_us())}});
  }
  for (const wire::SlowHolder& holder : status.pace().replaced()) {
    out["replaced"].push_back(to_json(epoch, status.site(), holder));
  }
  return out;
}

nlohmann::json waits_of(const epochs::Epoch& epoch, const wire::StatusReply& status) {
  nlohmann::json out = {{"sites", as_json(status.wait().sites())},
                        {"servers", as_json(status.wait().servers())},
                        {"names", nlohmann::json::array()}};
  for (const ServerIndex server : status.wait().servers()) {
    out["names"].push_back(name_or_null(epoch, {status.site(), server}));
  }
  return out;
}

nlohmann::json leader_name_of(const epochs::Epoch& epoch, const wire::StatusReply& status) {
  const bool is_executor = epoch.config.sites[status.site()].is_executor(status.server());
  if (is_executor || status.epoch() != epoch.number) return nullptr;
  return name_or_null(epoch, {status.site(), status.local_leader()});
}

nlohmann::json evidence_of(const epochs::Epoch& epoch, const wire::StatusReply& status) {
  nlohmann::json all = nlohmann::json::array();
  for (const wire::Evidence& evidence : status.evidence()) {
    nlohmann::json one = {{"reason", wire::to_string(evidence.offence())},
                          {"proof", to_hex(evidence.header())}};
    if (evidence.has_site()) {
      one["site"] = evidence.site();
    } else {
      one["server"] = evidence.server();
      one["name"] = name_or_null(epoch, {status.site(), evidence.server()});
    }
    if (!evidence.has_site()) one["ignored"] = evidence.ignored();
    if (evidence.has_epoch()) one["epoch"] = evidence.epoch();
    all.push_back(std::move(one));
  }
  return all;
}

nlohmann::json graph_json(const wire::GraphStatus& graph) {
  return {{"updates", graph.updates()},
          {"suspect", graph.suspect()},
          {"corrupt", graph.corrupt()},
          {"exposed", graph.exposed()},
          {"marks", graph.marks()},
          {"start_epoch", graph.start_epoch()},
          {"start", graph.start()},
          {"clients_out_of_names", graph.clients_out_of_names()},
          {"clients_out_of_history", graph.clients_out_of_history()},
          {"updates_before_history", graph.updates_before_history()},
          {"digest", to_hex(graph.digest())}};
}

nlohmann::json to_json(const epochs::Epoch& epoch, const wire::StatusReply& status) {
  nlohmann::json out = {{"site", status.site()},
                        {"server", status.server()},
                        {"reachable", true},
                        {"local_view", status.local_view()},
                        {"local_leader", status.local_leader()},
                        {"local_changing", status.local_changing()},
                        {"silent", status.silent()},
                        {"site_silent", wire::to_string(status.site_silence())},
                        {"local_committed", status.local_committed()},
                        {"local_stable", status.local_stable()},
                        {"wide_view", status.wide_view()},
                        {"wide_changing", status.wide_changing()},
                        {"leader_site", status.leader_site()},
                        {"sequence", status.sequence()},
                        {"state_digest", to_hex(status.state_digest())},
                        {"updates_executed", status.updates_executed()},
                        {"keys", status.keys()},
                        {"stored_bytes", status.stored_bytes()},
                        {"maxmemory", status.max_stored_bytes()},
                        {"sessions", status.sessions()},
                        {"queued_events", status.queued_events()},
                        {"rules", status.rules()},
                        {"restoring", status.restoring()},
                        {"updates_wait", status.updates_wait()},
                        {"standstill_s", seconds(status.standstill_us())},
                        {"idle_s", seconds(status.idle_us())},
                        {"resident_bytes", status.resident_bytes()}};
  out["release"] = status.release().empty() ? nullptr : nlohmann::json(status.release());
  out["build"] = status.build().empty() ? nullptr : nlohmann::json(status.build());
  out["stuck_s"] = seconds(std::max(status.stuck_us(), status.stuck_work().lasted_us()));
  out["passed_over"] = status.is_passed_over();
  out["unmoved_bytes"] = status.unmoved_bytes();
  add_recovery(status, out);
  out["records"] = to_json(wire::RecordHealth::of(status));
  out["waits_for"] = waits_of(epoch, status);
  out["local_leader_name"] = leader_name_of(epoch, status);
  out["fork"] = {{"sites", as_json(status.fork().sites())},
                 {"sequence", status.fork().sequence()},
                 {"stopped", status.fork().stopped()}};
  out["peers"] = peers_of(epoch, status);
  out["links"] = links_of(epoch, status);
  out["pace"] = pace_of(epoch, status);
  out["site_key"] = {{"scheme", status.site_key_scheme()},
                     {"share_epoch", status.share_epoch()},
                     {"own_share_epoch", status.own_share_epoch()},
                     {"dealing", to_hex(status.share_dealing())},
                     {"renewed_epoch", status.renewed_epoch()},
                     {"own_renewed_epoch", status.own_renewed_epoch()},
                     {"refresh", status.refresh_phase()}};
  if (status.has_graph()) out["graph"] = graph_json(status.graph());
  out["epoch"] = status.epoch();
  out["change_is_pending"] = status.change_is_pending();
  out["change_lacks_approval"] = status.change_lacks_approval();
  out["evidence"] = evidence_of(epoch, status);
  out["counters"] = nlohmann::json::object();
  for (const wire::Counter& counter : status.counters()) {
    out["counters"][counter.name()] = counter.value();
  }
  return out;
}

const char* role_of(const ClusterConfig& config, ServerId id) {
  const SiteConfig& site = config.sites[id.site];
  if (!site.has_executors()) return "server";
  return site.is_executor(id.server) ? "executor" : "trusted";
}

nlohmann::json signed_seconds(std::chrono::milliseconds time) {
  return std::chrono::duration<double>(time).count();
}

nlohmann::json agreed_time_of(const Clocks& clocks) {
  return {{"unix_ms", clocks.agreed_ms ? nlohmann::json(*clocks.agreed_ms) : nullptr},
          {"lag_s", clocks.lag ? signed_seconds(*clocks.lag) : nullptr}};
}

nlohmann::json clock_of(ServerId id, const wire::StatusReply& status, const Clocks& clocks) {
  if (!status.has_clock()) return nullptr;
  const auto offset = clocks.offsets.find(id);
  return {{"own_ms", status.clock().own_ms()},
          {"agreed_ms", status.clock().agreed_ms()},
          {"lag_s", static_cast<double>(status.clock().lag_ms()) / 1e3},
          {"offset_s", offset == clocks.offsets.end() ? nullptr : signed_seconds(offset->second)}};
}

// Subjects are given by name, because their numbers may shift in the next epoch.
nlohmann::json codes_of(const epochs::Epoch& epoch, const Problems& problems) {
  nlohmann::json out = nlohmann::json::array();
  for (const auto& [code, subject, text] : problems) {
    nlohmann::json sites = nlohmann::json::array();
    nlohmann::json servers = nlohmann::json::array();
    for (const SiteId site : subject.sites) sites.push_back(epoch.config.sites.at(site).name);
    for (const ServerId id : subject.servers) servers.push_back(epoch.member(id).name());
    out.push_back({{"code", code}, {"subject", {{"sites", sites}, {"servers", servers}}}});
  }
  return out;
}

void print_json(const epochs::Epoch& epoch, const Statuses& statuses, const Failures& failures,
                const Verdict& verdict) {
  const auto& [health, clocks, memory, notes] = verdict;
  nlohmann::json out = {{"cluster", epoch.config.name},
                        {"healthy", health.healthy},
                        {"can_lose", health.can_lose},
                        {"problems", texts_of(health.problems)},
                        {"problem_codes", codes_of(epoch, health.problems)},
                        {"sites_catching_up", health.catching_up},
                        {"sites_to_readmit", health.to_readmit}};
  out["memory"] = {
      {"stored_bytes", memory.used}, {"maxmemory", memory.limit}, {"full", is_full(memory)}};
  const ChangeStatus change = confirmed_change(epoch, statuses).value_or(ChangeStatus());
  out["epoch"] = epoch.number;
  out["change_is_pending"] = change.is_pending;
  out["change_lacks_approval"] = change.lacks_approval;
  out["open_actions"] = reached(epoch.config, without_trusted_nodes(epoch.config, statuses),
                                &wire::StatusReply::open_actions);
  out["agreed_time"] = agreed_time_of(clocks);
  out["replaced_for_slowness"] = nlohmann::json::array();
  for (const Replacement& one : confirmed_replacements(epoch.config, statuses)) {
    out["replaced_for_slowness"].push_back(to_json(epoch, one.reporter, one.holder));
  }
  out["sites_unfit_to_lead"] = unfit_sites(epoch.config, statuses);
  out["detours"] = nlohmann::json::array();
  for (const auto& [from, to] : confirmed_detours(epoch.config, statuses)) {
    out["detours"].push_back({{"site", from}, {"peer_site", to}});
  }
  add_wide_links(epoch.config, statuses, out);
  out["servers"] = nlohmann::json::array();
  for (const ServerId id : all_servers(epoch.config)) {
    const auto status = statuses.find(id);
    if (status != statuses.end()) {
      out["servers"].push_back(to_json(epoch, status->second));
      out["servers"].back()["clock"] = clock_of(id, status->second, clocks);
    } else {
      out["servers"].push_back({{"site", id.site},
                                {"server", id.server},
                                {"reachable", false},
                                {"failure", failures.at(id)}});
    }
    out["servers"].back()["role"] = role_of(epoch.config, id);
    out["servers"].back()["name"] = epoch.member(id).name();
    out["servers"].back()["address"] = config::address_text(epoch.member(id).address);
  }
  fmt::print("{}\n", out.dump(2));
}

// Returns nullopt if the output does not go to a terminal of known width.
std::optional<std::size_t> width_of_terminal() {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0) return std::nullopt;
  return size.ws_col;
}

std::string leader_site_line(const epochs::Epoch& epoch, const Statuses& statuses) {
  if (epoch.config.sites.size() == 1 || within_epoch(epoch, statuses).empty()) return "";
  const Lead lead = leader_site(epoch, statuses);
  return fmt::format("{} {} (wide view {}).\n", epoch.config.sites[lead.site].name,
                     lead.changing ? "is to lead the sites" : "leads the sites", lead.view);
}

// A snapshot that a server is fetching: how far it is.
void print_transfer(const epochs::Member& member, const wire::StatusReply& status) {
  const wire::TransferStatus& transfer = status.transfer();
  if (transfer.sequence() == 0) return;
  const std::uint64_t here = transfer.pages() - std::min(transfer.missing(), transfer.pages());
  const std::uint64_t percent = transfer.pages() == 0 ? 0 : 100 * here / transfer.pages();
  fmt::print(
      "server {} fetches the state at event {}: {} of {}{} pages ({}%), {:.1f} MB so far{}\n",
      member.label(), transfer.sequence(), here, transfer.pages(),
      transfer.all_known() ? "" : " or more", percent,
      static_cast<double>(transfer.fetched_bytes()) / 1e6,
      describe_time_left(time_left_of_fetch(status)));
}

void print_move(const epochs::Member& member, std::uint64_t unmoved_bytes) {
  if (unmoved_bytes == 0) return;
  fmt::print("server {} is moving its state to disk: {:.1f} MB to go\n", member.label(),
             static_cast<double>(unmoved_bytes) / 1e6);
}

// The graph as most servers see it, or else the furthest that a correct one has kept up with; and
// how many at the same sequence agree.
void print_graph(const ClusterConfig& config, const Statuses& statuses) {
  const Sequence sure = reached(config, statuses, [](const auto& one) { return one.sequence(); });
  std::map<std::pair<Sequence, Bytes>, int> alike;
  std::pair<int, Sequence> best;
  const wire::StatusReply* furthest = nullptr;
  for (const auto& [id, status] : statuses) {
    const Sequence at = status.sequence();
    const std::pair rank(++alike[{at, status.graph().SerializeAsString()}], at);
    if (at > sure || rank <= best) continue;
    best = rank;
    furthest = &status;
  }
  if (furthest == nullptr || !furthest->has_graph()) return;
  const wire::GraphStatus& graph = furthest->graph();
  const auto count = [&](bool equal) {
    return std::count_if(statuses.begin(), statuses.end(), [&](const auto& entry) {
      const wire::StatusReply& status = entry.second;
      return status.sequence() == furthest->sequence() &&
             (!equal || status.graph().digest() == graph.digest());
    });
  };
  fmt::print(
      "graph {}: {} updates, {} corrupt, {} suspect, {} marks; {} of {} servers at sequence {} "
      "agree.\n",
      to_hex(graph.digest()).substr(0, 8), graph.updates(), graph.corrupt(), graph.suspect(),
      graph.marks(), count(true), count(false), furthest->sequence());
  print_start(graph.start_epoch());
  if (graph.exposed() > 0) {
    fmt::print("{} updates are exposed: written by somebody who had seen taint\n", graph.exposed());
  }
}

void print_table(const epochs::Epoch& epoch, const Statuses& statuses, const Failures& failures,
                 const Verdict& verdict) {
  const auto& [health, clocks, memory, notes] = verdict;
  fmt::print("{}", status_table(epoch, statuses, failures, width_of_terminal()));
  fmt::print("{}", describe_wide_links(epoch.config, statuses));
  fmt::print("\n{}", leader_site_line(epoch, statuses));
  const Statuses holders = without_trusted_nodes(epoch.config, statuses);
  print_graph(epoch.config, holders);
  for (const auto& [id, status] : statuses) print_transfer(epoch.member(id), status);
  for (const auto& [id, status] : statuses) print_move(epoch.member(id), status.unmoved_bytes());
  fmt::print("{}", describe_scrubs(epoch, holders));
  if (memory.used != 0 || memory.limit != 0) fmt::print("{}", describe_stored(memory));
  fmt::print("{}", describe_time_lag(clocks));
  const std::vector<std::string> slowness = describe_slowness(epoch, statuses);
  for (const std::string& line : slowness) fmt::print("{}\n", line);
  if (!slowness.empty()) fmt::print("{}\n", wire::kRemedyForSlowness);
  for (const std::string& note : notes) fmt::print("{}\n", note);
  const ChangeStatus change = confirmed_change(epoch, statuses).value_or(ChangeStatus());
  fmt::print("{}", describe_builds(epoch.config, statuses));
  fmt::print("The configuration is that of epoch {}.\n", epoch.number);
  if (change.is_pending) fmt::print("{}\n", describe_pending_change(change));
  if (reached(epoch.config, holders, &wire::StatusReply::open_actions) > 0) {
    fmt::print("An action waits for approval: see `steward approve`.\n");
  }
  for (const Problem& problem : health.problems) fmt::print("! {}\n", problem.text);
  fmt::print("{} {}\n", health.healthy ? "The cluster works." : "The cluster is unhealthy.",
             health.can_lose);
}

void print_counters(const epochs::Epoch& epoch, const Statuses& statuses) {
  for (const auto& [id, status] : statuses) {
    fmt::print("\ncounters of {}\n", epoch.member(id).label());
    for (const wire::Counter& counter : status.counters()) {
      fmt::print("  {:<48} {:>12}\n", counter.name(), counter.value());
    }
  }
}

struct StatusRound {
  Statuses statuses;
  Failures failures;
  RoundTrips round_trips;
};

Result<StatusRound> ask_for_status(const OperatorOptions& connection) {
  const auto config = current_config(connection);
  if (!config) return config.error();
  wire::ClientMessage request;
  request.mutable_status_request()->set_id(1);
  auto heard = ask_servers(connection, *config, all_servers(*config), request,
                           [](const auto& message) { return message.has_status_reply(); });
  if (!heard) return heard.error();
  StatusRound round{{}, std::move(heard->failures), std::move(heard->round_trips)};
  for (auto& [id, message] : heard->answers) {
    round.statuses[id] = std::move(*message.mutable_status_reply());
  }
  return round;
}

// A change may come into force just before the servers answer.
Result<StatusRound> ask_in_newest_epoch(const OperatorOptions& connection) {
  auto round = ask_for_status(connection);
  if (!round || !claims_later_epoch(connection.loaded->chain.current(), round->statuses)) {
    return round;
  }
  auto own = std::make_shared<process::OwnClient>(*connection.loaded);
  process::follow_cluster(*own);
  if (own->chain.current().number == connection.loaded->chain.current().number) return round;
  connection.loaded = std::move(own);
  return ask_for_status(connection);
}

// A cluster with a service of its own has no rules.
int list_single_points(const StatusFlags& flags) {
  if (Status may = check_operator_or_auditor(flags.connection); !may)
    return process::report(may.error());
  kv::Request question;
  question.set_rules_order("");
  const auto response = submit_store_order({flags.connection}, question);
  if (!response && response.error().code != ErrorCode::kBadInput)
    return process::report(response.error());
  kv::RuleSet rules;
  if (response && !rules.ParseFromString(response->rules()))
    return process::report(unanswered_order());
  const auto points = single_points(flags.connection.loaded->chain.current(), rules);
  flags.json ? fmt::print("{}\n", nlohmann::json{{"single_points", points}}.dump(2))
             : print_single_points(points);
  return process::kExitOk;
}

int run(const StatusFlags& flags) {
  if (flags.single_points) return list_single_points(flags);
  const auto heard = ask_in_newest_epoch(flags.connection);
  if (!heard) return process::report(heard.error());
  const Statuses& statuses = heard->statuses;
  const epochs::Chain& chain = flags.connection.loaded->chain;
  const epochs::Epoch& epoch = chain.current();
  const Verdict verdict = judge_cluster(epoch, statuses, heard->round_trips, {.chain = &chain});
  if (flags.json) {
    print_json(epoch, statuses, heard->failures, verdict);
  } else {
    print_table(epoch, statuses, heard->failures, verdict);
    if (flags.counters) print_counters(epoch, statuses);
  }
  if (statuses.empty()) return process::report({ErrorCode::kUnavailable, "no server answers"});
  return verdict.health.healthy ? process::kExitOk : process::kExitUnhealthy;
}

}  // namespace

void add_status(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<StatusFlags>();
  const process::Verb verb = app.add_subcommand(
      "status",
      "Show the state of every server and the health of the cluster.\n"
      "For each server, the output shows its name, address, views, sequence number,\n"
      "state digest, peers, queues and traffic. Servers at the same sequence number must\n"
      "have the same digest. A summary gives the servers' builds, the epoch and any\n"
      "pending change, and says which further failures the cluster can tolerate.\n"
      "The exit code is 0 if the cluster can execute an update now, 5 if it cannot, and\n"
      "2 if no server answers.");
  add_operator_options(verb, flags->connection);
  verb.add_flag("--json", flags->json, "Print everything that the servers report, as JSON");
  verb.add_flag("--counters", flags->counters, "Also print the counters of every server");
  verb.add_flag("--single-points", flags->single_points,
                "Instead, list the single keys and machines that could corrupt the\n"
                "data. This needs the key of an operator or an auditor");
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
