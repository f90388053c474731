#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "cli/client/operator_client.h"
#include "cli/commands.h"
#include "cli/status/catch_up_status.h"
#include "cli/status/clock_status.h"
#include "cli/status/health.h"
#include "cli/status/record_status.h"
#include "cli/status/slowness.h"
#include "cli/status/stored.h"
#include "common/bytes.h"
#include "process/exit_code.h"
#include "protocol/epochs/chain_size.h"
#include "protocol/epochs/recovery_setting.h"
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
};

using Failures = std::map<ServerId, std::string>;  // of those that do not answer: why

struct WideBytes {
  std::uint64_t in = 0;
  std::uint64_t out = 0;
};

WideBytes wide_bytes(const wire::StatusReply& status) {
  WideBytes sum;
  for (const wire::PeerStatus& peer : status.peers()) {
    if (peer.site() == status.site()) continue;
    sum.in += peer.bytes_in();
    sum.out += peer.bytes_out();
  }
  return sum;
}

double seconds(std::uint64_t microseconds) { return static_cast<double>(microseconds) / 1e6; }

nlohmann::json as_json(const google::protobuf::RepeatedField<std::uint32_t>& numbers) {
  return std::vector<std::uint32_t>(numbers.begin(), numbers.end());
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
  return reason == wire::QUARANTINE_RESTORED ? "restored" : "contradicted";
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
                         {"free_from_epoch", status.quarantine().free_from()},
                         {"needs_readmission", status.quarantine().needs_readmission()}};
  }
}

nlohmann::json peers_of(const wire::StatusReply& status) {
  nlohmann::json peers = nlohmann::json::array();
  for (const wire::PeerStatus& peer : status.peers()) {
    peers.push_back(
        {{"site", peer.site()},
         {"server", peer.server()},
         {"connected", peer.connected()},
         {"bytes_in", peer.bytes_in()},
         {"bytes_out", peer.bytes_out()},
         {"queue_bytes", peer.queue_bytes()},
         {"hears", peer.hears()},
         {"silence_s", seconds(peer.silence_us())},
         {"twin", peer.twin()},
         {"differs", std::vector<std::string>(peer.differs().begin(), peer.differs().end())}});
  }
  return peers;
}

nlohmann::json links_of(const wire::StatusReply& status) {
  nlohmann::json links = nlohmann::json::array();
  for (const wire::LinkStatus& link : status.links()) {
    links.push_back({{"site", link.site()},
                     {"forwarder", link.forwarder()},
                     {"peer", link.peer()},
                     {"next_out", link.next_out()},
                     {"acknowledged", link.acked()},
                     {"next_in", link.next_in()},
                     {"failures", link.failures()}});
  }
  return links;
}

nlohmann::json to_json(SiteId reporter, const wire::SlowHolder& holder) {
  nlohmann::json out = {
      {"role", wire::to_string(holder.role())}, {"site", holder.site()}, {"times", holder.times()}};
  if (holder.role() != wire::ROLE_LEADER_SITE) out["server"] = holder.server();
  if (holder.role() == wire::ROLE_LINK) {
    out["site"] = reporter;
    out["peer_site"] = holder.site();
    out["peer"] = holder.peer();
  }
  return out;
}

nlohmann::json pace_of(const wire::StatusReply& status) {
  if (!status.has_pace()) return nullptr;
  nlohmann::json out = {{"beat_s", seconds(status.pace().beat_us())},
                        {"debts", nlohmann::json::array()},
                        {"replaced", nlohmann::json::array()}};
  for (const wire::RoleDebt& debt : status.pace().debts()) {
    out["debts"].push_back({{"role", wire::to_string(debt.role())},
                            {debt.role() == wire::ROLE_LINK ? "peer_site" : "site", debt.site()},
                            {"debt_s", seconds(debt.debt_us())},
                            {"budget_s", seconds(debt.budget_us())}});
  }
  for (const wire::SlowHolder& holder : status.pace().replaced()) {
    out["replaced"].push_back(to_json(status.site(), holder));
  }
  return out;
}

