#include "server/replica/server.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/overloaded.h"
#include "common/probe.h"
#include "server/ordering/counters.h"
#include "server/ordering/executor/executor_ordering.h"
#include "server/ordering/operator_commands.h"
#include "server/ordering/ordering.h"
#include "server/replica/client_requests.h"
#include "server/replica/clock_reporter.h"
#include "server/replica/coming_updates.h"
#include "server/replica/epoch/handover.h"
#include "server/replica/epoch/joining_server.h"
#include "server/replica/epoch/outsider.h"
#include "server/replica/epoch/quarantine.h"
#include "server/replica/process_memory.h"
#include "server/replica/update_intake.h"
#include "server/replica/upgrade.h"
#include "server/state/backlog_records.h"
#include "server/state/backup/snapshot_holder.h"
#include "server/state/checkpoint_store.h"
#include "server/state/client_answers.h"
#include "server/state/counters.h"
#include "server/state/record_maintenance.h"
#include "server/state/transfer/state_transfer.h"
#include "server/step/timer_owners.h"
#include "server/step/unusable_snapshot.h"
#include "wire/sessions.h"
#include "wire/status_counters.h"

namespace steward::replica {
namespace {

constexpr Duration kAskForCertificateAgain = 500ms;

Error snapshot_mismatch() {
  return {ErrorCode::kCorrupt, "the stored snapshot does not match its digest"};
}

// Connects the state to the ordering, for one epoch.
class WiredServer final : public Server {
 public:
  WiredServer(Options& options, const epochs::Chain& chain);
  Status open(ordering::Ordering::Options options, const storage::Store& store);

  step::Output start() override;
  step::Output step(Input input, Duration now) override;
  Status replay_only() override;
  crypto::Digest state_digest() override { return execution_.digest(); }
  Sequence executed() const override { return is_loaded_ ? execution_.position() : 0; }
  wire::StatusReply status() override;
  bool is_spare(const wire::AgreementMessage& body) const override {
    return ordering_->is_spare(body);
  }
  bool voting() const override { return ordering_->voting(); }
  bool waits_for_repair() const override { return !has_started_; }
  void check_invariants() const override;

 private:
  Status open_ordering(ordering::Ordering::Options options, const step::layout::Stored& stored);
  bool load_snapshot();
  void replay();
  void replay_in_quarantine();
  void start_ordering(const std::optional<wire::StableCheckpoint>& installed);
  bool lacks_initial_state() const;
  bool delays_replay() const { return maintenance_.delays_start() || lacks_initial_state(); }
  bool delays_start() const { return quarantine_.holds() || delays_replay(); }
  bool wants_snapshot() const {
    return !quarantine_.holds() && (maintenance_.needs_newer_snapshot() || lacks_initial_state());
  }
  void ask_for_newer_snapshot();
  void fetch_newer_snapshot(const FromServer& input);

  void on_server_message(const FromServer& input);
  void on_client_message(const FromClient& input);
  void on_query(step::ConnectionId connection, const wire::Query& query);
  void on_status_request(step::ConnectionId connection, const wire::StatusRequest& request);
  void on_timer(step::TimerName timer, UnixMs clock);
  void on_fetched(const step::Fetched& fetched);
  void on_initial_state(const step::Fetched& fetched);
  void step_while_stopped(const Input& input);

  Sequence fetchable_checkpoint() const;
  void store_older_checkpoints() {
    snapshots_.store_older(ordering_->oldest_needed_checkpoint());
    snapshots_.store_older_wide(ordering_->oldest_needed_wide_checkpoint());
  }
  step::Output finish_step();
  step::Output abandon_step(const records::Unreadable& failure);

