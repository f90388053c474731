#include "cli/dashboard/state_json.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/status/server_lists.h"
#include "config/address.h"
#include "wire/slow_holder.h"

namespace steward::cli::dashboard {
namespace {

using Json = nlohmann::json;

template <class Value>
Json or_null(const std::optional<Value>& value) {
  return value ? Json(*value) : Json();
}

double in_ms(Duration duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

Json condition_json(const Condition& condition) {
  const char* const trouble = condition.level == Level::kBad ? "bad" : "warning";
  return {{"level", condition.level == Level::kGood ? "good" : trouble}, {"text", condition.text}};
}

Json leader_json(const std::optional<Leader>& leader) {
  if (!leader) return {};
  return {{"index", leader->index}, {"view", leader->view}, {"in_office", leader->in_office}};
}

const char* protocol_name(LocalProtocol protocol) {
  if (protocol == LocalProtocol::kSingle) return "single server";
  if (protocol == LocalProtocol::kTrusted) return "trusted nodes";
  return protocol == LocalProtocol::kPaxos ? "Paxos" : "PBFT";
}

Json transfer_json(const wire::TransferStatus& transfer) {
  if (transfer.sequence() == 0) return {};
  return {{"pages", transfer.pages()},
          {"fetched_pages", transfer.pages() - std::min(transfer.missing(), transfer.pages())},
          {"all_known", transfer.all_known()},
          {"fetched_bytes", transfer.fetched_bytes()}};
}

Json server_json(const State& state, const ServerView& server) {
  const SiteConfig& site = state.epoch.config.sites[server.id.site];
  const epochs::Member member = state.epoch.member(server.id);
  const char* const role = site.is_executor(server.id.server) ? "executor" : "trusted node";
  Json out = {{"name", member.name()},
              {"number", to_string(server.id)},
              {"role", site.has_executors() ? role : "server"},
              {"address", config::address_text(member.address)},
              {"condition", condition_json(server.condition)},
              {"failure", ""},
              {"report", nullptr}};
  const auto found = state.poll.statuses.find(server.id);
  if (found == state.poll.statuses.end()) {
    out["failure"] = state.poll.failures.at(server.id);
    return out;
  }
  const wire::StatusReply& status = found->second;
  out["report"] = {{"sequence", status.sequence()},
                   {"resident_bytes", status.resident_bytes()},
                   {"transfer", transfer_json(status.transfer())}};
  return out;
}

Json site_json(const State& state, SiteId id) {
  const SiteConfig& config = state.epoch.config.sites[id];
  const SiteView& site = state.view.sites[id];
  Json out = {{"name", config.name},
              {"protocol", protocol_name(config.protocol)},
              {"condition", condition_json(site.condition)},
              {"leader", leader_json(site.leader)},
              {"sequence", or_null(site.sequence)},
              {"spare_servers", site.spare_servers},
              {"spare_executors", config.has_executors() ? Json(site.spare_executors) : Json()},
              {"latency", nullptr},
              {"servers", Json::array()}};
  if (const auto report = state.rates.latency(id)) {
    out["latency"] = {{"server", report->server.server}, {"mean_ms", report->mean_ms}};
  }
  for (const ServerView& server : site.servers)
    out["servers"].push_back(server_json(state, server));
  return out;
}

Json link_json(const State& state, const LinkView& link) {
  const char* const trouble = link.state == LinkState::kDown ? "down" : "unknown";
  const auto load = [&](SiteId from, SiteId to) {
    return link.state == LinkState::kUnknown ? Json() : Json(state.rates.bits_per_s(from, to));
  };
  return {{"one", link.one},
          {"other", link.other},
          {"state", link.state == LinkState::kUp ? "up" : trouble},
          {"delay_ms", link.delay ? Json(in_ms(*link.delay)) : Json()},
          {"emulated_ms", in_ms(link.emulated)},
          {"forward_bits_per_s", load(link.one, link.other)},
          {"backward_bits_per_s", load(link.other, link.one)}};
}

Json accusation_json(const State& state, const Accusation& accusation) {
  const std::string& site = state.epoch.config.sites[accusation.site].name;
  std::string accused = "site " + site;
  if (accusation.server) {
    accused = "server " + state.epoch.member({accusation.site, *accusation.server}).label();
  }
  Json claims = Json::array();
  for (const auto& [offence, accusers] : accusation.accusers) {
    claims.push_back({{"offence", offence}, {"accusers", list_witnesses(state.epoch, accusers)}});
  }
  return {{"accused", accused}, {"confirmed", accusation.confirmed}, {"claims", claims}};
}

Json taint_json(const Taint& taint) {
  Json tainted = Json::array();
  for (const TaintedUpdate& one : taint.tainted) {
    tainted.push_back({{"update", one.update},
                       {"label", one.label},
                       {"client", one.client},
                       {"title", one.title},
                       {"cause", one.cause}});
  }
  return {
      {"site", taint.site},       {"updates", taint.updates}, {"corrupt", taint.corrupt},
      {"suspect", taint.suspect}, {"exposed", taint.exposed}, {"mark_count", taint.mark_count},
      {"marks", taint.marks},     {"tainted", tainted},       {"start_epoch", taint.start_epoch}};
}

Json accountability_json(const std::optional<TaintReport>& report) {
  if (!report) return {};
  return {{"taint", report->taint ? taint_json(*report->taint) : Json()}, {"error", report->error}};
}

Json actions_json(const Actions& actions) {
  Json out = {{"pending", Json::array()}, {"logged", Json::array()}};
  for (const PendingOutline& one : actions.pending) {
    out["pending"].push_back({{"what", one.what}, {"signers", one.signers}});
  }
  for (const LoggedOutline& one : actions.logged) {
    out["logged"].push_back({{"number", one.number},
                             {"unix_ms", one.time_ms == 0 ? Json() : Json(one.time_ms)},
                             {"what", one.what},
                             {"signers", one.signers},
                             {"has_failed", one.has_failed}});
  }
  return out;
}

Json approvals_json(const State& state) {
  if (!state.actions) return {};
  return {{"operators_needed", state.epoch.keys->operators_needed},
          {"actions", or_null(state.actions->actions.transform(actions_json))},
          {"error", state.actions->error}};
}

}  // namespace

std::string stopped_json(const std::string& reason) {
  return Json{{"stopped", reason}}.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string state_json(const State& state) {
  const ClusterView& view = state.view;
  Json out = {{"unix_ms", state.unix_ms},
              {"cluster", state.epoch.config.name},
              {"condition", condition_json(view.condition)},
              {"outlook", view.outlook},
              {"epoch", state.epoch.number},
              {"pending_change", describe_pending_change(view.change.value_or(ChangeStatus()))},
              {"problems", view.problems},
              {"notes", view.notes},
              {"slowness", view.slowness},
              {"remedy_for_slowness", wire::kRemedyForSlowness},
              {"leader", leader_json(view.leader)},
              {"approvals", approvals_json(state)},
              {"accountability", accountability_json(state.accountability)}};
  for (const char* name : {"sites", "links", "accusations", "history", "events"}) {
    out[name] = Json::array();
  }
  for (SiteId id = 0; id < view.sites.size(); ++id) out["sites"].push_back(site_json(state, id));
  for (const LinkView& link : view.links) out["links"].push_back(link_json(state, link));
  for (const Accusation& one : view.accusations) {
    out["accusations"].push_back(accusation_json(state, one));
  }
  for (const Sample& sample : state.rates.history()) {
    out["history"].push_back(
        {{"age_s", in_ms(state.rates.history().back().time - sample.time) / 1000},
         {"updates_per_s", or_null(sample.updates_per_s)},
         {"latency_ms", or_null(sample.latency_ms)}});
  }
  for (const Event& event : state.log.events()) {
    out["events"].push_back({{"unix_ms", event.unix_ms},
                             {"subject", event.subject},
                             {"details", event.details},
                             {"condition", condition_json(event.condition)}});
  }
  return out.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace steward::cli::dashboard
