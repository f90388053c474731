#include "replica/common_server.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "step/store_layout.h"
#include "wire/limits.h"

namespace steward::replica {
namespace {

constexpr std::size_t kMaxLogBytes = 16 << 20;

// What keeps the slowest link busy while an update goes its way, and not much more.
std::size_t window_bytes(const ClusterConfig& config) {
  constexpr std::size_t kLeast = 512 << 10;
  constexpr std::size_t kUnknown = 2 << 20;
  const std::uint64_t bits_per_s = wire::BulkTimes(config).rate();
  if (bits_per_s == 0) return kUnknown;
  const auto way_ms = static_cast<std::uint64_t>((6 * longest_latency(config) + 100ms) / 1ms);
  return std::clamp<std::size_t>(bits_per_s / 8000 * way_ms, kLeast, wire::BulkTimes::kMostBytes);
}

// After so many abandoned steps the damage is taken to be widespread: all of it is looked for
// first.
constexpr std::size_t kFailuresBeforeFullScrub = 3;
constexpr Duration kAskForCertificateAgain = 500ms;
// Deleted records are worth a checkpoint from this part of the slack on.
constexpr std::uint64_t kLeastWastePart = 1024;

Error snapshot_mismatch() {
  return {ErrorCode::kCorrupt, "the stored snapshot does not match its digest"};
}

}  // namespace

CommonServer::CommonServer(Options& options, const Kind& kind)
    : step::Outbox(options.self, options.config.sites.at(options.self.site).servers.size()),
      config_(std::move(options.config)),
      site_(config_.sites.at(self_.site)),
      keys_(std::move(options.keys)),
      domain_{keys_->cluster_id().str(), config_.epoch},
      nonce_(options.nonce),
      snapshots_(config_, self_, nonce_, options.records, *this),
      scrubber_(snapshots_, options.records.scrub_interval, *this),
      repair_(config_, nonce_, snapshots_, *this),
      idle_compaction_(snapshots_, options.records.slack_bytes / kLeastWastePart, *this),
      execution_(std::move(options.state_machine), snapshots_.pages(), keys_, options.table),
      answers_(execution_, *this),
      signing_({self_.server, static_cast<std::uint32_t>(site_.servers.size()),
                keys_->sites[self_.site].site->threshold(),
                keys_->sites[self_.site].site->shares_prove_themselves(), kind.integrated}),
      evidence_(signing_, keys_, domain_, *this),
      transit_(config_, *this),
      window_(window_bytes(config_), wire::longest_hold(config_)),
      start_wait_(config_, nonce_, *this),
      forks_(config_, *this),
      term_(config_, *this),
      awaited_(kind.awaited),
      integrated_(kind.integrated),
      restored_(options.restored) {}

Status CommonServer::open(const storage::Store& store) try {
  if (Status opened = snapshots_.forest().open(store); !opened) return opened;
  auto stored = step::layout::load(store);
  if (!stored) return stored.error();
  evidence_.load(std::move(stored->evidence));
  if (!snapshots_.open(*stored)) return snapshot_mismatch();
  try {
    if (stored->snapshot > 0 && !load_snapshot(stored->snapshot)) return snapshot_mismatch();
    loaded_ = true;
  } catch (const records::Unreadable& failure) {
    if (failure.error.code != ErrorCode::kCorrupt) throw;
    snapshots_.forest().note_failure(failure.range, out_.write);
  }
  repair_.review();
  const bool blank = !stored->own_life && stored->records.empty() && stored->snapshot == 0;
  start_wait_.open(stored->start, blank, restored_);
  forks_.open(stored->fork, stored->digests);
  // After a plain restart, a peer that is silent for as long as a leader may be is taken for gone.
  readmission_.emplace(
      ordering::Readmission::Options{self_.server, site_.quorums(), nonce_,
                                     config_.ordering.checkpoint_interval, integrated_,
                                     config_.timeouts.view_change, start_wait_.is_declared()},
      ordering::Readmission::Stored{stored->own_life, stored->lives, stored->said, blank});
  return open_core(stored->records);
} catch (const records::Unreadable& failure) {
  return failure.error;
}

step::Output CommonServer::start() try {
  snapshots_.start();
  scrubber_.start();
  if (must_wait()) on_waiting_timer();
  return finish();
} catch (const records::Unreadable& failure) {
  return abandon_step(failure);
}

Status CommonServer::replay_only() try {
  if (!loaded_ && !load_snapshot(snapshots_.stored().sequence)) return snapshot_mismatch();
  loaded_ = true;
  replay_silently();
  out_ = {};
  return {};
} catch (const records::Unreadable& failure) {
  return failure.error;
}

void CommonServer::replay_silently() {
  replaying_ = true;
  execution_.make_replies(false);
  replay();
  execution_.make_replies(true);
  replaying_ = false;
}

// Only damage that an earlier run has met in a step holds the start up, and only if there is a
// server to wait for.
bool CommonServer::must_wait() {
  records::Forest& forest = snapshots_.forest();
  if (forest.failures().empty() || !repair_.has_sources()) return false;
  const bool widespread = forest.failures().size() >= kFailuresBeforeFullScrub;
  return !forest.suspects().empty() || (widespread && !scrubber_.has_finished());
}

void CommonServer::on_waiting_timer() {
  if (started_) return;
  if (repair_.needs_newer_checkpoint()) ask_for_certificate();
  set_timer(step::timer_id(step::TimerClass::kRepair, 1), kAskForCertificateAgain);
}

// `installed` is the certificate of a snapshot that has just replaced the stored one.
void CommonServer::begin(const std::optional<wire::StableCheckpoint>& installed) {
  // The pages match their digest: that they do not load is our own mistake.
  if (!loaded_) STEWARD_CHECK(load_snapshot(snapshots_.stored().sequence));
  loaded_ = started_ = true;
  (void)execution_.take_orders();  // those of its own snapshot were told in an earlier run
  replay_silently();
  for (std::string& line : execution_.take_orders()) out_.orders.push_back(std::move(line));
  for (std::string& line : out_.orders) line += " (replayed at the start)";
  if (installed) tell_installed(*installed);
  if (!installed && snapshots_.fetching()) snapshots_.forget_fetched();
  start_wait_.start(remembered());
  resume();
  ordering::Readmission::Actions asking;
  readmission_->start(asking);
  apply(std::move(asking));
  forks_.start();
  evidence_.start();
  idle_compaction_.start();
}

void CommonServer::follow_fetch(state::Snapshots::Outcome outcome) {
  if (started_) return apply(std::move(outcome));
  if (!outcome.snapshot) return;
  const wire::StableCheckpoint& certificate = outcome.snapshot->certificate;
  snapshots_.replace(std::move(outcome.snapshot->pages));
  snapshots_.installed(certificate.sequence(), snapshots_.pages().root());
  loaded_ = false;
  begin(certificate);
}

step::Output CommonServer::step(Input input) try {
  if (forks_.has_stopped()) {
    step_while_stopped(std::move(input));
    return std::exchange(out_, {});
  }
  std::visit([this](auto&& one) { handle(std::forward<decltype(one)>(one)); }, std::move(input));
  return finish();
} catch (const records::Unreadable& failure) {
  return abandon_step(failure);
}

// The other sites and the operator can still find out what has happened.
void CommonServer::step_while_stopped(Input input) {
  if (const auto* server = std::get_if<FromServer>(&input)) {
    const auto* in = std::get_if<verify::Introduced>(&*server->message);
    if (in != nullptr && in->body.has_digest_question()) take_comparison(server->from, in->body);
  } else if (auto* client = std::get_if<FromClient>(&input)) {
    if (std::holds_alternative<wire::StatusRequest>(*client->message)) handle(std::move(*client));
  }
}

// To the others this is a crash. The note makes the next run repair the range before it starts.
step::Output CommonServer::abandon_step(const records::Unreadable& failure) {
  probe<"step abandoned for damaged records">();
  step::Output output;
  if (failure.error.code == ErrorCode::kCorrupt) {
    snapshots_.forest().note_failure(failure.range, output.write);
  }
  output.sync = true;
  output.failure = failure.error;
  return output;
}

step::Output CommonServer::finish() {
  records::Forest& forest = snapshots_.forest();
  if (!started_ && !must_wait()) begin(std::nullopt);
  if (started_) {
    settle();
    if (readmission_->state() != ordering::Readmission::State::kAsking)
      start_wait_.erase_record_if_ended();
    forks_.on_transfer(snapshots_.transferring());
  }
  repair_.follow();
  if (scrubber_.has_finished() && forest.suspects().empty()) forest.forget_failures(out_.write);
  if (forest.should_save()) {
    forest.save(out_.write);
    out_.sync = true;
  }
  if (!started_) return std::exchange(out_, {});
  for (std::string& line : execution_.take_orders()) out_.orders.push_back(std::move(line));
  step::Output output = take_output();
  if (forks_.has_stopped()) {
    output.sends.clear();
    output.to_clients.clear();
    output.jobs.clear();
  }
  transit_.finish(output);
  return output;
}

// Before its start a server only gives and takes snapshots.
void CommonServer::handle(FromServer input) {
  const auto* answer = std::get_if<wire::StateAnswer>(&*input.message);
  if (answer != nullptr && repair_.on(input.from, *answer)) return;
  if (started_) {
    const auto* in = std::get_if<verify::Introduced>(&*input.message);
    if (in == nullptr || !take_comparison(input.from, in->body)) hear(std::move(input));
    return;
  }
  if (answer != nullptr) return follow_fetch(snapshots_.on(input.from, *answer));
  if (const auto* request = std::get_if<wire::StateRequest>(&*input.message)) {
    return snapshots_.on(input.from, *request);
  }
  const auto certificate =
      repair_.needs_newer_checkpoint() ? certificate_in(*input.message) : std::nullopt;
  if (certificate && certificate->sequence() > snapshots_.stored().sequence) {
    const bool near = input.from.site == self_.site;
    snapshots_.fetch(*certificate, near ? input.from.server : self_.server);
  }
}

// False if this is none of the messages by which servers compare their states.
bool CommonServer::take_comparison(ServerId from, const wire::Introduction& in) {
  if (in.has_start_question()) {
    start_wait_.on_question(from, in.start_question(), here(), last_vote_of(from.site), voting());
  } else if (in.has_start_answer()) {
    start_wait_.on_answer(from, in.start_answer());
  } else if (in.has_digest_question()) {
    forks_.on_question(from, in.digest_question());
  } else if (in.has_digest_answer()) {
    forks_.on_answer(from, in.digest_answer());
  } else {
    return false;
  }
  return true;
}

ordering::StartWait::Here CommonServer::here() const {
  return {execution_.rules().has(Feature::kUntimedStart) ||
          expected_rules_.has(Feature::kUntimedStart)};
}

void CommonServer::on_gone(step::ConnectionId connection, const verify::DeclaredGone& in) {
  const wire::GoneRequest& request = in.request;
  const bool is_near = request.site() == self_.site;
  if (std::ranges::count(request.runs(), nonce_) == 0 || request.has_server() != is_near) {
    count(ordering::counters::kStaleStatement);
  } else {
    probe<"operator declares a peer gone">();
    const std::string peer = is_near ? "server " + to_string(in_site(request.server()))
                                     : "site " + std::to_string(request.site());
    out_.orders.push_back("statement of " + to_hex(in.client) + ": " + peer + " is gone");
    ordering::Readmission::Actions actions;
    if (is_near) readmission_->declare_gone(request.server(), actions);
    if (!is_near) start_wait_.declare_gone(request.site());
    apply(std::move(actions));
  }
  answers_.tell_status(connection, request.id(), status());
}

void CommonServer::handle(FromClient input) {
  if (const auto* gone = std::get_if<verify::DeclaredGone>(&*input.message)) {
    if (started_) on_gone(input.connection, *gone);
    return;
  }
  const auto* request = std::get_if<wire::StatusRequest>(&*input.message);
  if (started_ || (loaded_ && request != nullptr)) return hear(std::move(input));
  if (request != nullptr) answers_.tell_status(input.connection, request->id(), status());
}

// The pages hold the records as they were when somebody last asked for the state's digest.
void CommonServer::on_space_timer(std::uint64_t number) {
  if (number != 0) return idle_compaction_.on_work_timer();
  if (idle_compaction_.is_idle() && execution_.rules().has(Feature::kRecords)) {
    (void)execution_.digest();
  }
  if (snapshots_.forest().restore_deleted_files() > 0) {
    count(state::counters::kFilesRestored);
  }
  idle_compaction_.on_look_timer(stable(), repair_.repaired_bytes());
}

void CommonServer::signing_done(const site::SigningResult& result) {
  site::SigningActions actions;
  signing_.on_result(result, actions);
  apply(std::move(actions));
  if (const auto* judged = std::get_if<site::Judged>(&result)) evidence_.on_judged(*judged);
}

void CommonServer::handle(TimerFired input) {
  const auto timer_class = static_cast<step::TimerClass>(input.timer >> 56);
  const std::uint64_t number = input.timer & ((1ULL << 56) - 1);
  switch (timer_class) {
    case step::TimerClass::kSigning: {
      signing_timer_ = false;
      site::SigningActions actions;
      signing_.retry(actions);
      return apply(std::move(actions));
    }
    case step::TimerClass::kFetch:
      return follow_fetch(snapshots_.on_fetch_timer(number != 0));
    case step::TimerClass::kDonor:
      return snapshots_.on_donor_timer(number != 0);
    case step::TimerClass::kMovePages:
      return snapshots_.on_move_timer();
    case step::TimerClass::kIntroduce: {
      ordering::Readmission::Actions actions;
      readmission_->on_timer(actions);
      return apply(std::move(actions));
    }
    case step::TimerClass::kIdle:
      return on_idle_timer();
    case step::TimerClass::kEvidence:
      return evidence_.on_timer();
    case step::TimerClass::kTransit:
      return transit_.on_timer();
    case step::TimerClass::kReads:
      return answers_.on_timer(number);
    case step::TimerClass::kScrub:
      return scrubber_.on_timer(!started_);
    case step::TimerClass::kRepair:
      return number == 0 ? repair_.on_timer() : on_waiting_timer();
    case step::TimerClass::kSpace:
      return on_space_timer(number);
    case step::TimerClass::kStartWait:
      return start_wait_.on_timer();
    case step::TimerClass::kForkWatch:
      return forks_.on_timer();
    case step::TimerClass::kTerm:
      return term_.on_timer();
    case step::TimerClass::kCore:
    case step::TimerClass::kLogicalMachine:
    case step::TimerClass::kRetransmit:
    case step::TimerClass::kAckRepeat:
    case step::TimerClass::kForward:
    case step::TimerClass::kRefresh:
    case step::TimerClass::kWatch:
    case step::TimerClass::kLate:
    case step::TimerClass::kDoubt:
    case step::TimerClass::kGreeting:
      break;
  }
  if (transit_.draws_out(input.timer, time_for_bulk(timer_class, number))) return;
  fired(timer_class, number);
}

// A large one travels alone: nothing waits for it, and a copy of it is known for one.
void CommonServer::send_updates(const std::vector<ServerId>& to, const std::vector<Bytes>& updates,
                                bool overdue) {
  wire::Forward message;
  message.set_overdue(overdue);
  std::size_t bytes = 0;
  const auto flush = [&] {
    if (message.updates_size() > 0) send(to, wire::KIND_FORWARD, message);
    message.clear_updates();
    bytes = 0;
  };
  for (const Bytes& update : updates) {
    const bool large = update.size() >= wire::kBulkBytes;
    const bool full =
        static_cast<std::size_t>(message.updates_size()) == limits::kMaxForwardUpdates;
    if (large || full || bytes + update.size() > limits::kMaxBatchBytes) flush();
    bytes += update.size();
    message.add_updates(update);
    if (large) flush();
  }
  flush();
}

void CommonServer::logged(Sequence sequence, const wire::Batch& batch) {
  if (!replaying_) transit_.committed(batch);
  const bool checkpoint = sequence % config_.ordering.checkpoint_interval == 0;
  log_bytes_ = checkpoint ? 0 : log_bytes_ + batch.encoded.size();
  window_.close_shared(log_is_full());
}

bool CommonServer::log_is_full() const { return log_bytes_ >= kMaxLogBytes; }

void CommonServer::ask_for_shares() {
  if (signing_timer_ || !signing_.needs_retry()) return;
  signing_timer_ = true;
  set_timer(step::timer_id(step::TimerClass::kSigning), config_.timeouts.retransmit);
}

void CommonServer::add_common_status(wire::StatusReply& reply) {
  reply.set_site(self_.site);
  reply.set_server(self_.server);
  if (loaded_) execution_.add_status(reply);
  wire::add_counters(reply, "server.", counters());
  wire::add_counter(reply, ordering::counters::kLog, log_bytes_);
  wire::add_counter(reply, ordering::counters::kInFlight, window_.shared_bytes());
  const records::Forest::Figures records = snapshots_.forest().figures();
  wire::add_counter(reply, state::counters::kRecordsCached, records.cached);
  wire::add_counter(reply, state::counters::kRecordsCompacted, records.compacted);
  wire::add_counter(reply, state::counters::kRecordsOnDisk, records.on_tape);
  wire::add_counter(reply, state::counters::kRecordsWritten, records.written);
  wire::RecordHealth health;
  scrubber_.add_to(health);
  repair_.add_to(health);
  health.put_into(reply);
  if (loaded_) reply.set_unmoved_bytes(execution_.unmoved_bytes());
  answers_.add_status(reply);
  evidence_.add_status(reply);
  snapshots_.add_status(reply);
  reply.set_silent(started_ ? to_string(readmission_->state()) : "repairs its damaged records");
  forks_.add_status(reply);
  if (forks_.has_stopped()) {
    reply.set_silent("has stopped, because a quorum of sites holds another state");
  } else if (started_) {
    add_wait_status(reply);
  }
}

void CommonServer::add_wait_status(wire::StatusReply& reply) const {
  wire::WaitStatus wait;
  for (const ServerIndex server : readmission_->insisted_on()) wait.add_servers(server);
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    if (site != self_.site && start_wait_.insists_on(site) && is_silent(site)) wait.add_sites(site);
  }
  if (wait.ByteSizeLong() == 0) return;
  wait.set_run(nonce_);
  *reply.mutable_wait() = std::move(wait);
}

}  // namespace steward::replica