nlohmann::json to_json(const wire::StatusReply& status) {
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
  out["stuck_s"] = seconds(status.stuck_us());
  out["unmoved_bytes"] = status.unmoved_bytes();
  add_recovery(status, out);
  out["records"] = to_json(wire::RecordHealth::of(status));
  out["waits_for"] = {{"sites", as_json(status.wait().sites())},
                      {"servers", as_json(status.wait().servers())}};
  out["fork"] = {{"sites", as_json(status.fork().sites())},
                 {"sequence", status.fork().sequence()},
                 {"stopped", status.fork().stopped()}};
  out["peers"] = peers_of(status);
  out["links"] = links_of(status);
  out["pace"] = pace_of(status);
  out["site_key"] = {{"scheme", status.site_key_scheme()},
                     {"share_epoch", status.share_epoch()},
                     {"own_share_epoch", status.own_share_epoch()},
                     {"dealing", to_hex(status.share_dealing())},
                     {"renewed_epoch", status.renewed_epoch()},
                     {"own_renewed_epoch", status.own_renewed_epoch()},
                     {"refresh", status.refresh_phase()}};
  if (status.has_graph()) {
    const wire::GraphStatus& graph = status.graph();
    out["graph"] = {{"updates", graph.updates()},
                    {"suspect", graph.suspect()},
                    {"corrupt", graph.corrupt()},
                    {"exposed", graph.exposed()},
                    {"marks", graph.marks()},
                    {"clients_out_of_names", graph.clients_out_of_names()},
                    {"clients_out_of_history", graph.clients_out_of_history()},
                    {"updates_before_history", graph.updates_before_history()},
                    {"digest", to_hex(graph.digest())}};
  }
  out["epoch"] = status.epoch();
  out["change_is_pending"] = status.change_is_pending();
  out["evidence"] = nlohmann::json::array();
  for (const wire::Evidence& evidence : status.evidence()) {
    const bool site = evidence.has_site();
    out["evidence"].push_back(
        {{site ? "site" : "server", site ? evidence.site() : evidence.server()},
         {"reason", wire::to_string(evidence.offence())},
         {"proof", to_hex(evidence.header())}});
    if (evidence.has_epoch()) out["evidence"].back()["epoch"] = evidence.epoch();
  }
  out["counters"] = nlohmann::json::object();
  for (const wire::Counter& counter : status.counters()) {
    out["counters"][counter.name()] = counter.value();
  }
  return out;
}

