#include "sim/workloads/site_clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "client/cluster_options.h"
#include "common/probe.h"
#include "service/exchange/exchange.h"
#include "sim/checks/liveness.h"
#include "sim/exemptions.h"
#include "sim/workloads/client_setup.h"
#include "sim/workloads/user_requests.h"
#include "wire/pack.h"

namespace steward::sim {
namespace {

constexpr std::uint64_t kCounters = CounterFloors::kCounters;
constexpr Duration kPauseAfterFailure{100'000};
constexpr Duration kResultIsAwaitedFor = 50s;  // It is a minute, less the lag of agreed time.

SiteClients::Completed with_result(SiteClients::Done done) {
  return [done = std::move(done)](const client::Completion& one) { done(one.result); };
}

}  // namespace

SiteClients::SiteClients(SiteId site, const Environment& environment, const Workload& workload,
                         Carry carry, std::function<void()> connect)
    : site_(site),
      env_(environment),
      workload_(workload),
      carry_(std::move(carry)),
      connect_(std::move(connect)),
      watch_(std::make_unique<client::EpochWatch>(environment.keys.first_epoch(environment.config),
                                                  environment.config.sites[site].name)),
      users_(users_of(site, environment.config.sites.size(), workload)) {
  list_servers();
  for (User& user : users_) user.name = next_name_++;
  client::Options options = client_options(site, environment, workload);
  for (std::uint32_t process = 0; process < workload.processes; ++process) {
    options.origin = origin_of(workload, process);
    options.sessions_apart =
        std::uint64_t{workload.is_spread ? process : workload.first_process.value_or(0)} << 20;
    clients_.emplace_back(options);
  }
}

bool SiteClients::idle() const {
  return std::all_of(clients_.begin(), clients_.end(),
                     [](const client::Client& one) { return one.outstanding() == 0; });
}

// The rule is that of server/runtime/client_connections.h.
bool SiteClients::is_for(std::size_t process, const wire::Reply& reply) const {
  const Bytes origin = origin_of(workload_, process);
  return origin.empty() || reply.origin().empty() || reply.origin() == origin;
}

ServerId SiteClients::id_of(const Bytes& server) const {
  return watch_->chain().current().keys->find_server(server).value();
}

ClusterConfig SiteClients::believed_config() const {
  ClusterConfig believed = config();
  believed.cross_site_answers = watch_->asks_all_sites();
  return believed;
}

void SiteClients::list_servers() {
  const epochs::Epoch& now = watch_->chain().current();
  servers_.clear();
  for (const ServerId id : client::servers_for(believed_config(), watch_->site())) {
    servers_.push_back(now.member(id).key);
  }
}

void SiteClients::watch_epochs(Ask ask) {
  ask_ = std::move(ask);
  connect_();
  tick_watch();
}

void SiteClients::tick_watch() {
  ask_members(watch_->on_tick());
  release_answers();
  for (const Bytes& server : servers_) {
    const bool is_held = std::ranges::find(held_, server, &Held::from) != held_.end();
    if (is_held && !watch_->accepts(id_of(server))) send_probe(server);
  }
  env_.events.after(client::EpochWatch::kTick, [this] { tick_watch(); });
}

void SiteClients::ask_members(const std::vector<epochs::Member>& members) {
  for (const epochs::Member& member : members) ask_(member.key, watch_->chain().request());
}

void SiteClients::hear(wire::EpochReply reply) {
  wire::ClientMessage message;
  *message.mutable_epoch_reply() = std::move(reply);
  if (watch_->on_answer(message)) change_servers();
}

void SiteClients::move_to(client::EpochWatch watch) {
  *watch_ = std::move(watch);
  for (client::Client& client : clients_) client.restart_watch();
  change_servers();
}

void SiteClients::change_servers() {
  list_servers();
  held_.clear();
  const epochs::Epoch& now = watch_->chain().current();
  client::Options cluster = client::options_for(believed_config(), watch_->site());
  cluster.read_receipt = client::receipt_reader(believed_config(), watch_->site(), now.keys);
  cluster.claim_signer = client::claim_checker(believed_config(), watch_->site(), now.keys);
  cluster.epoch_start = now.initial_state().position();
  cluster.epoch = now.number;
  for (client::Client& client : clients_) client.change_servers(cluster);
  connect_();
}

void SiteClients::send_probe(const Bytes& server) {
  carry_(0, server, std::make_shared<const Bytes>(client::EpochWatch::probe().SerializeAsString()));
}

void SiteClients::connected(const Bytes& server) {
  if (ask_) send_probe(server);
  for (client::Client& client : clients_) {
    client::Output output;
    client.set_time(env_.events.now());
    client.connected(index_of(server), output);
    perform(client, std::move(output));
  }
}

void SiteClients::disconnected(const Bytes& server) {
  watch_->disconnected(id_of(server));
  std::erase_if(held_, [&server](const Held& one) { return one.from == server; });
  for (client::Client& client : clients_) {
    client::Output output;
    client.disconnected(index_of(server), output);
    perform(client, std::move(output));
  }
  release_answers();
}

void SiteClients::receive(std::size_t process, const Bytes& from,
                          const wire::ClientMessage& message) {
  if (!talks_to(from)) return;
  if (!ask_) return take(process, from, message);
  ask_members(watch_->on_message(id_of(from), message));
  held_.push_back({process, from, message});
  if (watch_->is_behind(id_of(from))) {
    std::erase_if(held_, [&from](const Held& one) { return one.from == from; });
  }
  release_answers();
}

void SiteClients::release_answers() {
  if (held_.empty()) return;
  if (watch_->is_in_doubt())
    return probe<"client holds answers back while its epoch is in doubt">();
  for (Held& one : std::exchange(held_, {})) {
    if (watch_->accepts(id_of(one.from))) {
      take(one.process, one.from, one.message);
    } else {
      held_.push_back(std::move(one));
    }
  }
}

void SiteClients::take(std::size_t process, const Bytes& from, const wire::ClientMessage& message) {
  client::Output output;
  clients_[process].set_time(env_.events.now());
  clients_[process].received(index_of(from), message, output);
  perform(clients_[process], std::move(output));
}

void SiteClients::start() {
  has_started_ = true;
  stopped_ = false;
  for (std::size_t user = 0; user < users_.size(); ++user) {
    const auto place = static_cast<std::int64_t>(user);
    const Duration begin = workload_.spread * place / static_cast<std::int64_t>(users_.size());
    if (begin == Duration(0)) {
      ask(user);
    } else {
      env_.events.after(begin, [this, user] { ask(user); });
    }
  }
}

std::optional<Duration> SiteClients::waiting_since() const {
  std::optional<Duration> since;
  for (const User& user : users_) {
    if (user.waiting && (!since || user.asked < *since)) since = user.asked;
  }
  return since;
}

std::optional<SiteClients::WaitingRequest> SiteClients::oldest_request() const {
  std::optional<WaitingRequest> oldest;
  const auto consider = [&](Duration since, bool is_update, const Bytes& payload,
                            const std::string& sender) {
    if (oldest && oldest->since <= since) return;
    const std::string what =
        payload.empty() ? "an operator's command"
                        : fmt::format("{} of {} bytes by {}", is_update ? "an update" : "a read",
                                      payload.size(), sender);
    oldest = WaitingRequest{since, fmt::format("{} in site {}", what, site_)};
  };
  for (std::size_t i = 0; i < users_.size(); ++i) {
    const User& user = users_[i];
    if (user.waiting) consider(user.asked, !user.reading, user.payload, fmt::format("user {}", i));
  }
  for (const auto& [token, one] : asked_) {
    if (one.since) consider(*one.since, one.update, one.payload, "another workload");
  }
  return oldest;
}

void SiteClients::watch_waits() {
  watched_since_ = env_.events.now();
  for (User& user : users_) user.longest = Duration(0);
}

std::vector<Duration> SiteClients::longest_waits() const {
  std::vector<Duration> waits;
  for (const User& user : users_) {
    waits.push_back(user.waiting ? std::max(user.longest, waited(user)) : user.longest);
  }
  return waits;
}

Duration SiteClients::waited(const User& user) const {
  const Duration wait = env_.events.now() - std::max(user.asked, watched_since_);
  const Duration allowed = fairness_allowance(env_.config);
  // A request from the time of the faults may have to wait for its client's next inquiry.
  const Duration pause = user.asked < watched_since_ ? env_.config.timeouts.client_retry : 0s;
  return wait <= allowed + pause ? std::min(wait, allowed) : wait;
}

void SiteClients::ask(std::size_t index) {
  User& user = users_[index];
  if (stopped_ || user.waiting) return;  // A second start() may have cut its pause short.
  user.request = ++requests_ * env_.config.sites.size() + site_;
  env_.events.set_hops({.request = user.request});
  user.waiting = true;
  ++user.operations;
  user.asked = env_.events.now();
  user.agreed_when_asked = env_.checker.agreed_time();
  // Spread evenly, with no need for chance.
  user.reading = user.operations * workload_.read_percent / 100 !=
                 (user.operations - 1) * workload_.read_percent / 100;
  // Every fourth user keeps to the form with which it began, as the logs of release 0.3 show it.
  const ClusterConfig& believed =
      follows_graph(index) ? watch_->chain().current().config : env_.config;
  user.is_tracked = believed.accountability.enabled;
  user.payload = with_provenance(index, user.reading ? read_payload(user) : write_payload(user),
                                 !user.reading);
  user.packed = workload_.as_gateway && !user.reading && env_.checker.rules().has(Feature::kPacks);
  if (user.packed) {
    const Bytes between = with_provenance(index, packed_read_payload(user), false);
    user.payload = wire::pack_of({user.payload, between, user.payload});
  }
  client::Client& client = process_at(index);
  client::Output output;
  if (user.reading && workload_.reads_linearizably) {
    user.floors = env_.checker.counter_floors();
    client.query_linearizable(user.payload, user.seen, index, workload_.deadline, output);
  } else if (user.reading) {
    client.query(user.payload, user.seen, index, workload_.deadline, output);
  } else {
    client.submit(user.payload, index, workload_.deadline, output, user.packed);
  }
  perform(client, std::move(output));
}

Bytes SiteClients::with_provenance(std::size_t user, Bytes payload, bool update) {
  if (!users_[user].is_tracked) {
    // Until a graph has been stopped, no user says that it can track.
    const auto had_graph = [](const auto& epoch) { return epoch->config.accountability.enabled; };
    kv::Request flag;
    flag.set_can_track(follows_graph(user) &&
                       std::ranges::any_of(watch_->chain().epochs(), had_graph));
    return payload + flag.SerializeAsString();
  }
  return kv::payload_of(std::move(payload), {update, true, "user" + std::to_string(user)},
                        &users_[user].provenance);
}

Bytes SiteClients::write_payload(User& user) {
  if (workload_.update) return workload_.update(next_nonce_++ * env_.config.sites.size() + site_);
  return write_request(workload_, fmt::format("u{}.{}", site_, user.name), user.operations,
                       user.writing);
}

// Different from every other payload, as it may end up being ordered.
Bytes SiteClients::read_payload(const User& user) {
  return read_request(workload_, fmt::format("u{}.{}", site_, user.name),
                      fmt::format("r{}.{}", site_, next_nonce_++));
}

// Every other one reads the counters as alternatives, where that makes a difference.
Bytes SiteClients::packed_read_payload(const User& user) {
  if (!user.is_tracked || user.operations % 2 == 0 ||
      !env_.checker.rules().has(Feature::kAlternativeReads)) {
    return read_payload(user);
  }
  return read_of_any_counter();
}

void SiteClients::submit(Bytes payload, Done done, bool packed) {
  order(std::move(payload), with_result(std::move(done)), packed);
}

void SiteClients::order(Bytes payload, Completed completed, bool packed) {
  request({std::move(payload), packed, workload_.deadline}, std::move(completed));
}

void SiteClients::request(Request request, Completed completed) {
  const client::Token token = users_.size() + next_nonce_++;
  asked_[token] = {request.payload, !request.reads_from, std::move(completed), env_.events.now()};
  client::Client& client = process_at(0);
  client::Output output;
  if (request.is_linearizable) {
    client.query_linearizable(std::move(request.payload), request.reads_from.value(), token,
                              request.deadline, output, request.is_packed);
  } else if (request.is_ordered_read) {
    client.order_read(std::move(request.payload), token, request.deadline, output,
                      request.is_packed);
  } else if (request.reads_from) {
    client.query(std::move(request.payload), *request.reads_from, token, request.deadline, output,
                 request.is_packed);
  } else {
    client.submit(std::move(request.payload), token, request.deadline, output, request.is_packed,
                  request.window);
  }
  perform(client, std::move(output));
}

void SiteClients::order_barrier(Duration deadline, Completed completed) {
  begin_step(std::move(completed), [&](auto& own, auto token, auto& out) {
    own.set_time(env_.events.now());
    own.order_barrier(token, deadline, out);
  });
}

void SiteClients::watch_progress() {
  client::Output output;
  process_at(0).watch_progress(output);
  perform(clients_.front(), std::move(output));
}

bool SiteClients::tries_quorum_reads() const {
  return config().sites.size() == 1 && client().tries_quorum_reads();
}

void SiteClients::submit_as(std::size_t writer, Bytes payload, Duration deadline, Done done) {
  const client::Token token = users_.size() + next_nonce_++;
  asked_[token] = {payload, true, with_result(std::move(done)), env_.events.now()};
  client::Client& client = process_at(writer);
  client::Output output;
  client.submit(std::move(payload), token, deadline, output);
  perform(client, std::move(output));
}

void SiteClients::query(Bytes payload, Done done) {
  read(std::move(payload), 0, with_result(std::move(done)));
}

void SiteClients::read(Bytes payload, Sequence min_sequence, Completed completed) {
  request({std::move(payload), false, workload_.deadline, min_sequence}, std::move(completed));
}

void SiteClients::await_signal(wire::SignalWait wait, Completed completed) {
  const client::Token token = users_.size() + next_nonce_++;
  asked_[token] = {{}, false, std::move(completed)};
  client::Output output;
  clients_.front().await_signal(wait, token, output);
  perform(clients_.front(), std::move(output));
}

void SiteClients::begin_step(Completed completed, const Begin& begin) {
  const client::Token token = users_.size() + next_nonce_++;
  asked_[token] = {{}, false, std::move(completed), env_.events.now()};
  client::Output output;
  begin(clients_.front(), token, output);
  perform(clients_.front(), std::move(output));
}

void SiteClients::restore(Bytes step, Done done) {
  begin_step(with_result(std::move(done)), [&](auto& own, auto token, auto& out) {
    own.restore(std::move(step), token, workload_.deadline, out);
  });
}

void SiteClients::reconfigure(Bytes step, Completed completed) {
  begin_step(std::move(completed), [&](auto& own, auto token, auto& out) {
    own.reconfigure(std::move(step), token, workload_.deadline, out);
  });
}

void SiteClients::act(Bytes step, Completed completed) {
  begin_step(std::move(completed), [&](auto& own, auto token, auto& out) {
    own.act(step, /*only_asks=*/step.empty(), token, workload_.deadline, out);
  });
}

void SiteClients::prove(Bytes payload, Bytes nonce, Completed completed) {
  begin_step(std::move(completed), [&](auto& own, auto token, auto& out) {
    own.prove(std::move(payload), std::move(nonce), token, workload_.deadline, out);
  });
}

void SiteClients::order_completed(const client::Completion& completion) {
  const auto asked = asked_.extract(completion.token);
  const Asked& one = asked.mapped();
  if (one.update && completion.result && !deceived_) {
    env_.checker.update_completed(one.payload, *completion.result, completion.sequence);
    if (may_need_approval() && completion.result->contains("NOPERM only operators")) {
      return propose_(one.payload, one.completed);
    }
  }
  one.completed(completion);
}

void SiteClients::completed(const client::Completion& completion) {
  if (completion.token >= users_.size()) return order_completed(completion);
  User& user = users_[completion.token];
  user.waiting = false;
  const Duration latency = env_.events.now() - user.asked;
  user.longest = std::max(user.longest, waited(user));
  Duration pause = workload_.think;
  if (!completion.result) {
    ++failed_;
    check_failure(user, completion.result.error());
    if (env_.tell) {
      env_.tell("clients of site " + std::to_string(site_),
                "give up a request after " + std::to_string(latency.count() / 1000) + " ms");
    }
    pause += kPauseAfterFailure;
    if (!user.reading) {
      user.name = next_name_++;  // what the old key holds is not known
      user.stored.clear();
    }
  } else if (user.reading) {
    read_latencies_.push_back(latency);
    if (!deceived_) check_read(user, *completion.result, completion.sequence);
  } else {
    update_latencies_.push_back(latency);
    if (env_.events.hops().request == user.request) update_hops_.push_back(env_.events.hops());
    write_completed(user, *completion.result, completion.sequence);
  }
  if (completion.result && !user.packed && user.is_tracked) {
    (void)user.provenance.result(*completion.result);
  }
  user.seen = std::max(user.seen, completion.sequence);
  env_.events.after(pause, [this, index = completion.token] { ask(index); });
}

// Servers count the time of a result in agreed time, which stands at 0 before the first tick.
void SiteClients::check_failure(const User& user, const Error& error) const {
  const bool is_awaited = workload_.has_windows && user.agreed_when_asked > 0 &&
                          env_.events.now() - user.asked < kResultIsAwaitedFor;
  if (is_awaited && !deceived_ && error.message.contains("too large to be kept")) {
    env_.checker.violation("results: a client has lost a result that it awaited");
  }
}

void SiteClients::write_completed(User& user, const Bytes& result, Sequence sequence) {
  if (deceived_) return;
  env_.checker.update_completed(user.payload, result, sequence);
  const std::vector<BytesView> parts =
      user.packed ? wire::parts_of(result) : std::vector<BytesView>{result};
  if (user.packed && user.is_tracked) {
    for (const BytesView part : parts) (void)user.provenance.result(part);
  }
  if (!workload_.update && !parts.empty()) {
    const auto response = kv::response_in(Bytes(parts.front()), user.is_tracked);
    STEWARD_CHECK(response.ok() || !workload_.reserves || !user.is_tracked);
    if (response && !user.is_tracked && response->stop() == kv::STOP_NEEDS_TRACKING) return;
    if (response && workload_.reserves && response->discarded()) return;
    if (response && response->values_size() >= 2) {
      env_.checker.counter_floors().note(user.operations % kCounters,
                                         response->values(1).integer());
    }
  }
  user.stored = user.writing;
}

void SiteClients::check_read(const User& user, const Bytes& result, Sequence sequence) {
  const auto response = kv::response_in(result, user.is_tracked);
  if (response && !user.is_tracked && response->stop() == kv::STOP_NEEDS_TRACKING) return;
  const bool sound = response && response->values_size() >= 2;
  if (!sound || (response->values(0).bulk() != user.stored && !may_lose_writes_)) {
    env_.checker.violation("reads: a client does not find its own write at sequence " +
                           std::to_string(sequence));
  }
  if (sound && workload_.reads_linearizably) check_linearizable(user, *response);
  if (sequence > env_.checker.agreed()) {
    env_.checker.violation("reads: a client is answered from sequence " + std::to_string(sequence) +
                           ", which no server has executed");
  }
  if (sequence < user.seen) {
    env_.checker.violation("reads: a client that has seen sequence " + std::to_string(user.seen) +
                           " was answered from " + std::to_string(sequence));
  }
}

// The counters follow the user's own key and the nonce.
void SiteClients::check_linearizable(const User& user, const kv::Response& response) {
  for (int i = 2; i < response.values_size() && !may_lose_writes_; ++i) {
    const auto counter = static_cast<std::size_t>(i - 2);
    const std::int64_t found = std::strtoll(response.values(i).bulk().c_str(), nullptr, 10);
    env_.checker.counter_floors().note(counter, found);
    if (found >= user.floors.of(counter)) continue;
    env_.checker.violation(
        fmt::format("reads: a linearizable read finds {} in a counter that had reached {}", found,
                    user.floors.of(counter)));
  }
}

void SiteClients::send(std::size_t process, const client::Send& send) {
  const auto frame = std::make_shared<const Bytes>(send.message.SerializeAsString());
  if (workload_.is_spread && send.is_first_copy) {
    return carry_(process, watch_->chain().current().member(beside(process)).key, frame);
  }
  std::vector<Bytes> to;
  for (const ServerIndex server : send.to) to.push_back(servers_[server]);
  const auto carry = [this, process, frame, to = std::move(to)] {
    for (const Bytes& server : to) carry_(process, server, frame);
  };
  if (!send.message.has_query() || env_.costs.read == Duration(0)) return carry();
  env_.events.after(env_.costs.read, carry);
}

client::Client& SiteClients::process_at(std::size_t number) {
  client::Client& client = clients_[number % clients_.size()];
  client.set_time(env_.events.now());
  return client;
}

void SiteClients::perform(client::Client& client, client::Output output) {
  for (const client::Send& one : output.sends) {
    send(static_cast<std::size_t>(&client - clients_.data()), one);
  }
  for (client::SignRequest& request : output.to_sign) {
    auto update =
        client::sign_update(env_.domain, *env_.keys.clients[site_], std::move(request.update));
    env_.events.after(env_.costs.sign,
                      [this, &client, id = request.request, update = std::move(update)] {
                        client::Output next;
                        client.set_time(env_.events.now());
                        client.update_signed(id, update, next);
                        perform(client, std::move(next));
                      });
  }
  for (const client::TimerChange& change : output.timers) {
    const auto armed = timers_.find({&client, change.timer});
    if (armed != timers_.end()) {
      env_.events.cancel(armed->second);
      timers_.erase(armed);
    }
    if (!change.after) continue;
    timers_[{&client, change.timer}] =
        env_.events.after(*change.after, [this, &client, timer = change.timer] {
          timers_.erase({&client, timer});
          client::Output next;
          client.set_time(env_.events.now());
          client.timer_fired(timer, next);
          perform(client, std::move(next));
        });
  }
  for (const client::Completion& completion : output.completions) completed(completion);
}

}  // namespace steward::sim
