#include "sim/workloads/site_clients.h"

#include <algorithm>
#include <utility>

#include "client/cluster_options.h"
#include "common/probe.h"
#include "wire/sessions.h"

namespace steward::sim {
namespace {

constexpr std::size_t kMostOperators = 8;

std::uint32_t users_of(SiteId site, std::size_t sites, const Workload& workload) {
  if (!workload.total_users) return workload.users;
  return static_cast<std::uint32_t>((*workload.total_users + sites - 1 - site) / sites);
}

client::Options client_options(SiteId site, const Environment& env, const Workload& workload) {
  client::Options options = client::options_for(env.config, site);
  options.client = env.keys.clients[site]->public_key();
  options.read_receipt = client::receipt_reader(env.config, site, env.keys.directory);
  options.max_outstanding =
      users_of(site, env.config.sites.size(), workload) + kMostOperators + workload.other_requests;
  if (!workload.as_gateway) options.few_timeout = Duration(0);
  if (!workload.has_windows) options.margin = Duration(0);
  return options;
}

// A process that has its key to itself has no origin.
Bytes origin_of(const Workload& workload, std::size_t process) {
  if (workload.processes == 1 && !workload.first_process) return {};
  return Bytes(wire::kOriginBytes, static_cast<char>(workload.first_process.value_or(0) + process));
}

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

ServerId SiteClients::beside(std::size_t process) const {
  return {site_, workload_.is_spread ? static_cast<ServerIndex>(process) : 0};
}

// The rule is that of server/runtime/client_connections.h.
bool SiteClients::is_for(std::size_t process, const wire::Reply& reply) const {
  const Bytes origin = origin_of(workload_, process);
  return origin.empty() || reply.origin().empty() || reply.origin() == origin;
}

ServerIndex SiteClients::index_of(const Bytes& server) const {
  return static_cast<ServerIndex>(std::ranges::find(servers_, server) - servers_.begin());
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
  const client::Token token = users_.size() + next_nonce_++;
  asked_[token] = {{}, false, std::move(completed), env_.events.now()};
  client::Output output;
  process_at(0).order_barrier(token, deadline, output);
  perform(clients_.front(), std::move(output));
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

void SiteClients::restore(Bytes step, Done done) {
  const client::Token token = users_.size() + next_nonce_++;
  asked_[token] = {{}, false, with_result(std::move(done)), env_.events.now()};
  client::Output output;
  clients_.front().restore(std::move(step), token, workload_.deadline, output);
  perform(clients_.front(), std::move(output));
}

void SiteClients::reconfigure(Bytes step, Completed completed) {
  const client::Token token = users_.size() + next_nonce_++;
  asked_[token] = {{}, false, std::move(completed), env_.events.now()};
  client::Output output;
  clients_.front().reconfigure(std::move(step), token, workload_.deadline, output);
  perform(clients_.front(), std::move(output));
}

void SiteClients::order_completed(const client::Completion& completion) {
  const auto asked = asked_.extract(completion.token);
  const Asked& one = asked.mapped();
  if (one.update && completion.result && !deceived_) {
    env_.checker.update_completed(one.payload, *completion.result, completion.sequence);
  }
  one.completed(completion);
}

void SiteClients::send(std::size_t process, const client::Send& send) {
  const auto frame = std::make_shared<const Bytes>(send.message.SerializeAsString());
  if (workload_.is_spread && send.message.has_update() && send.to.size() == 1) {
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
