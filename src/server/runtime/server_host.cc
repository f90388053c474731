#include "server/runtime/server_host.h"

#include <algorithm>
#include <utility>

#include "common/features.h"
#include "common/log.h"
#include "common/wall_clock.h"
#include "crypto/secret.h"
#include "server/runtime/counters.h"
#include "server/runtime/failure_text.h"
#include "wire/schema.h"

namespace steward::runtime {
namespace {

using Stage = Inbox::Stage;

// The server uses none of these numbers.
constexpr step::TimerId kThrottleTimer = 0;
constexpr step::TimerId kWriteTimer = 1;
constexpr step::TimerId kServersTimer = 2;
constexpr step::TimerId kClientsTimer = 3;
constexpr step::TimerId kPublishTimer = 4;
constexpr step::TimerId kTrialTimer = 5;

constexpr Duration kPublishInterval = 1s;
constexpr Duration kTrialInterval = 10s;
constexpr Duration kStopPoll = 100ms;
constexpr Duration kPatienceAtStop = 10s;

// What needs no sync waits at most so long for a write that does. Among sites, that takes a round
// trip. A lone site keeps it short, because a rescue from a killed server lacks what was unwritten.
Duration longest_unwritten(const ClusterConfig& config) {
  return config.sites.size() > 1 ? 200ms : 10ms;
}

// An envelope begins with its kind, or is refused.
bool is_of_kind(BytesView frame, wire::Kind kind) {
  return frame.size() > 1 && frame[0] == wire::Envelope::kKindFieldNumber << 3 && frame[1] == kind;
}

// With nothing behind it that would make it something else, or slow to parse.
bool is_plain_query(BytesView frame) {
  return wire::first_field(frame) == wire::ClientMessage::kQueryFieldNumber &&
         wire::is_ours(wire::schema_of<wire::ClientMessage>(), frame);
}

}  // namespace

std::uint64_t draw_nonce() {
  return read_u64(crypto::SecretBytes::random(sizeof(std::uint64_t)).view(), 0) | 1;
}

ServerHost::ServerHost(ServerHostOptions options)
    : options_(std::move(options)),
      domain_(wire::domain_of(*options_.directory, options_.config.epoch)),
      verifier_(options_.config, options_.directory, options_.self),
      telemetry_(options_.config, *options_.directory, Telemetry::Clock::now(),
                 options_.measurements),
      operators_(options_.config, *options_.directory, options_.state_machine.get(),
                 options_.folder, telemetry_.losses()),
      heavy_keys_(options_.config),
      readiness_(options_.check_next),
      votes_(options_.config, options_.self),
      from_servers_(replica::Admission::server_limits(), verifying_, loop_, kServersTimer),
      from_clients_(replica::Admission::client_limits(options_.config, options_.self.site),
                    verifying_clients_, loop_, kClientsTimer),
      loop_(team_,
            [this](step::TimerId timer) {
              if (timer == kThrottleTimer) return throttle();
              if (timer == kServersTimer) return from_servers_.resume();
              if (timer == kClientsTimer) return from_clients_.resume();
              if (timer == kWriteTimer) return write(false, {});
              if (timer == kPublishTimer) return publish();
              if (timer == kTrialTimer) return try_disk_and_network();
              step(replica::TimerFired{timer, wall_clock()});
            }),
      verifying_(team_, options_.verify_threads),
      verifying_clients_(team_, options_.verify_threads),
      signing_(team_, options_.signing_threads),
      writing_(team_, 1),
      writer_(*options_.store, std::bind_front(&ThreadTeam::Queue::post, &writing_)),
      watch_({{wire::WORK_STEP, [this] { return loop_.running_task(); }},
              {wire::WORK_DISK, [this] { return writing_.running_task(); }},
              {wire::WORK_SIGNING, [this] { return signing_.running_task(); }},
              {wire::WORK_VERIFYING, [this] { return verifying_.running_task(); }},
              {wire::WORK_VERIFYING, [this] { return verifying_clients_.running_task(); }},
              {wire::WORK_NETWORK, [this] { return team_.awaited_poll(); }}},
             std::bind_front(&ServerHost::on_stuck, this)) {}

Result<std::unique_ptr<ServerHost>> ServerHost::start(ServerHostOptions options) {
  std::unique_ptr<ServerHost> host(new ServerHost(std::move(options)));
  const Status status = host->open();
  if (!status) return status.error();
  return host;
}

Status ServerHost::open() {
  replica::Server::Options server_options{options_.config,
                                          options_.self,
                                          options_.directory,
                                          options_.site_key_share,
                                          std::move(options_.state_machine),
                                          draw_nonce(),
                                          options_.records};
  server_options.hears_convicted = options_.hears_convicted;
  server_options.chain = options_.chain;
  server_options.memory = options_.memory;
  server_options.invitation = options_.invitation;
  if (options_.chain) server_options.signer = options_.signer;
  options_.site_key_share = nullptr;  // wiped when it has been renewed, so nobody else holds it
  auto server = options_.open_server(std::move(server_options), *options_.store);
  if (!server) return server.error();
  server_ = std::move(*server);
  const wire::StatusReply before_replay = server_->status();
  if (Status marked = options_.store->require_rules(before_replay.rules()); !marked) return marked;
  watch_.remember(before_replay);
  if (Status opened = open_links(); !opened) return opened;
  loop_.post([this] {
    has_started_ = true;
    perform(server_->start());
    follow_start();
    if (options_.publish) publish();
    loop_.set_timer(kTrialTimer, kTrialInterval);
  });
  team_.start(*links_);
  watch_.start();
  return {};
}

Status ServerHost::open_links() {
  net::LinksCallbacks callbacks;
  callbacks.on_server_frame = [this](ServerId from, Bytes frame) {
    on_server_frame(from, std::move(frame));
  };
  callbacks.on_client_open = [this](net::ClientConnectionId id, const Bytes& key, auto reply_tag) {
    connections_.on_open(id, key, reply_tag);
  };
  callbacks.on_client_frame = [this](net::ClientConnectionId connection, const Bytes& key,
                                     Bytes frame) {
    on_client_frame(connection, key, std::move(frame));
  };
  callbacks.on_client_closed = [this](net::ClientConnectionId connection) {
    connections_.on_closed(connection);
  };
  callbacks.on_answer = [this](const Bytes& member, Bytes frame) {
    on_answer(member, std::move(frame));
  };
  callbacks.on_refused = [this](ServerId by) { loop_.post([this, by] { on_refused(by); }); };
  callbacks.on_loss = [this](ServerId peer, bool is_lost) {
    loop_.post([this, peer, is_lost] { step(replica::PeerLoss{peer, is_lost}); });
  };
  auto links = net::Links::start(links_options_of(options_, domain_), std::move(callbacks));
  if (!links) return links.error();
  links_ = std::move(*links);
  return {};
}

ServerHost::~ServerHost() {
  loop_.stop();
  watch_.stop();
  if (!failed_) operators_.note_updates();
  write(false, {});
  signing_.stop();
  writer_.stop();
  verifying_.stop();
  verifying_clients_.stop();
  team_.stop();
  links_.reset();
}

bool ServerHost::can_hand_over() const {
  if (failed_ || has_ended_ || options_.is_frozen) return false;
  if (watch_.stuck() != StuckWatch::Stuck{}) return false;
  const auto& sites = options_.config.sites;
  std::vector<std::uint32_t> voters(sites.size());
  std::uint32_t able_sites = 0;
  for (const auto& one : links_->stats().peers) {
    const SiteId site = one.id.site;
    if (!one.connected || site >= sites.size() || sites[site].is_executor(one.id.server)) continue;
    if (++voters[site] == sites[site].quorums().quorum()) ++able_sites;
  }
  // A site that needs this server for its quorum can still resign in favour of other sites.
  const SiteId own = options_.self.site;
  if (able_sites >= options_.config.quorums().quorum()) ++voters[own];
  return voters[own] >= sites[own].quorums().quorum();
}

bool ServerHost::stop_unless_stuck() {
  while (!loop_.stop_within(kStopPoll)) {
    if (watch_.stuck().step == Duration(0)) continue;
    if (wait_for_writes() && !has_saved_steps()) save_finished_steps();
    wait_for_writes();
    return false;
  }
  // Nothing watches the destructor, so the last sync is here. A full queue would block write().
  if (!wait_for_writes()) return false;
  write(true, {});
  if (has_started_) step(replica::Stopping{});
  if (!has_saved_steps()) write(true, {});
  if (!wait_for_writes()) return false;
  while (!signing_.stop_within(kStopPoll) || !verifying_.stop_within(kStopPoll) ||
         !verifying_clients_.stop_within(kStopPoll)) {
    if (watch_.stuck().other > kPatienceAtStop) return false;
  }
  return wait_for_writes() && watch_.stuck().other == Duration(0);
}

// Other stuck work does not shorten this wait, so a healthy disk always gets the last sync.
bool ServerHost::wait_for_writes() const {
  while (!writing_.is_idle()) {
    if (watch_.stuck().disk > kPatienceAtStop) return false;
    std::this_thread::sleep_for(1ms);
  }
  return true;
}

// --- work that does not finish

// An idle server would not notice that either of them hangs. No connection has the number 0.
void ServerHost::try_disk_and_network() {
  if (failed_ || has_ended_) return;
  links_->send_client(0, {});
  write(true, {});
  loop_.set_timer(kTrialTimer, kTrialInterval);
}

bool ServerHost::answer_if_stuck(net::ClientConnectionId connection,
                                 const wire::StatusRequest& request) {
  auto status = watch_.status(has_ended_);
  if (!status) return false;
  status->set_id(request.id());
  telemetry_.add_process_status(*status, links_->stats());
  wire::ClientMessage message;
  *message.mutable_status_reply() = std::move(*status);
  links_->send_client(connection, message.SerializeAsString());
  return true;
}

void ServerHost::on_stuck(const StuckWatch::Stuck& stuck) {
  if (stuck.step == StuckWatch::limit_of(wire::WORK_STEP)) {
    signing_.post([this] { save_finished_steps(); });
  }
  if (options_.on_stuck) options_.on_stuck(stuck);
}

// The write timer cannot fire now, and clients may have had answers from the unwritten steps.
void ServerHost::save_finished_steps() {
  writer_.save([this](const Status& status) {
    if (!status) fail(status.error());
  });
}

// --- in

void ServerHost::on_server_frame(ServerId from, Bytes frame) {
  Bytes source = "server";
  append_u32(source, from.site);
  append_u32(source, from.server);
  const bool of_clients = is_of_kind(frame, wire::KIND_FORWARD);
  Inbox& inbox = of_clients ? from_clients_ : from_servers_;
  auto ticket = inbox.admit(source, frame.size());
  if (!ticket)
    return telemetry_.reject(
        of_clients ? counters::kRejectedForwardedFrame : counters::kRejectedServerFrame,
        "too many bytes waiting", from);
  if (is_of_kind(frame, wire::KIND_AGREEMENT) && from.site == options_.self.site &&
      !sent_bad_vote_.at(from.server) &&
      from_servers_.bytes_of(source) <= replica::Admission::kBytesOfFewVotes) {
    return loop_.post([this, from, ticket, frame = std::move(frame)] { hear_vote(from, frame); });
  }
  auto task = [=, this, frame = std::move(frame)] {
    verify::Work work;
    auto message = verifier_.from_server(from, frame, work);
    if (!message)
      return telemetry_.reject(counters::kRejectedServerFrame, message.error().message, from);
    auto hear = [this, from, ticket, message = std::move(*message)]() mutable {
      step(replica::FromServer{from, std::move(message)});
    };
    if (of_clients) return from_clients_.post(Stage::kStep, {source}, std::move(hear));
    loop_.post(std::move(hear));
  };
  inbox.post(Stage::kVerify, {source}, std::move(task));
}

void ServerHost::on_client_frame(net::ClientConnectionId connection, const Bytes& key,
                                 Bytes frame) {
  auto ticket = from_clients_.admit(key, frame.size());
  if (!ticket) {
    const auto notice = replica::Admission::notice_for(frame);
    if (notice) links_->send_client(connection, notice->SerializeAsString(), /*is_droppable=*/true);
    return telemetry_.reject(counters::kRejectedClientFrame, "too many bytes waiting");
  }
  const auto lane = replica::Admission::lane_of(key, frame);
  if (is_plain_query(frame)) {
    auto hear = [this, connection, key, ticket, frame = std::move(frame)] {
      hear_query(connection, key, frame);
    };
    return from_clients_.post(Stage::kStep, lane, std::move(hear));
  }
  auto task = [this, connection, key, ticket = std::move(ticket),
               frame = std::move(frame)]() mutable {
    verify_client_frame(connection, key, std::move(frame), std::move(ticket));
  };
  from_clients_.post(Stage::kVerify, lane, std::move(task));
}

void ServerHost::verify_client_frame(net::ClientConnectionId connection, const Bytes& key,
                                     Bytes frame, Inbox::Ticket ticket) {
  wire::ClientMessage ours;
  if (options_.directory->is_client(key) && ours.ParseFromString(frame) &&
      operators_.handles(ours)) {
    return serve_operator(connection, key, ours, std::move(ticket));
  }
  verify::Work work;
  auto message = verifier_.from_client(key, frame, work);
  if (!message) {
    telemetry_.reject(counters::kRejectedClientFrame, message.error().message);
    return links_->close_client(connection);
  }
  if (ours.has_status_request() && answer_if_stuck(connection, ours.status_request())) return;
  if (const auto* update = std::get_if<verify::CheckedUpdate>(&**message)) {
    const site::UpdateKey opened{key, update->session, update->timestamp};
    from_clients_.opened(opened, frame.size());
    telemetry_.on_update(opened);
  }
  from_clients_.post(
      Stage::kStep, replica::Admission::lane_of(key, frame),
      [this, connection, ticket = std::move(ticket), message = std::move(*message)]() mutable {
        step(replica::FromClient{connection, std::move(message)});
      });
}

void ServerHost::serve_operator(net::ClientConnectionId connection, const Bytes& key,
                                const wire::ClientMessage& ours, Inbox::Ticket ticket) {
  if (const Status allowed = operators_.check_sender(key, ours); !allowed) {
    return telemetry_.reject(counters::kRejectedClientFrame, allowed.error().message);
  }
  if (ours.has_passages_request()) {
    auto tell = [this, connection, ticket = std::move(ticket), asked = ours.passages_request()] {
      if (!failed_) operators_.note_updates();
      answer({connection, {}, operators_.index_reply(asked)});
    };
    return from_clients_.post(Stage::kStep, {key}, std::move(tell));
  }
  auto done = operators_.cut(key, ours.cut_request(), *links_);
  if (!done) return telemetry_.reject(counters::kRejectedClientFrame, done.error().message);
  answer({connection, {}, std::move(*done)});
}

// The links pass on one frame for each question, which bounds what waits here.
void ServerHost::on_answer(const Bytes& member, Bytes frame) {
  verifying_.post([this, member, frame = std::move(frame)] {
    auto message = wire::read<wire::ClientMessage>(frame, "answer of a member");
    if (!message) return telemetry_.reject(counters::kRejectedServerFrame, message.error().message);
    loop_.post([this, member, reply = std::move(*message->mutable_epoch_reply())]() mutable {
      step(replica::Answered{member, std::move(reply)});
    });
  });
}

// --- the protocol thread

// That member may have lost its chain, or this server may have been removed. The answer says which.
void ServerHost::on_refused(ServerId by) {
  if (!options_.chain) return;
  epochs::Member member = options_.chain->current().member(by);
  wire::ClientMessage message;
  *message.mutable_epoch_request() = options_.chain->request();
  links_->ask(std::move(member.key), std::move(member.address), message.SerializeAsString());
}

void ServerHost::hear_vote(ServerId from, BytesView frame) {
  verify::Work work;
  const auto is_spare = [this](const auto& body) { return server_->is_spare(body); };
  auto message = verifier_.from_server(from, frame, work, is_spare);
  if (message) return step(replica::FromServer{from, std::move(*message)});
  sent_bad_vote_.at(from.server) = true;
  telemetry_.reject(counters::kRejectedServerFrame, message.error().message, from);
}

void ServerHost::hear_query(net::ClientConnectionId connection, const Bytes& key, BytesView frame) {
  verify::Work work;
  auto message = verifier_.from_client(key, frame, work);
  if (message) return step(replica::FromClient{connection, std::move(*message)});
  telemetry_.reject(counters::kRejectedClientFrame, message.error().message);
  links_->close_client(connection);
}

void ServerHost::step(replica::Input input) {
  if (failed_ || has_ended_) return;
  if (const auto* received = std::get_if<replica::FromServer>(&input)) {
    if (options_.is_frozen) return;
    votes_.on_received(received->from, *received->message);
  }
  operators_.before_step();
  const Duration now = steady_time();
  heavy_keys_.before_step(input, now);
  step::Output output = server_->step(std::move(input), now);
  heavy_keys_.after_step(output, steady_time());
  perform(std::move(output));
  if (failed_) return;
  follow_start();
  throttle();
  tell_changes();
}

void ServerHost::follow_start() {
  if (failed_ || server_->waits_for_repair()) return;
  operators_.open_index();
}

void ServerHost::throttle() {
  const Duration now = steady_time();
  const Duration left = heavy_keys_.pause_ends() - now;
  if (left > Duration(0)) loop_.set_timer(kThrottleTimer, left);
  if (auto change = heavy_keys_.take_change(now)) step(std::move(*change));
}

// A server has something to do at least as often as it compares notes with its peers.
void ServerHost::tell_changes() {
  const auto now = Telemetry::Clock::now();
  if (!telemetry_.is_look_due(now)) return;
  wire::StatusReply status = server_->status();
  watch_.remember(status);
  const net::LinksStats links = links_->stats();
  votes_.look(status, links, steady_time());
  telemetry_.look(std::move(status), links, now);
}

void ServerHost::publish() {
  if (failed_) return;
  wire::StatusReply status = server_->status();
  add_host_status(status);
  options_.publish(std::move(status), telemetry_.latencies());
  loop_.set_timer(kPublishTimer, kPublishInterval);
}

void ServerHost::perform(step::Output output) {
  if (output.marks_store) {
    const Status marked = options_.store->require_rules(kNewestRules);
    if (!marked) return fail(marked.error());
    log::info("upgrade: the store is marked for cluster version {}; earlier releases now refuse it",
              kNewestRules);
  }
  for (const std::string& line : output.orders) {
    log::warning("{}", options_.directory->with_names(line));
  }
  if (output.new_share) {
    // Without the file the server goes on: the new share follows from the log again.
    const Status status = options_.replace_share(*output.new_share);
    share_kept_ = status.ok();
    if (status) {
      log::info("the file with the share of the site's key has been renewed");
    } else {
      log::error(
          "the renewed share of the site's key cannot be kept, and the old one is still on "
          "disk: {}",
          status.error().message);
    }
  }
  if (!share_kept_)
    std::erase_if(output.sends, [](const auto& one) { return one.needs_share_file; });
  for (const step::Mark& mark : output.marks) telemetry_.on_mark(mark);
  for (const step::TimerChange& change : output.timers) {
    if (change.reader.empty()) {
      loop_.set_timer(change.timer, change.after);
    } else {
      from_clients_.post(Stage::kStep, {change.reader, true},
                         [this, timer = change.timer] { step(replica::TimerFired{timer}); });
    }
  }
  for (site::SigningJob& job : output.jobs) {
    signing_.post([this, job = std::move(job)] { run_job(job); });
  }
  std::vector<step::Outgoing> at_once;
  std::vector<step::Outgoing> promises;
  for (step::Outgoing& send : output.sends) {
    votes_.on_sent(send);
    (send.promise ? promises : at_once).push_back(std::move(send));
  }
  transmit(std::move(at_once));
  store(output, std::move(promises));
  if (output.guests) links_->admit_guests(std::move(*output.guests));
  for (step::Question& question : output.questions) {
    wire::ClientMessage message;
    *message.mutable_epoch_request() = std::move(question.request);
    links_->ask(std::move(question.member), std::move(question.address),
                message.SerializeAsString());
  }
  for (step::ToClient& one : output.to_clients) answer(std::move(one), !output.executed.empty());
  for (const site::UpdateKey& key : output.settled) {
    from_clients_.answered(key, !output.executed.empty());
    telemetry_.on_answer(key, !output.executed.empty());
  }
  if (output.has_handed_over) has_handed_over_ = true;
  if (output.failure) fail(*output.failure);
}

void ServerHost::store(step::Output& output, std::vector<step::Outgoing> promises) {
  has_ended_ = output.then != step::Then::kGoOn;
  if (has_ended_) {  // The next epoch's counters continue from this last status.
    wire::StatusReply last = server_->status();
    add_host_status(last);
  }
  std::function<void()> then;
  if (has_ended_ || !output.when_durable.empty()) {
    then = [this, end = output.then, timers = std::move(output.when_durable)] {
      if (end != step::Then::kGoOn) return options_.on_end(end);
      for (const auto timer : timers)
        loop_.post([this, timer] { step(replica::TimerFired{timer}); });
    };
  }
  if (output.write.empty() && promises.empty() && !then) return;
  const bool is_first = writer_.hold(std::move(output.write));
  if (output.sync || then) return write(output.sync, std::move(promises), std::move(then));
  if (is_first) loop_.set_timer(kWriteTimer, longest_unwritten(options_.config));
  if (promises.empty()) return;
  writer_.await_writes([this, promises = std::move(promises)](const Status& status) mutable {
    status ? transmit(std::move(promises)) : fail(status.error());
  });
}

void ServerHost::write(bool sync, std::vector<step::Outgoing> promises,
                       std::function<void()> then) {
  loop_.set_timer(kWriteTimer, std::nullopt);
  auto done = [this, sync, begun = Telemetry::Clock::now(), then = std::move(then),
               promises = std::move(promises)](const Status& status) mutable {
    if (!status) return fail(status.error());
    if (sync) telemetry_.on_disk_write(Telemetry::Clock::now() - begun);
    transmit(std::move(promises));
    if (then) then();
  };
  writer_.write(sync, std::move(done));
}

void ServerHost::run_job(site::SigningJob job) {
  const crypto::SecretBytes entropy = crypto::SecretBytes::random(32);
  const auto done = std::make_shared<replica::Input>(
      replica::SigningDone{site::run_signing_job(job, entropy.view())});
  loop_.post([this, done] { step(std::move(*done)); });
}

// --- out

void ServerHost::transmit(std::vector<step::Outgoing> sends) {
  for (const step::Outgoing& outgoing : sends) {
    const auto frame =
        std::make_shared<const Bytes>(step::make_frame(outgoing, domain_, options_.self, signer_));
    for (const ServerId to : outgoing.to) links_->send(to, frame);
    if (!outgoing.to_self) continue;
    auto message = verifier_.from_self(*frame);
    if (!message) {
      telemetry_.reject(counters::kRejectedOwnFrame, message.error().message);
      continue;
    }
    loop_.post([this, message = std::move(*message)]() mutable {
      step(replica::FromServer{options_.self, std::move(message)});
    });
  }
}

void ServerHost::add_host_status(wire::StatusReply& status) {
  const Telemetry::Load load{from_servers_.bytes(), from_clients_.bytes(), heavy_keys_.pauses()};
  telemetry_.add_status(status, links_->stats(), load, Telemetry::Clock::now());
  if (options_.is_frozen) status.set_silent("was started with --frozen");
  votes_.fill(status, steady_time());
  watch_.fill(status);
}

void ServerHost::answer(step::ToClient answer, bool executed) {
  if (!answer.message.epoch_reply().readiness().signature().empty()) {
    readiness_.check(*options_.chain, share_kept_, *answer.message.mutable_epoch_reply());
  }
  if (answer.message.has_status_reply()) add_host_status(*answer.message.mutable_status_reply());
  if (!answer.message.snapshot_reply().digest().empty()) {
    wire::SnapshotReply& held = *answer.message.mutable_snapshot_reply();
    held.set_signature(
        options_.signer->sign(wire::snapshot_statement(domain_, held.sequence(), held.digest())));
  }
  const Bytes frame = answer.message.SerializeAsString();
  if (answer.message.has_reply()) {
    const wire::Reply& reply = answer.message.reply();
    const site::UpdateKey key{reply.client(), reply.session(), reply.timestamp()};
    from_clients_.answered(key, executed);
    telemetry_.on_answer(key, executed);
  }
  connections_.send(answer, frame, *links_);
}

// A server whose disk has failed stops at once: whatever it said after that could not be kept.
void ServerHost::fail(const Error& error) {
  if (failed_.exchange(true)) return;
  log::error("{}", describe_failure(error));
  if (options_.on_fatal) options_.on_fatal(error);
}

}  // namespace steward::runtime