  const ordering::EpochConfig epoch_;
  const std::shared_ptr<ProcessMemory> memory_;
  step::Outbox box_;
  Upgrade upgrade_;
  state::Snapshots snapshots_;
  state::RecordMaintenance maintenance_;
  state::Execution execution_;
  state::ClientAnswers answers_;
  UpdateIntake intake_{execution_, answers_, box_};
  state::ForkWatch forks_;
  state::CheckpointStore checkpoints_;
  state::StateTransfer transfer_;
  state::SnapshotHolder holder_;
  ClockReporter reporter_;
  EpochExchange exchange_;
  Handover handover_;
  Quarantine quarantine_;
  ordering::GoneStatements gone_{epoch_, box_};
  state::BacklogRecords own_backlog_{snapshots_.pages().forest()};
  std::unique_ptr<ordering::Ordering> ordering_;
  bool is_loaded_ = false;      // the service holds the snapshot
  bool has_started_ = false;    // the log has been replayed, and the ordering runs
  bool serves_backup_ = false;  // the log has been replayed in quarantine
};

state::ScrubProgress& scrub_of(ProcessMemory& memory) {
  if (!memory.scrub) memory.scrub = std::make_shared<state::ScrubProgress>();
  return *memory.scrub;
}

WiredServer::WiredServer(Options& options, const epochs::Chain& chain)
    : epoch_(take_epoch(options)),
      memory_(options.memory),
      box_(epoch_.self, epoch_.cluster.sites.at(epoch_.self.site).servers.size()),
      upgrade_(epoch_, options.serves_old_version, box_),
      snapshots_(epoch_.cluster, epoch_.self, epoch_.nonce, options.records, box_),
      maintenance_(epoch_.cluster, epoch_.nonce, options.records, scrub_of(*memory_), snapshots_,
                   box_),
      execution_(std::move(options.state_machine), snapshots_.pages(), epoch_.keys, options.table,
                 crypto::Digest::from(chain.current().initial_state().digest()),
                 state::ClockQuorums::of(epoch_.cluster, *epoch_.keys)),
      answers_(execution_, box_, chain.current().number, upgrade_.oldest_served()),
      forks_(epoch_.cluster, box_),
      checkpoints_(epoch_.cluster, options.records, execution_, snapshots_, forks_, box_),
      transfer_(execution_, snapshots_, forks_),
      holder_(execution_, box_),
      reporter_(epoch_, options.signer, execution_, upgrade_, box_),
      exchange_(chain, chain.current().member(epoch_.self), memory_->run, options.signer, box_),
      handover_(epoch_, exchange_, execution_, snapshots_, box_),
      quarantine_(epoch_, exchange_, memory_, box_) {
  execution_.admin_log().continue_from(memory_->admin_commands);
  answers_.sign_claims_with(options.signer);
}

// --- opening and starting

Status WiredServer::open(ordering::Ordering::Options options, const storage::Store& store) try {
  if (!epoch_.keys->readers.empty() && !execution_.service().serves_readers()) {
    return bad_input(
        "the cluster has read-only clients, so its service has to implement ReadOnlyClients");
  }
  if (Status opened = snapshots_.forest().open(store); !opened) return opened;
  auto stored = step::layout::load(store);
  if (!stored) return stored.error();
  if (!snapshots_.open(*stored)) return snapshot_mismatch();
  upgrade_.open(store);
  transfer_.open(*stored);
  handover_.open(*stored);
  options.confirmation = quarantine_.open(*stored);
  if (Status opened = open_ordering(std::move(options), *stored); !opened) return opened;
  try {
    is_loaded_ = stored->snapshot == 0;
    if (!load_snapshot()) return snapshot_mismatch();
  } catch (const records::Unreadable& failure) {
    if (failure.error.code != ErrorCode::kCorrupt) throw;
    maintenance_.note_failure(failure.range, box_.output().write);
  }
  // An earlier run has logged the commands in the stored snapshot.
  (void)execution_.admin_log().take_lines();
  maintenance_.open();
  forks_.open(stored->fork, stored->digests);
  return {};
} catch (const records::Unreadable& failure) {
  return failure.error;
}

Status WiredServer::open_ordering(ordering::Ordering::Options options,
                                  const step::layout::Stored& stored) {
  const step::ReplicatedState state{execution_, execution_, answers_, checkpoints_, transfer_};
  if (epoch_.site().has_executors()) {
    auto executor = std::make_unique<delivery::ExecutorOrdering>(epoch_, state, transfer_, box_);
    answers_.show_receipt(executor->receipt());
    Status opened = executor->open(stored.records);
    ordering_ = std::move(executor);
    return opened;
  }
  options.backlog = &own_backlog_;
  auto ordering = ordering::Ordering::open(epoch_, std::move(options), stored, state, box_);
  if (!ordering) return ordering.error();
  ordering_ = std::move(*ordering);
  return {};
}

bool WiredServer::load_snapshot() {
  if (is_loaded_) return true;
  is_loaded_ = ordering_->load(transfer_.ordering_pages()) && execution_.pages().load();
  return is_loaded_;
}

// A logical machine installs the initial state by an ordered event. The Steward protocol has no
// such events, so its ordering does not start without a state.
bool WiredServer::lacks_initial_state() const {
  return epoch_.cluster.wide == WideProtocol::kSteward && snapshots_.stored().sequence == 0 &&
         !execution_.has_state() && !execution_.pages().holds(0);
}

void WiredServer::replay() {
  const bool is_integrated = epoch_.cluster.wide == WideProtocol::kSteward;
  if (is_integrated && !execution_.has_state()) execution_.install(0);
  execution_.make_replies(false);
  ordering_->replay();
  execution_.make_replies(true);
}

// A backup needs the batches in the log too. This is the first thing that its step does.
void WiredServer::replay_in_quarantine() {
  if (serves_backup_ || delays_replay() || !load_snapshot()) return;
  probe<"server in quarantine replays its log for a snapshot">();
  replay();
  store_older_checkpoints();
  serves_backup_ = true;
  quarantine_.drop_actions();
}

Status WiredServer::replay_only() try {
  if (!load_snapshot()) return snapshot_mismatch();
  if (!lacks_initial_state()) replay();
  if (!execution_.has_state() && execution_.pages().holds(0)) execution_.install(0);
  if (!execution_.has_state()) return bad_input("this server has yet to fetch the state");
  (void)execution_.take_executed();
  box_.output() = {};
  return {};
} catch (const step::UnusableSnapshot& failure) {
  return failure.error;
} catch (const records::Unreadable& failure) {
  return failure.error;
}

step::Output WiredServer::start() try {
  upgrade_.start();
  snapshots_.start();
  maintenance_.start();
  exchange_.start();
  quarantine_.start();
  if (delays_start()) ask_for_newer_snapshot();
  return finish_step();
} catch (const step::UnusableSnapshot& failure) {
  return abandon_step({failure.error, {}});
} catch (const records::Unreadable& failure) {
  return abandon_step(failure);
}

// `installed` certifies a snapshot that has just replaced the stored one.
void WiredServer::start_ordering(const std::optional<wire::StableCheckpoint>& installed) {
  step::require_loaded(load_snapshot());
  has_started_ = true;
  // An earlier run has logged the commands in the server's own snapshot.
  if (!installed) (void)execution_.admin_log().take_lines();
  const std::size_t statements = box_.output().orders.size();
  replay();
  std::vector<std::string>& lines = box_.output().orders;
  for (std::string& line : execution_.admin_log().take_lines()) lines.push_back(std::move(line));
  for (std::size_t i = statements; i < lines.size(); ++i) lines[i] += " (replayed at the start)";
  if (!installed && transfer_.is_fetching()) transfer_.discard();
  ordering_->start(installed);
  forks_.start();
  checkpoints_.start();
}

// While damage delays the start, a newer snapshot can take the place of a repair.
void WiredServer::ask_for_newer_snapshot() {
  if (has_started_) return;
  if (wants_snapshot()) ordering_->ask_for_certificate();
  box_.set_timer(step::timer_id(step::TimerClass::kNewerSnapshot), kAskForCertificateAgain);
}

void WiredServer::fetch_newer_snapshot(const FromServer& input) {
  if (!wants_snapshot()) return;
  const auto certificate = ordering_->certificate_in(*input.message);
  if (!certificate || certificate->sequence() <= checkpoints_.stored().sequence) return;
  const bool is_near =
      input.from.site == epoch_.self.site && epoch_.site().holds_state(input.from.server);
  transfer_.fetch(*certificate, is_near ? input.from.server : epoch_.self.server);
}

// --- inputs

step::Output WiredServer::step(Input input, Duration now) try {
  if (const auto* in = std::get_if<FromServer>(&input); in != nullptr && box_.ignores(in->from)) {
    probe<"message of a convict dropped">();
    box_.count(ordering::counters::kFromConvicted);
    return {};
  }
  box_.set_time(now);
  if (forks_.has_stopped()) {
    step_while_stopped(input);
    return std::exchange(box_.output(), {});
  }
  const Overloaded take{
      [&](FromServer& in) { on_server_message(in); },
      [&](FromClient& in) { on_client_message(in); },
      [&](TimerFired& in) { on_timer(step::TimerName::of(in.timer), in.clock); },
      [&](SigningDone& in) { ordering_->on_signing_result(in.result); },
      [&](Resting& in) { ordering_->throttle(std::move(in.clients), std::move(in.liable)); },
      [&](Leaving&) { box_.output().has_handed_over = !has_started_ || !ordering_->hand_over(); },
      [&](Stopping&) { ordering_->prepare_stop(); },
      [&](PeerLoss& in) { ordering_->on_peer_loss(in.peer, in.is_lost); },
      [&](Answered& in) { on_initial_state(handover_.on_reply(in.member, in.reply)); }};
  std::visit(take, input);
  return finish_step();
} catch (const step::UnusableSnapshot& failure) {
  return abandon_step({failure.error, {}});
} catch (const records::Unreadable& failure) {
  return abandon_step(failure);
}

// After a fork, the other sites and the operator can still find out what has happened.
void WiredServer::step_while_stopped(const Input& input) {
  box_.output().has_handed_over = true;
  if (const auto* server = std::get_if<FromServer>(&input)) {
    const auto* in = std::get_if<verify::Introduced>(&*server->message);
    if (in != nullptr && in->body.has_digest_question()) {
      forks_.on_question(server->from, in->body.digest_question());
    }
  } else if (const auto* client = std::get_if<FromClient>(&input)) {
    const auto* request = std::get_if<wire::StatusRequest>(&*client->message);
    if (request != nullptr) on_status_request(client->connection, *request);
  }
}

// Before its start, a server only gives and takes snapshots.
void WiredServer::on_server_message(const FromServer& input) {
  const ServerId from = input.from;
  if (std::holds_alternative<verify::OtherEpoch>(*input.message)) {
    probe<"message of another epoch dropped">();
    return exchange_.on_other_epoch(from);
  }
  if (!upgrade_.admits(from)) return;
  if (const auto* answer = std::get_if<wire::StateAnswer>(&*input.message)) {
    const ServerId source = snapshots_.routes().take(from, *answer);
    if (!maintenance_.on_answer(source, *answer)) on_fetched(transfer_.on_answer(source, *answer));
    return;
  }
  if (const auto* request = std::get_if<wire::StateRequest>(&*input.message)) {
    if (request->wide()) checkpoints_.on_wide_request();
    return snapshots_.on(snapshots_.routes().take(from, *request), *request);
  }
  const ordering::Ordering* running = has_started_ ? ordering_.get() : nullptr;
  if (quarantine_.on_message(from, *input.message, running, execution_.has_ended())) return;
  if (!has_started_) return fetch_newer_snapshot(input);
  if (const auto* in = std::get_if<verify::Introduced>(&*input.message)) {
    const wire::Introduction& body = in->body;
    if (body.has_digest_question()) return forks_.on_question(from, body.digest_question());
    if (body.has_digest_answer()) return forks_.on_answer(from, body.digest_answer());
  }
  prefetch_coming_updates(*input.message, execution_.prefetcher());
  ordering_->receive(from, *input.message);
}

void WiredServer::on_client_message(const FromClient& input) {
  const step::ConnectionId connection = input.connection;
  const bool is_backup = std::holds_alternative<wire::SnapshotRequest>(*input.message);
  if (quarantine_.needs_replay_for(*input.message)) replay_in_quarantine();
  if (!has_started_ && !needs_no_state(*input.message) && !(is_backup && serves_backup_)) return;
  if (!upgrade_.serves(execution_.rules()) && needs_newest_version(*input.message)) return;
  const Overloaded take{
      [&](const verify::CheckedUpdate& in) { intake_.on_update(connection, in, *ordering_); },
      [&](const wire::Inquiry& in) { intake_.on_inquiry(connection, in, *ordering_); },
      [&](const wire::Query& in) { on_query(connection, in); },
      [&](const wire::SnapshotRequest& in) {
        if (execution_.has_state()) holder_.on_request(connection, in);
      },
      [&](const verify::EpochAsked& in) {
        handover_.on_request(connection, in, [this] { return status(); });
      },
      [&](const verify::RefreshOrdered& in) {
        ordering::renew_keys(connection, in, *ordering_, box_);
      },
      [&](const wire::StatusRequest& in) { on_status_request(connection, in); },
      [&](const wire::LeadRequest& in) {
        ordering_->move_lead(in);
        box_.tell_status(connection, in.id(), status());
      },
      [&](const verify::FoundingAsked& in) { quarantine_.on_request(connection, in); },
      [&](const verify::DeclaredGone& in) {
        gone_.take(in, *ordering_);
        box_.tell_status(connection, in.request.id(), status());
      }};
  std::visit(take, *input.message);
}

void WiredServer::on_query(step::ConnectionId connection, const wire::Query& query) {
  if (quarantine_.holds()) return quarantine_.answer_probe(connection, query.id());
  if (!wire::is_probe(query)) {
    if (execution_.holds_back_reads()) return box_.count(state::counters::kHeldBackByRestore);
    if (!execution_.has_state() || !ordering_->may_read())
      return box_.count(ordering::counters::kReadRefused);
  }
  answers_.read(connection, query, query.linearizable() ? ordering_->read_horizon() : 0);
}

void WiredServer::on_status_request(step::ConnectionId connection,
                                    const wire::StatusRequest& request) {
  wire::StatusReply reply = status();
  if (is_loaded_) reply.set_state_digest(execution_.digest().str());
  box_.tell_status(connection, request.id(), std::move(reply));
}

void WiredServer::on_timer(step::TimerName timer, UnixMs clock) {
  using Own = step::ServerTimer;
  const auto [type, number] = timer;
  if (const auto of_handover = step::timer_of<step::HandoverTimer>(type)) {
    return on_initial_state(handover_.on_timer(*of_handover));
  }
  const auto own = step::timer_of<Own>(type);
  if (!own) return ordering_->on_timer(timer);
  switch (*own) {
    case Own::kFetch:
      return on_fetched(transfer_.on_timer(number != 0));
    case Own::kDonor:
      return snapshots_.on_donor_timer(number != 0);
    case Own::kMovePages:
      return snapshots_.on_move_timer();
    case Own::kReads:
      return answers_.on_timer(number);
    case Own::kHold:
      return holder_.on_timer();
    case Own::kClock:
      if (const auto report = reporter_.on_timer(clock)) (void)ordering_->submit(*report);
      return;
    case Own::kForkWatch:
      return forks_.on_timer();
    case Own::kScrub:
      return maintenance_.on_scrub_timer(has_started_);
    case Own::kRepair:
      return maintenance_.on_repair_timer();
    case Own::kNewerSnapshot:
      return ask_for_newer_snapshot();
    case Own::kQuarantine:
    case Own::kFoundingStored:
      return quarantine_.on_timer(type);
    case Own::kSpace:
      const auto [local, wide] = ordering_->stable();
      return checkpoints_.on_timer(number, {local, wide}, maintenance_.repaired_bytes());
  }
}

void WiredServer::on_fetched(const step::Fetched& fetched) {
  if (has_started_) {
    ordering_->on_fetched(fetched);
    return transfer_.release_replaced();
  }
  if (!fetched.certificate || quarantine_.holds()) return;
  transfer_.replace_stored();
  is_loaded_ = false;
  start_ordering(fetched.certificate);
}

void WiredServer::on_initial_state(const step::Fetched& fetched) {
  const bool is_news = fetched.gone > 0 || fetched.certificate;
  if (has_started_ && is_news) ordering_->on_fetched(fetched);
}

// --- the end of a step

// The stable checkpoint of the site's own order, or 0 while other sites could not fetch one.
Sequence WiredServer::fetchable_checkpoint() const {
  const auto [own, wide] = ordering_->stable();
  const bool has_wide =
      epoch_.cluster.wide != WideProtocol::kSteward && epoch_.cluster.sites.size() > 1;
  return wide > 0 || !has_wide ? own : 0;
}

step::Output WiredServer::finish_step() {
  step::Output& out = box_.output();
  // 1. The step may have repaired the last damage that delayed the start.
  if (!has_started_ && !delays_start()) start_ordering(std::nullopt);
  if (!has_started_) {
    holder_.finish_step();
    handover_.finish_step_before_start();
    maintenance_.finish_step();
    return std::exchange(out, {});
  }

  // 2. The ordering may still execute batches.
  ordering_->on_fetch_target(snapshots_.fetch_target());
  ordering_->finish_step();
  answers_.on_executed_batches(ordering_->executed_batches());
  store_older_checkpoints();
  for (std::string& line : execution_.admin_log().take_lines()) {
    out.orders.push_back(std::move(line));
  }
  out.executed = execution_.take_executed();
  holder_.finish_step();
  reporter_.finish_step();
  handover_.finish_step(fetchable_checkpoint());

  // 3. The ordering may have begun a transfer, and execution may have written records.
  forks_.on_transfer(snapshots_.transferring());
  maintenance_.finish_step();

  // 4. A server that has found a fork in this step only writes that down.
  if (forks_.has_stopped()) {
    out.sends.clear();
    out.to_clients.clear();
    out.jobs.clear();
  }

  quarantine_.finish_step(*ordering_);

  // 5. Sealing counts the step as durable if anything above has asked for a sync.
  ordering_->seal_output();
  // The step can no longer be abandoned.
  memory_->admin_commands = execution_.admin_log().logged();
  return std::exchange(out, {});
}

// To the others this is a crash. The note makes the next run repair the range before it starts.
step::Output WiredServer::abandon_step(const records::Unreadable& failure) {
  probe<"step abandoned for damaged records">();
  step::Output output;
  if (failure.error.code == ErrorCode::kCorrupt) {
    maintenance_.note_failure(failure.range, output.write);
  }
  output.sync = true;
  output.failure = failure.error;
  return output;
}

// --- questions

wire::StatusReply WiredServer::status() {
  wire::StatusReply reply;
  reply.set_site(epoch_.self.site);
  reply.set_server(epoch_.self.server);
  if (is_loaded_) execution_.add_status(reply);
  wire::ClockStatus& clock = *reply.mutable_clock();  // The host adds its time of day.
  clock.set_agreed_ms(execution_.clock().now());
  clock.set_lag_ms(reporter_.lag_ms());
  wire::add_counters(reply, "server.", box_.counters());
  ordering_->add_status(reply);
  maintenance_.add_status(reply);
  answers_.add_status(reply);
  snapshots_.add_status(reply);
  handover_.add_status(reply);
  reply.set_epoch(exchange_.chain().current().number);
  forks_.add_status(reply);
  ordering_->add_core_counters(reply);
  if (forks_.has_stopped() || !has_started_) {
    reply.clear_wait();
    reply.set_silent(forks_.has_stopped()
                         ? "has stopped, because a quorum of sites holds another state"
                     : lacks_initial_state() ? "fetches the state of its new configuration"
                                             : "repairs its damaged records");
  }
  quarantine_.add_status(reply);
  if (reply.has_wait()) reply.mutable_wait()->set_run(epoch_.nonce);
  return reply;
}

void WiredServer::check_invariants() const {
  maintenance_.check_invariants();
  if (!has_started_) return;
  checkpoints_.check_invariants();
  transfer_.check_invariants();
  ordering_->check_invariants();
}

}  // namespace

Result<std::unique_ptr<Server>> Server::open(Options options, const storage::Store& store) {
  if (options.config.sites.at(options.self.site).is_trusted_node(options.self.server)) {
    return bad_input("server " + to_string(options.self) +
                     " is a trusted node, which holds no data of the service");
  }
  if (!options.chain) options.chain.emplace(options.config, options.keys);
  if (is_removed(options)) return std::unique_ptr<Server>(std::make_unique<Outsider>(options));
  if (is_outsider(options)) return open_joining_server(std::move(options), store);
  ordering::Ordering::Options of_ordering{.share = std::move(options.share),
                                          .signer = options.signer};
  auto server = std::make_unique<WiredServer>(options, *options.chain);
  const Status status = server->open(std::move(of_ordering), store);
  if (!status) return status.error();
  return std::unique_ptr<Server>(std::move(server));
}

}  // namespace steward::replica
