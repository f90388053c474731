#include "client/connect/cluster_backend.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <set>

#include "client/cluster_options.h"
#include "client/connect/backend_setup.h"
#include "client/connect/counters.h"
#include "client/connect/proved_answer.h"
#include "client/epoch_watch.h"
#include "client/timers.h"
#include "common/log.h"
#include "crypto/secret.h"
#include "net/asker.h"
#include "net/client_channel.h"
#include "net/no_room.h"
#include "protocol/epochs/disabled_clients.h"
#include "protocol/epochs/peer_labels.h"
#include "wire/founding_advice.h"
#include "wire/pack.h"
#include "wire/schema.h"
#include "wire/server_label.h"
#include "wire/sessions.h"

namespace steward::connect {
namespace {

constexpr std::size_t kMostHeldBytes = 4 << 20;  // of one server's answers
// Such a request still has a timer, because give_up() ends requests through their timers.
constexpr Duration kNoDeadline = std::chrono::years(100);

Duration monotonic_time() {
  return std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
}

// The error of a request that has failed because the client's key is disabled.
Error with_cause(const Error& failure, const Error& disabled) {
  if (failure.code != ErrorCode::kUnknown) return disabled;
  return {ErrorCode::kUnknown, "the update may have been executed, and then " + disabled.message};
}

}  // namespace

class ClusterBackend::Impl {
 public:
  Impl(boost::asio::io_context& context, ClusterBackendOptions options)
      : context_(context),
        options_(with_chain(std::move(options))),
        domain_(wire::domain_of(*options_.directory, options_.config.epoch)),
        servers_(client::servers_for(options_.config, options_.site)),
        client_(client_options(options_, origin_)),
        watch_(*options_.chain, options_.config.sites.at(options_.site).name,
               options_.needs_several_sites),
        asker_(context, {options_.seed, false,
                         [this](const Bytes&, const Bytes& frame) { on_epoch_answer(frame); },
                         [this](const Bytes& server, const std::string& reason) {
                           ask_if_refused(server, reason);
                         }}),
        guest_asker_(context,
                     {options_.seed, true,
                      [this](const Bytes&, const Bytes& frame) { on_epoch_answer(frame); }}),
        watch_timer_(std::make_shared<boost::asio::steady_timer>(context)) {}

  Status connect();
  void watch_later();

  void move_to(const std::string& site, bool needs_several_sites);

  enum class Kind { kUpdate, kRead, kWait };
  // Calls `begin` with the client, the token of the new request, and the output.
  template <class Begin>
  void request(Kind kind, Callback done, const Begin& begin) {
    Outcomes& outcomes = kind == Kind::kUpdate ? updates_ : (kind == Kind::kRead ? reads_ : waits_);
    pending_[++last_token_] = {std::move(done), &outcomes, std::chrono::steady_clock::now()};
    drive([&](client::Output& out) { begin(client_, last_token_, out); });
  }

  void submit(Bytes payload, bool packed, client::Window window, bool has_deadline, Callback done) {
    const Duration deadline = has_deadline ? options_.deadline : kNoDeadline;
    request(Kind::kUpdate, std::move(done), [&](auto& client, auto token, auto& out) {
      client.submit(std::move(payload), token, deadline, out, packed, window);
    });
  }

  void watch_progress() {
    if (key_status_) drive([this](client::Output& out) { client_.watch_progress(out); });
  }
  Duration unconfirmed_for() const { return client_.unconfirmed_for(); }

  bool is_wide() const { return options_.config.sites.size() > 1; }

  bool tries_quorum_reads() const { return !is_wide() && client_.tries_quorum_reads(); }

  std::vector<std::pair<std::string, std::string>> facts() const;
  void measure(metrics::Samples& samples) const;
  const ClusterBackendOptions& options() const { return options_; }
  bool has_enough_servers() const;
  const client::EpochWatch& watch() const { return watch_; }
  const Status& key_status() const { return key_status_; }

 private:
  struct Outcomes {
    metrics::Distribution answered_us;
    std::uint64_t failed = 0;
  };
  struct Pending {
    Callback done;
    Outcomes* outcomes = nullptr;
    std::chrono::steady_clock::time_point begun;
  };

  struct Held {
    std::vector<wire::ClientMessage> messages;
    std::size_t bytes = 0;
  };

