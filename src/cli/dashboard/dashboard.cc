// `steward dashboard`. One thread polls the cluster and publishes the state, the HTTP server's
// thread serves it, and the main thread waits for a signal.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <vector>

#include "cli/client/presentable.h"
#include "cli/client/renumbered_status.h"
#include "cli/client/site_client.h"
#include "cli/commands.h"
#include "cli/dashboard/page.h"
#include "cli/dashboard/state_json.h"
#include "cli/reconfigure/difference.h"
#include "client/connect/server_poll.h"
#include "net/client_channel.h"
#include "process/backend.h"
#include "process/daemon.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "protocol/epochs/disabled_clients.h"

namespace steward::cli::dashboard {
namespace {

using Clock = connect::ServerPoll::Clock;

constexpr Duration kPollInterval = 1s;
constexpr Duration kQuestionDeadline = 5s;
// The limit is several times the status of a correct server in the largest cluster.
constexpr connect::PollOptions kStatusPollOptions{
    .max_answer_bytes = 1 << 20, .max_queue_bytes = 4096, .keeps_last_answer = true};

struct Flags {
  SiteClientOptions client;
  std::optional<std::uint16_t> port;
};

std::int64_t unix_ms_now() { return std::chrono::system_clock::now().time_since_epoch() / 1ms; }

// Remembers what the page shows of the past.
class Recorder {
 public:
  // Turns to the client's current epoch. The events and the charts go on.
  void follow(const process::OwnClient& own, SiteId site) {
    const std::vector<epochs::EpochPtr>& chain = own.chain.epochs();
    while (epoch_ && epoch_->number + 1 < chain.size()) {
      const epochs::EpochPtr& next = chain[epoch_->number + 1];
      log_.begin_epoch(unix_ms_now(), next->number, differences(*epoch_, *next));
      epoch_ = next;
    }
    epoch_ = chain.back();
    background_ = {.chain = &chain_.emplace(own.chain)};
    rates_.begin_epoch();
    taint_.reset();
    actions_.reset();
    auto client = process::backend_of(own, site < own.config().sites.size() ? site : 0);
    client.deadline = kQuestionDeadline;
    if (own.config().accountability.enabled) taint_.emplace(client);
    client.needs_several_sites = true;
    if (own.keys().may_inspect(own.signer->public_key())) actions_.emplace(std::move(client));
  }

  // Returns the new state as JSON.
  std::string record(const Poll& poll, Clock::time_point asked_at) {
    const std::int64_t unix_ms = unix_ms_now();
    const ClusterView view = view_cluster(*epoch_, poll.statuses, poll.round_trips, background_);
    background_.earlier = view.judged;
    rates_.add(std::chrono::duration_cast<Duration>(asked_at.time_since_epoch()), view,
               poll.statuses);
    log_.add(unix_ms, *epoch_, view);
    const auto report = follow_taint(view);
    if (report && report->taint) {
      const std::uint64_t marks = report->taint->mark_count;
      log_.note(unix_ms, "The Accountability Graph",
                {marks == 0 ? Level::kGood : Level::kWarning,
                 fmt::format("has {} mark{}", marks, marks == 1 ? "" : "s")});
      if (report->error.empty()) log_.note_adoptions(unix_ms, report->taint->adoptions);
    }
    if (actions_) actions_->observe(*epoch_, poll.statuses, view.working_sites);
    const auto actions = actions_.transform(&ActionWatcher::report);
    return state_json({unix_ms, *epoch_, poll, view, rates_, log_, report, actions});
  }

 private:
  std::optional<TaintReport> follow_taint(const ClusterView& view) {
    if (!taint_) return std::nullopt;
    taint_->set_working_sites(view.working_sites);
    TaintReport report = taint_->report();
    if (report.error.empty() && report.taint && !view.working_sites.contains(report.taint->site)) {
      report.error = fmt::format("site {} is not in a working quorum, so it may lack later marks",
                                 epoch_->config.sites[report.taint->site].name);
    }
    return report;
  }

  std::optional<epochs::Chain> chain_;
  epochs::EpochPtr epoch_;  // the current one of `chain_`
  Background background_;
  Rates rates_;
  EventLog log_;
  std::optional<TaintWatcher> taint_;
  std::optional<ActionWatcher> actions_;
};

// Watches the members of the last epoch of `chain`.
struct Watch {
  std::vector<epochs::EpochPtr> chain;
  std::unique_ptr<connect::ServerPoll> servers;