// Figures that those who may lie cannot have made up.
MemoryFigures believed_memory(const ClusterConfig& config, const Statuses& all) {
  const Statuses statuses = without_trusted_nodes(config, all);
  return {reached(config, statuses, &wire::StatusReply::stored_bytes),
          reached(config, statuses, &wire::StatusReply::max_stored_bytes)};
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

void print_json(const ClusterConfig& config, const Statuses& statuses, const Failures& failures,
                const Health& health, const Clocks& clocks) {
  nlohmann::json out = {{"cluster", config.name},
                        {"healthy", health.healthy},
                        {"can_lose", health.can_lose},
                        {"problems", health.problems},
                        {"sites_catching_up", health.catching_up},
                        {"sites_to_readmit", health.to_readmit}};
  const MemoryFigures memory = believed_memory(config, statuses);
  out["memory"] = {
      {"stored_bytes", memory.used}, {"maxmemory", memory.limit}, {"full", is_full(memory)}};
  out["agreed_time"] = agreed_time_of(clocks);
  out["replaced_for_slowness"] = nlohmann::json::array();
  for (const Replacement& one : confirmed_replacements(config, statuses)) {
    out["replaced_for_slowness"].push_back(to_json(one.reporter, one.holder));
  }
  out["servers"] = nlohmann::json::array();
  for (const ServerId id : all_servers(config)) {
    const auto status = statuses.find(id);
    if (status != statuses.end()) {
      out["servers"].push_back(to_json(status->second));
      out["servers"].back()["clock"] = clock_of(id, status->second, clocks);
    } else {
      out["servers"].push_back({{"site", id.site},
                                {"server", id.server},
                                {"reachable", false},
                                {"failure", failures.at(id)}});
    }
    out["servers"].back()["role"] = role_of(config, id);
  }
  fmt::print("{}\n", out.dump(2));
}

void print_row(const ClusterConfig& config, const wire::StatusReply& status) {
  const WideBytes wide = wide_bytes(status);
  const auto connected =
      std::count_if(status.peers().begin(), status.peers().end(),
                    [](const wire::PeerStatus& peer) { return peer.connected() && peer.hears(); });
  std::uint64_t queued = 0;
  for (const wire::PeerStatus& peer : status.peers()) queued += peer.queue_bytes();
  const SiteConfig& site = config.sites[status.site()];
  const bool is_executor = site.is_executor(status.server());
  const bool is_node = site.is_trusted_node(status.server());
  const auto unless = [](bool is_absent, std::uint64_t number) {
    return is_absent ? "-" : std::to_string(number);
  };
  fmt::print(
      "{:<12} {:>4}.{:<2} {:>5} {:>5} {:>5} {:>9} {:>9}  {:<8} {:>8} {:>4}/{:<3} {:>6} {:>7.1f} "
      "{:>8.2f} "
      "{:>8.2f} {:>7.1f}  {}\n",
      site.name, status.site(), status.server(), unless(is_executor, status.local_view()),
      status.local_changing() ? "none" : unless(is_executor, status.local_leader()),
      unless(is_executor, status.wide_view()), unless(is_executor, status.local_committed()),
      status.sequence(), is_node ? "trusted" : to_hex(status.state_digest()).substr(0, 8),
      unless(is_node, status.keys()), connected, status.peers_size(), status.queued_events(),
      static_cast<double>(queued) / 1024.0, static_cast<double>(wide.in) / 1e6,
      static_cast<double>(wide.out) / 1e6, static_cast<double>(status.resident_bytes()) / 1e6,
      status.release().empty() ? "<0.4" : status.release());
}

std::string leader_site_line(const ClusterConfig& config, const Statuses& statuses) {
  if (config.sites.size() == 1 || statuses.empty()) return "";
  const Lead lead = leader_site(config, statuses);
  return fmt::format("{} {} (wide view {}).\n", config.sites[lead.site].name,
                     lead.changing ? "is to lead the sites" : "leads the sites", lead.view);
}

// A snapshot that a server is fetching: how far it is.
void print_transfer(ServerId id, const wire::StatusReply& status) {
  const wire::TransferStatus& transfer = status.transfer();
  if (transfer.sequence() == 0) return;
  const std::uint64_t here = transfer.pages() - std::min(transfer.missing(), transfer.pages());
  const std::uint64_t percent = transfer.pages() == 0 ? 0 : 100 * here / transfer.pages();
  fmt::print(
      "server {} fetches the state at event {}: {} of {}{} pages ({}%), {:.1f} MB so far{}\n",
      to_string(id), transfer.sequence(), here, transfer.pages(),
      transfer.all_known() ? "" : " or more", percent,
      static_cast<double>(transfer.fetched_bytes()) / 1e6,
      describe_time_left(time_left_of_fetch(status)));
}

void print_move(ServerId id, std::uint64_t unmoved_bytes) {
  if (unmoved_bytes == 0) return;
  fmt::print("server {} is moving its state to disk: {:.1f} MB to go\n", to_string(id),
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
  if (graph.exposed() > 0) {
    fmt::print("{} updates are exposed: written by somebody who had seen taint\n", graph.exposed());
  }
  if (graph.updates_before_history() > 0) {
    fmt::print("its history is full: the first {} updates cannot be left out any more.\n",
               graph.updates_before_history());
  }
  if (graph.clients_out_of_history() > 0) {
    fmt::print(
        "a client has used up its share of the history: some of these still can, but only with all "
        "that it wrote since.\n");
  }
  if (graph.clients_out_of_names() > 0) {
    fmt::print("names are used up for {} of the clients: further users are not told apart.\n",
               graph.clients_out_of_names());
  }
}

void print_table(const ClusterConfig& config, const Statuses& statuses, const Failures& failures,
                 const Health& health, const Clocks& clocks) {
  fmt::print(
      "{:<12} {:>7} {:>5} {:>5} {:>5} {:>9} {:>9}  {:<8} {:>8} {:>8} {:>6} {:>7} {:>8} {:>8} "
      "{:>7}  {}\n",
      "site", "server ", "view", "led", "wide", "events", "sequence", "digest", "keys", "peers ",
      "queued", "out KiB", "WAN in", "WAN out", "mem MB", "release");
  for (const ServerId id : all_servers(config)) {
    const auto status = statuses.find(id);
    if (status != statuses.end()) {
      print_row(config, status->second);
    } else {
      fmt::print("{:<12} {:>4}.{:<2} does not answer: {}\n", config.sites[id.site].name, id.site,
                 id.server, failures.at(id));
    }
  }
  fmt::print("\n{}", leader_site_line(config, statuses));
  const Statuses holders = without_trusted_nodes(config, statuses);
  print_graph(config, holders);
  for (const auto& [id, status] : statuses) print_transfer(id, status);
  for (const auto& [id, status] : statuses) print_move(id, status.unmoved_bytes());
  fmt::print("{}", describe_scrubs(holders));
  const MemoryFigures memory = believed_memory(config, statuses);
  // Older servers say neither.
  if (memory.used != 0 || memory.limit != 0) fmt::print("{}", describe_stored(memory));
  fmt::print("{}", describe_time_lag(clocks));
  const std::vector<std::string> slowness = describe_slowness(config, statuses);
  for (const std::string& line : slowness) fmt::print("{}\n", line);
  if (!slowness.empty()) fmt::print("{}\n", wire::kRemedyForSlowness);
  for (const std::string& problem : health.problems) fmt::print("! {}\n", problem);
  fmt::print("{} {}\n", health.healthy ? "The cluster works." : "The cluster is unhealthy.",
             health.can_lose);
}

void print_counters(const Statuses& statuses) {
  for (const auto& [id, status] : statuses) {
    fmt::print("\ncounters of {}\n", to_string(id));
    for (const wire::Counter& counter : status.counters()) {
      fmt::print("  {:<48} {:>12}\n", counter.name(), counter.value());
    }
  }
}

int run(const StatusFlags& flags) {
  const auto config = current_config(flags.connection);
  if (!config) return process::report(config.error());
  wire::ClientMessage request;
  request.mutable_status_request()->set_id(1);
  auto heard = ask_servers(flags.connection, *config, all_servers(*config), request,
                           [](const auto& message) { return message.has_status_reply(); });
  if (!heard) return process::report(heard.error());
  Statuses statuses;
  for (auto& [id, message] : heard->answers) {
    statuses[id] = std::move(*message.mutable_status_reply());
  }
  Health health = judge(*config, statuses);
  const epochs::Chain& chain = own_client(flags.connection).value()->chain;
  for (const auto& warning :
       {epochs::warning_about_size(chain), epochs::warning_about_recovery(chain.current())}) {
    if (warning) health.problems.push_back(*warning);
  }
  const Clocks clocks = judge_clocks(*config, statuses, heard->round_trips);
  health.problems.insert(health.problems.end(), clocks.problems.begin(), clocks.problems.end());
  if (flags.json) {
    print_json(*config, statuses, heard->failures, health, clocks);
  } else {
    print_table(*config, statuses, heard->failures, health, clocks);
    if (flags.counters) print_counters(statuses);
  }
  if (statuses.empty()) return process::report({ErrorCode::kUnavailable, "no server answers"});
  return health.healthy ? process::kExitOk : process::kExitUnhealthy;
}

}  // namespace

void add_status(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<StatusFlags>();
  const process::Verb verb = app.add_subcommand(
      "status",
      "Show the state of every server and the health of the cluster.\n"
      "For each server, the output shows its views, sequence number, state digest,\n"
      "peers, queues and traffic. Servers at the same sequence number must have the\n"
      "same digest. A summary says which further failures the cluster can tolerate.\n"
      "The exit code is 0 if the cluster can execute an update now, 5 if it cannot, and\n"
      "2 if no server answers.");
  add_operator_options(verb, flags->connection);
  verb.add_flag("--json", flags->json, "Print everything that the servers report, as JSON");
  verb.add_flag("--counters", flags->counters, "Also print the counters of every server");
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