  template <class Step>
  void drive(const Step& step) {
    client::Output out;
    client_.set_time(monotonic_time());
    step(out);
    perform(std::move(out));
  }
  void change_servers();
  void note_reach(ServerIndex server, bool reached, const std::string& reason);
  void note_lies();
  void watch_founding();
  void on_frame(ServerIndex server, const Bytes& frame);
  void release_answers();
  void ask(const std::vector<epochs::Member>& members);
  void ask_if_refused(const Bytes& server, const std::string& reason);
  void on_epoch_answer(const Bytes& frame);
  void give_up();
  void perform(client::Output out);
  void send(const client::Send& send);
  void set_timer(const client::TimerChange& change);
  void complete(client::Completion completion);

  boost::asio::io_context& context_;
  ClusterBackendOptions options_;
  const wire::Domain domain_;
  std::vector<ServerId> servers_;  // by their index in the client
  const Bytes origin_{crypto::SecretBytes::random(wire::kOriginBytes).view()};
  client::Client client_;
  client::EpochWatch watch_;
  net::Asker asker_;
  net::Asker guest_asker_;  // for servers that refuse the client's key
  Status key_status_;
  bool was_admitted_ = false;
  bool has_advised_founding_ = false;
  const std::shared_ptr<boost::asio::steady_timer> watch_timer_;
  std::map<ServerIndex, std::unique_ptr<net::ClientChannel>> channels_;
  std::map<client::TimerId, std::shared_ptr<boost::asio::steady_timer>> timers_;
  std::map<client::Token, Pending> pending_;
  std::map<ServerIndex, Held> held_;  // while the epoch is in doubt
  Outcomes updates_;
  Outcomes reads_;
  Outcomes waits_;  // They are not exported, because their duration says nothing.
  client::Token last_token_ = 0;
  std::uint64_t malformed_ = 0;
  std::map<ServerIndex, bool> reached_;          // as the log has it
  std::set<ServerIndex> accused_;                // likewise
  std::map<ServerIndex, std::string> refusals_;  // of the last attempt to reach each server
};

Status ClusterBackend::Impl::connect() {
  const Bytes own_key = options_.signer->public_key();
  if (Status usable = epochs::check_not_disabled(watch_.chain().current(), own_key); !usable)
    return usable;
  for (ServerIndex server = 0; server < servers_.size(); ++server) {
    const ServerId id = servers_[server];
    const ServerConfig& address = options_.config.sites.at(id.site).member(id.server);
    net::ClientChannelOptions channel;
    channel.host = address.host;
    channel.port = address.port;
    channel.server_key = options_.directory->sites.at(id.site).member(id.server);
    channel.seed = options_.seed;
    channel.replies = net::reply_tag_of(origin_);
    net::ClientChannelCallbacks callbacks;
    callbacks.on_up = [this, server] {
      note_reach(server, true, "");
      was_admitted_ = was_admitted_ || has_enough_servers();
      drive([&](client::Output& out) {
        out.sends.push_back({{server}, client::EpochWatch::probe()});
        client_.connected(server, out);
      });
    };
    callbacks.on_frame = [this, server](const Bytes& frame) { on_frame(server, frame); };
    callbacks.on_down = [this, server, key = channel.server_key](const std::string& reason) {
      note_reach(server, false, reason);
      // A single server that lags would otherwise be asked by every client that it does not know.
      if (!has_enough_servers()) ask_if_refused(key, reason);
      watch_.disconnected(servers_[server]);
      held_.erase(server);
      drive([&](client::Output& out) { client_.disconnected(server, out); });
      release_answers();
    };
    auto opened = net::ClientChannel::open(context_, std::move(channel), std::move(callbacks));
    if (!opened) return opened.error();
    channels_[server] = std::move(*opened);
  }
  return {};
}

// Says when a server comes and when it goes, not each attempt to reach it.
void ClusterBackend::Impl::note_reach(ServerIndex server, bool reached, const std::string& reason) {
  const bool has_refused = refusals_.erase(server) > 0;
  const bool refuses = net::is_no_room(reason) || net::is_other_version(reason);
  if (refuses) refusals_[server] = reason;
  const auto [known, first] = reached_.emplace(server, reached);
  if (!first && known->second == reached && has_refused == refuses) return;
  known->second = reached;
  if (!options_.logs_connections) return;
  const std::string name =
      wire::server_label(options_.config, *options_.directory, servers_[server]);
  if (reached) return log::info("connected to server {}", name);
  log::warning("server {} {}, trying on: {}", name,
               refuses ? "refuses this client" : "cannot be reached", reason);
}

void ClusterBackend::Impl::on_frame(ServerIndex server, const Bytes& frame) {
  wire::ClientMessage message;
  if (!message.ParseFromString(frame)) {
    ++malformed_;
    return;
  }
  if (message.has_epoch_reply()) {  // A new epoch closes the channel, which its callback must not.
    return boost::asio::post(context_, [this, frame, alive = std::weak_ptr(watch_timer_)] {
      if (!alive.expired()) on_epoch_answer(frame);
    });
  }
  ask(watch_.on_message(servers_[server], message));
  if (watch_.is_behind(servers_[server])) {
    held_.erase(server);
    return release_answers();
  }
  Held& held = held_[server];
  if (held.bytes > kMostHeldBytes) return release_answers();  // The client asks again.
  held.bytes += frame.size() + sizeof(message);
  held.messages.push_back(std::move(message));
  release_answers();
}

void ClusterBackend::Impl::release_answers() {
  if (held_.empty() || watch_.is_in_doubt()) return;
  client::Output out;
  client_.set_time(monotonic_time());
  for (auto& [server, held] : std::exchange(held_, {})) {
    if (!watch_.accepts(servers_[server])) {
      held_[server] = std::move(held);
      continue;
    }
    for (const wire::ClientMessage& message : held.messages) client_.received(server, message, out);
  }
  note_lies();
  perform(std::move(out));
}

void ClusterBackend::Impl::watch_later() {
  watch_timer_->expires_after(client::EpochWatch::kTick);
  watch_timer_->async_wait(
      [this, alive = std::weak_ptr(watch_timer_)](const boost::system::error_code& error) {
        if (error || alive.expired() || !key_status_) return;
        ask(watch_.on_tick());
        release_answers();
        for (const auto& [server, held] : held_) {
          if (!watch_.accepts(servers_[server])) send({{server}, client::EpochWatch::probe()});
        }
        watch_founding();
        watch_later();
      });
}

void ClusterBackend::Impl::watch_founding() {
  const bool is_sure = watch_.has_long_awaited_founding();
  if (is_sure && !has_advised_founding_) log::warning("{}", wire::unfounded_error().message);
  has_advised_founding_ = is_sure;
  for (ServerIndex server = 0; server < servers_.size(); ++server) {
    if (watch_.unfounded().contains(servers_[server]))
      send({{server}, client::EpochWatch::probe()});
  }
}

// If every client opened a second connection in each new epoch, they could use up a server's room.
void ClusterBackend::Impl::ask(const std::vector<epochs::Member>& members) {
  for (const epochs::Member& member : members) {
    const auto question = std::make_shared<const Bytes>(watch_.question().SerializeAsString());
    const auto index = std::ranges::find(servers_, member.id) - servers_.begin();
    const auto channel = channels_.find(static_cast<ServerIndex>(index));
    if (channel != channels_.end() && channel->second->send(question)) continue;
    asker_.ask(member.key, member.address, *question);
  }
}

// The refusal proves nothing, but the links that the server gives to a guest may.
void ClusterBackend::Impl::ask_if_refused(const Bytes& server, const std::string& reason) {
  const epochs::Epoch& now = watch_.chain().current();
  const auto id = now.keys->find_server(server);
  if (!id || !key_status_ || !net::is_refusal(reason)) return;
  wire::ClientMessage question;
  *question.mutable_epoch_request() = watch_.chain().request();
  guest_asker_.ask(server, now.member(*id).address, question.SerializeAsString());
}

void ClusterBackend::Impl::on_epoch_answer(const Bytes& frame) {
  if (!key_status_) return;
  const auto message = wire::read<wire::ClientMessage>(frame, "answer about epochs");
  if (!message || !watch_.on_answer(*message)) return;
  const epochs::Epoch& now = watch_.chain().current();
  change_servers();
  key_status_ = epochs::check_not_disabled(now, options_.signer->public_key());
  if (key_status_) {
    log::info("the cluster is in epoch {}: connecting to the servers of site {}", now.number,
              now.config.sites[options_.site].name);
    if (const Status connected = connect(); !connected) log::error("{}", connected.error().message);
  }
  if (options_.on_new_epoch) options_.on_new_epoch(watch_.chain());
  if (!key_status_) give_up();
}

void ClusterBackend::Impl::move_to(const std::string& site, bool needs_several_sites) {
  watch_ = client::EpochWatch(watch_.chain(), site, needs_several_sites);
  change_servers();
  client_.restart_watch();
  if (const Status connected = connect(); !connected) log::error("{}", connected.error().message);
}

void ClusterBackend::Impl::change_servers() {
  const epochs::Epoch& now = watch_.chain().current();
  options_.chain = watch_.chain();
  options_.config = now.config;
  options_.directory = now.keys;
  options_.site = watch_.site();
  options_.config.cross_site_answers = watch_.asks_all_sites();
  channels_.clear();
  held_.clear();
  reached_.clear();
  refusals_.clear();
  accused_.clear();
  servers_ = client::servers_for(options_.config, options_.site);
  client_.change_servers(client_options(options_, origin_));
}

// No answer can come any more, so every deadline passes now. The client then says of each request
// whether it may have been executed.
void ClusterBackend::Impl::give_up() {
  log::error("in epoch {}, {}", watch_.chain().current().number, key_status_.error().message);
  for (const auto& [id, timer] : std::exchange(timers_, {})) {
    if (client::is_deadline(id) || id == client::kSignalTimer) set_timer({id, Duration(0)});
  }
  if (options_.on_disabled) options_.on_disabled(was_admitted_);
}

void ClusterBackend::Impl::note_lies() {
  for (ServerIndex server = 0; server < client_.lies().size(); ++server) {
    if (client_.lies()[server] == 0 || !accused_.insert(server).second) continue;
    log::warning(
        "server {} answers otherwise than the others, which is not believed (further wrong "
        "answers are only counted, as steward_wrong_answers in INFO)",
        wire::server_label(options_.config, *options_.directory, servers_[server]));
  }
}

// What the client asks for. Signing leads to more, so it goes round until nothing is left.
void ClusterBackend::Impl::perform(client::Output out) {
  while (true) {
    for (const client::Send& one : out.sends) send(one);
    for (const client::TimerChange& change : out.timers) set_timer(change);
    for (client::Completion& completion : out.completions) complete(std::move(completion));
    if (out.to_sign.empty()) return;
    client::Output next;
    client_.set_time(monotonic_time());
    for (client::SignRequest& request : out.to_sign) {
      client_.update_signed(
          request.request,
          client::sign_update(domain_, *options_.signer, std::move(request.update)), next);
    }
    out = std::move(next);
  }
}

void ClusterBackend::Impl::send(const client::Send& send) {
  const auto frame = std::make_shared<const Bytes>(send.message.SerializeAsString());
  for (const ServerIndex server : send.to) {
    const auto channel = channels_.find(server);
    const bool sent = channel != channels_.end() && channel->second->send(frame);
    if (!sent) client_.not_sent(send.update, server);
  }
}

void ClusterBackend::Impl::set_timer(const client::TimerChange& change) {
  timers_.erase(change.timer);
  if (!change.after) return;
  const bool is_due = !key_status_ && client::is_deadline(change.timer);
  auto timer =
      std::make_shared<boost::asio::steady_timer>(context_, is_due ? Duration(0) : *change.after);
  timer->async_wait([this, id = change.timer,
                     self = std::weak_ptr(timer)](const boost::system::error_code& error) {
    // A timer that had already expired when it was moved reports no error.
    if (error || self.expired()) return;
    timers_.erase(id);
    drive([&](client::Output& out) { client_.timer_fired(id, out); });
  });
  timers_[change.timer] = std::move(timer);
}

// Never from inside submit or query.
void ClusterBackend::Impl::complete(client::Completion completion) {
  auto found = pending_.extract(completion.token);
  if (found.empty()) return;
  Pending& request = found.mapped();
  if (request.outcomes == &waits_ && !key_status_) completion.result = key_status_.error();
  if (completion.result) {
    const auto took = std::chrono::steady_clock::now() - request.begun;
    request.outcomes->answered_us.observe(static_cast<std::uint64_t>(took / 1us));
  } else if (completion.result.error().code != ErrorCode::kOutsideWindow) {
    ++request.outcomes->failed;
    const Error failure = completion.result.error();
    if (!key_status_) {
      completion.result = with_cause(failure, key_status_.error());
    } else if (watch_.awaits_founding()) {
      completion.result = Error{failure.code, wire::unfounded_error().message};
    } else if (!refusals_.empty() && !has_enough_servers()) {
      completion.result = Error{failure.code, failure.message + "; " + refusals_.begin()->second};
    }
  }
  Result<Answer> answer = completion.result
                              ? Result<Answer>(answer_of(std::move(completion), watch_.chain()))
                              : completion.result.error();
  boost::asio::post(context_, [done = std::move(request.done),
                               answer = std::move(answer)]() mutable { done(std::move(answer)); });
}

std::vector<std::pair<std::string, std::string>> ClusterBackend::Impl::facts() const {
  std::uint64_t connected = 0;
  for (const auto& [server, channel] : channels_)
    connected += static_cast<std::uint64_t>(channel->connected());
  std::uint64_t lies = 0;
  for (const std::uint64_t of_server : client_.lies()) lies += of_server;
  return {{"steward_cluster", options_.config.name},
          {"steward_site", options_.config.sites.at(options_.site).name},
          {"steward_servers", std::to_string(channels_.size())},
          {"steward_servers_connected", std::to_string(connected)},
          {"steward_write_replicas", std::to_string(client::write_replicas(options_.config))},
          {"steward_epoch", std::to_string(watch_.chain().current().number)},
          {"steward_unconfirmed_seconds", std::to_string(client_.unconfirmed_for() / 1s)},
          {"steward_refused_writes", std::to_string(client_.refusals())},
          {"steward_widened_margin_ms", std::to_string(client_.windows().widened_margin_ms())},
          {"steward_sessions", std::to_string(client_.sessions())},
          {"steward_wrong_answers", std::to_string(lies)},
          {"steward_malformed_frames", std::to_string(malformed_)}};
}

void ClusterBackend::Impl::measure(metrics::Samples& samples) const {
  for (const auto& [kind, outcomes] : {std::pair{"update", &updates_}, {"read", &reads_}}) {
    samples.add(counters::kRequestDuration, outcomes->answered_us, {{"kind", kind}});
    samples.add(counters::kFailedRequests, outcomes->failed, {{"kind", kind}});
  }
  for (const auto& [server, channel] : channels_) {
    const metrics::Labels labels =
        peer_labels(epochs::member_of(options_.config, *options_.directory, servers_[server]));
    samples.add_flag(counters::kServerUp, channel->connected(), labels);
    samples.add_flag(counters::kServerSlow, client_.finds_slow(server, monotonic_time()), labels);
    samples.add(counters::kWrongAnswers, client_.lies().at(server), labels);
  }
  samples.add(counters::kMalformedFrames, malformed_);
  samples.add(counters::kSessions, client_.sessions());
  samples.add(counters::kUnconfirmed, static_cast<std::uint64_t>(client_.unconfirmed_for() / 1s));
  samples.add(counters::kRefusedWrites, client_.refusals());
  samples.add(counters::kWidenedMargin, client_.windows().widened_margin_ms());
}

bool ClusterBackend::Impl::has_enough_servers() const {
  const ClusterConfig& config = options_.config;
  std::map<SiteId, std::uint32_t> holders;
  for (const auto& [server, channel] : channels_) {
    const ServerId id = servers_[server];
    if (channel->connected() && config.sites[id.site].holds_state(id.server)) ++holders[id.site];
  }
  const auto sites = std::ranges::count_if(holders, [&config](const auto& entry) {
    return entry.second >= config.sites[entry.first].holders().one_correct();
  });
  return sites >= (config.cross_site_answers ? config.quorums().one_correct() : 1);
}

Result<std::unique_ptr<ClusterBackend>> ClusterBackend::open(boost::asio::io_context& context,
                                                             ClusterBackendOptions options) {
  auto impl = std::make_unique<Impl>(context, std::move(options));
  const Status status = impl->connect();
  if (!status) return status.error();
  impl->watch_later();
  return std::unique_ptr<ClusterBackend>(new ClusterBackend(std::move(impl)));
}

ClusterBackend::ClusterBackend(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ClusterBackend::~ClusterBackend() = default;

void ClusterBackend::submit(Bytes payload, bool packed, Callback done) {
  impl_->submit(std::move(payload), packed, client::Window::kRenewed, true, std::move(done));
}
void ClusterBackend::submit_without_deadline(Bytes payload, bool packed, Callback done) {
  impl_->submit(std::move(payload), packed, client::Window::kNone, false, std::move(done));
}
void ClusterBackend::submit_once(Bytes payload, bool packed, bool has_deadline, Callback done) {
  impl_->submit(std::move(payload), packed, client::Window::kOnce, has_deadline, std::move(done));
}
void ClusterBackend::query(Bytes payload, bool packed, Sequence min_sequence, Callback done) {
  impl_->request(Impl::Kind::kRead, std::move(done), [&](auto& client, auto token, auto& out) {
    client.query(std::move(payload), min_sequence, token, options().deadline, out, packed);
  });
}
void ClusterBackend::order_read(Bytes payload, bool packed, Callback done) {
  impl_->request(Impl::Kind::kUpdate, std::move(done), [&](auto& client, auto token, auto& out) {
    client.order_read(std::move(payload), token, options().deadline, out, packed);
  });
}
void ClusterBackend::prove(Bytes payload, Bytes nonce, Callback done) {
  const Callback unwrap = without_claim(options(), std::move(done));
  impl_->request(Impl::Kind::kUpdate, unwrap, [&](auto& client, auto token, auto& out) {
    client.prove(std::move(payload), std::move(nonce), token, options().deadline, out);
  });
}
void ClusterBackend::act(Bytes step, bool only_asks, Callback done) {
  impl_->request(Impl::Kind::kUpdate, std::move(done), [&](auto& client, auto token, auto& out) {
    client.act(std::move(step), only_asks, token, options().deadline, out);
  });
}
void ClusterBackend::order_barrier(Callback done) {
  impl_->request(Impl::Kind::kUpdate, std::move(done), [&](auto& client, auto token, auto& out) {
    client.order_barrier(token, options().deadline, out);
  });
}
void ClusterBackend::await_signal(wire::SignalWait wait, Callback done) {
  impl_->request(Impl::Kind::kWait, std::move(done), [&](auto& client, auto token, auto& out) {
    client.await_signal(wait, token, out);
  });
}
void ClusterBackend::query_linearizable(Bytes payload, bool packed, Sequence min_sequence,
                                        Callback done) {
  impl_->request(Impl::Kind::kRead, std::move(done), [&](auto& client, auto token, auto& out) {
    client.query_linearizable(std::move(payload), min_sequence, token, options().deadline, out,
                              packed);
  });
}
void ClusterBackend::watch_progress() { impl_->watch_progress(); }
Duration ClusterBackend::unconfirmed_for() const { return impl_->unconfirmed_for(); }
void ClusterBackend::move_to(const std::string& site, bool needs_several_sites) {
  impl_->move_to(site, needs_several_sites);
}
const ClusterBackendOptions& ClusterBackend::options() const { return impl_->options(); }
bool ClusterBackend::tries_quorum_reads() { return impl_->tries_quorum_reads(); }

std::optional<bool> ClusterBackend::keeps_graph() const {
  return impl_->options().config.accountability.enabled;
}
bool ClusterBackend::is_wide() const { return impl_->is_wide(); }
void ClusterBackend::restore(Bytes step, Callback done) {
  impl_->request(Impl::Kind::kUpdate, std::move(done), [&](auto& client, auto token, auto& out) {
    client.restore(std::move(step), token, options().deadline, out);
  });
}

void ClusterBackend::reconfigure(Bytes step, Callback done) {
  impl_->request(Impl::Kind::kUpdate, std::move(done), [&](auto& client, auto token, auto& out) {
    client.reconfigure(std::move(step), token, options().deadline, out);
  });
}

std::vector<std::pair<std::string, std::string>> ClusterBackend::facts() const {
  return impl_->facts();
}
void ClusterBackend::measure(metrics::Samples& samples) const { impl_->measure(samples); }
std::uint32_t ClusterBackend::epoch_number() const {
  return impl_->options().chain->current().number;
}
const std::string& ClusterBackend::site_name() const {
  return impl_->options().config.sites.at(impl_->options().site).name;
}
bool ClusterBackend::has_enough_servers() const { return impl_->has_enough_servers(); }
bool ClusterBackend::awaits_founding() const { return impl_->watch().awaits_founding(); }
bool ClusterBackend::has_long_awaited_founding() const {
  return impl_->watch().has_long_awaited_founding();
}
const Status& ClusterBackend::key_status() const { return impl_->key_status(); }

}  // namespace steward::connect