  const epochs::Epoch& epoch() const { return *chain.back(); }
};

Result<Watch> watch_members(const process::OwnClient& own) {
  auto servers = std::make_unique<connect::ServerPoll>(*own.signer, kStatusPollOptions);
  const Status opened = servers->keep_connected(own.chain.current().members());
  if (!opened) return opened.error();
  return Watch{own.chain.epochs(), std::move(servers)};
}

// An answer may belong to an earlier poll, so the id of a request is the time at which it is sent.
std::uint64_t request_id_at(Clock::time_point time) {
  return static_cast<std::uint64_t>(time.time_since_epoch() / 1us);
}

RoundTrip round_trip_of(const connect::ServerPoll::Peer& peer) {
  const Duration asked(std::min(peer.answer->status_reply().id(), request_id_at(peer.answered_at)));
  return {Clock::time_point(asked), peer.answered_at};
}

// It returns when every server that can be reached has answered, or at the deadline. A slower
// server is represented by its previous answer for `timeout`, so it cannot hold up the page.
Poll poll_statuses(const Watch& watch, Clock::time_point deadline, Duration timeout) {
  const std::vector<epochs::Member> members = watch.epoch().members();
  wire::ClientMessage request;
  request.mutable_status_request()->set_id(request_id_at(Clock::now()));
  const auto is_status = [chain = watch.chain](const epochs::Member& from,
                                               wire::ClientMessage& message) {
    if (!message.has_status_reply()) return false;
    renumber_status(chain, from.id, *message.mutable_status_reply());
    make_presentable(chain.back()->config, from.id, *message.mutable_status_reply());
    return true;
  };
  watch.servers->send(members, request, is_status);
  watch.servers->wait(deadline, [&watch] { return watch.servers->has_heard_reachable(); });
  Poll poll;
  for (const epochs::Member& member : members) {
    const connect::ServerPoll::Peer& peer = watch.servers->peer(member);
    if (peer.answer && Clock::now() - peer.answered_at <= timeout) {
      poll.statuses[member.id] = peer.answer->status_reply();
      poll.round_trips[member.id] = round_trip_of(peer);
    } else {
      poll.failures[member.id] = presentable(peer.failure.value_or("it says nothing"));
    }
  }
  return poll;
}

// The first poll of an epoch also has to connect, so it gets the whole timeout.
std::string record_first_poll(const Flags& flags, const process::OwnClient& own, const Watch& watch,
                              Recorder& recorder) {
  recorder.follow(own, flags.client.site);
  const Duration timeout = flags.client.connection.timeout;
  const auto start = Clock::now();
  return recorder.record(poll_statuses(watch, start + timeout, timeout), start);
}

// A faulty server cannot make the page ask for the chain in every poll by refusing its key.
bool may_be_disabled(const epochs::Epoch& epoch, const Poll& poll) {
  std::set<ServerId> refusing;
  for (const auto& [id, failure] : poll.failures) {
    if (net::is_refusal(failure)) refusing.insert(id);
  }
  return !refusing.empty() && (poll.statuses.empty() || include_correct(epoch.config, refusing));
}

void keep_polling(const Flags& flags, process::OwnClient own, Watch watch, Recorder& recorder,
                  Page& page, const std::stop_token& stop) {
  for (auto next = Clock::now() + kPollInterval; !stop.stop_requested();) {
    watch.servers->wait(next, [] { return false; });
    const auto asked_at = Clock::now();
    next = asked_at + kPollInterval;
    const Poll poll = poll_statuses(watch, next, flags.client.connection.timeout);
    if (claims_later_epoch(own.chain.current(), poll.statuses) ||
        may_be_disabled(watch.epoch(), poll)) {
      process::follow_cluster(own);
    }
    const Status usable = epochs::check_not_disabled(own.chain.current(), own.signer->public_key());
    if (!usable) {
      process::remark("steward: {}\n", usable.error().message);
      return page.publish(stopped_json(usable.error().message));
    }
    if (own.chain.current().number != watch.epoch().number) {
      if (auto newer = watch_members(own)) {
        watch = std::move(*newer);
        page.publish(record_first_poll(flags, own, watch, recorder));
        next = Clock::now() + kPollInterval;
        continue;
      }
    }
    page.publish(recorder.record(poll, asked_at));
  }
}

int serve(const Flags& flags) {
  if (const auto client = backend_of(flags.client); !client) return process::report(client.error());
  const process::OwnClient& own = *flags.client.connection.loaded;
  process::block_stop_signals();
  auto watch = watch_members(own);
  if (!watch) return process::report(watch.error());

  Page page;
  http::ServerOptions options;
  options.port = flags.port.value_or(0);
  options.headers = security_headers();
  options.handler = [&page](const http::Request& request) { return page.answer(request); };
  const auto server = http::Server::start(std::move(options));
  if (!server) return process::report(server.error());

  Recorder recorder;
  page.publish(record_first_poll(flags, own, *watch, recorder));
  fmt::print("The dashboard of {} is at http://127.0.0.1:{}/\n", own.config().name,
             (*server)->port());
  std::fflush(stdout);
  process::say_ready();

  const std::jthread polling([&](const std::stop_token& stop) {
    keep_polling(flags, own, std::move(*watch), recorder, page, stop);
  });
  process::wait_for_stop_signal();
  return process::kExitOk;
}

}  // namespace
}  // namespace steward::cli::dashboard

namespace steward::cli {

void add_dashboard(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<dashboard::Flags>();
  const process::Verb verb = app.add_subcommand(
      "dashboard",
      "Serve a live, read-only web page about the cluster.\n"
      "The page shows the sites and servers, their leaders, the links, throughput and\n"
      "latency, the faults that each site can still take, evidence, state transfers,\n"
      "tainted updates, pending actions, the log of actions and recent events. The command\n"
      "listens only on 127.0.0.1, prints the address, and runs until it receives SIGTERM or\n"
      "SIGINT. It asks all servers; --site only selects the first site to ask about actions\n"
      "and the Accountability Graph.");
  add_site_client_options(verb, flags->client);
  verb.add_option("--port", flags->port, "Port to listen on (default: any free port)");
  verb.callback([flags, &exit_code] { exit_code = dashboard::serve(*flags); });
}

}  // namespace steward::cli
