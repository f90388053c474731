#include "replica/steward_server.h"

#include "common/check.h"
#include "common/probe.h"
#include "hierarchy/context.h"
#include "hierarchy/decode.h"
#include "hierarchy/time_outs.h"
#include "ordering/promises.h"
#include "step/store_layout.h"

namespace steward::replica {
namespace {

// So many windows above what is executed may somebody ask the sites to come to.
constexpr Sequence kAwaitedWindows = 8;
constexpr int kSlowestEmptyPart = 4;

hierarchy::Options core_options(const ClusterConfig& config, ServerId self) {
  hierarchy::Options options;
  options.self = self;
  for (const SiteConfig& site : config.sites) options.sites.push_back(site.quorums());
  options.local_window = config.ordering.local_window;
  options.global_window = config.ordering.wide_window;
  options.checkpoint_interval = config.ordering.checkpoint_interval;
  options.t1 = config.timeouts.view_change;
  options.t1_cap = config.timeouts.view_change_cap;
  options.status_interval = config.timeouts.status_interval;
  options.idle_status_interval = config.timeouts.idle_status_interval;
  options.retransmit = config.timeouts.retransmit;
  return options;
}

// The leader site has the updates of all others' clients from them, so each has a full share.
site::PendingUpdates::Limits pending_limits(std::size_t sites) {
  constexpr site::PendingUpdates::Load kEach{16384, 16 << 20};
  constexpr site::PendingUpdates::Load kClient{4096, 4 << 20};
  return {{sites * kEach.updates, sites * kEach.bytes}, kEach, kEach, kClient};
}

// The site's word goes with the certificate, for when it has been fetched.
wire::StableCheckpoint certificate_of(const hierarchy::SiteWord& checkpoint) {
  wire::StableCheckpoint certificate;
  certificate.set_sequence(checkpoint.body.site_checkpoint().sequence());
  certificate.set_digest(checkpoint.body.site_checkpoint().digest());
  certificate.add_proofs(checkpoint.certificate);
  return certificate;
}

}  // namespace

StewardServer::StewardServer(Options options)
    : CommonServer(options, {true,
                             {kAwaitedWindows * options.config.ordering.wide_window,
                              options.config.timeouts.view_change / kSlowestEmptyPart}}),
      share_(std::move(options.share)),
      pending_(self_.site, pending_limits(config_.sites.size())) {}

Status StewardServer::open_core(const std::vector<agreement::Record>& records) {
  hierarchy::Options options = core_options(config_, self_);
  options.is_on_its_way = [this](const wire::Batch& batch, SiteId to) {
    return transit_.is_on_its_way(batch, to);
  };
  auto core = hierarchy::open_core(options, records, snapshots_.stored().sequence);
  if (!core) return core.error();
  core_ = std::move(*core);
  return {};
}

bool StewardServer::load_snapshot(Sequence sequence) {
  return execution_.load() && execution_.executed() == sequence;
}

void StewardServer::replay() {
  const crypto::SitePublicKeyPtr& key = keys_->sites[self_.site].site;
  const bool can_sign = share_ != nullptr && share_->epoch() == key->epoch();
  site::SigningActions signing;
  signing_.set_keys(std::make_shared<const site::SigningKeys>(
                        site::SigningKeys{key, can_sign ? share_ : nullptr}),
                    signing);
  apply(std::move(signing));
  hierarchy::Actions actions;
  core_->start(actions);
  apply(std::move(actions));
  report_execution();
}

void StewardServer::resume() {
  step_core(hierarchy::Progressed{execution_.updates()});
  const auto newest = snapshots_.newest();
  if (newest && newest->first > core_->progress().stable) {
    step_core(hierarchy::CheckpointTaken{newest->first, newest->second});
  }
}

// --- inputs

void StewardServer::hear(FromServer input) {
  std::visit([&](const auto& message) { on(input.from, message); }, *input.message);
}

void StewardServer::hear(FromClient input) {
  std::visit([&](const auto& message) { on(input.connection, message); }, *input.message);
}

void StewardServer::fired(step::TimerClass timer_class, std::uint64_t number) {
  if (timer_class == step::TimerClass::kCore) {
    step_core(hierarchy::TimerFired{static_cast<hierarchy::TimerId>(number)});
  } else if (timer_class == step::TimerClass::kForward) {
    forward_timer_ = false;
    flush_forward();
  } else {
    STEWARD_CHECK(timer_class == step::TimerClass::kLate);  // else a timer nobody set
    late_timer_ = false;
    watch_updates();
  }
}

Duration StewardServer::time_for_bulk(step::TimerClass timer_class, std::uint64_t number) const {
  const bool patience =
      timer_class == step::TimerClass::kCore && number != hierarchy::TimeOuts::kTick;
  return transit_.times().across(patience ? transit_.expected_bytes() : 0);
}

void StewardServer::on(ServerId from, const verify::HierarchyMessage& in) {
  if (!heard_in_time(from, in.life)) return;
  const wire::hierarchy::ServerMessage& body = (*in.message)->body;
  if (body.has_sign_together()) return on_named(from.server, body.sign_together());
  step_core(hierarchy::Received{in.message});
}

void StewardServer::on(ServerId from, const verify::SiteWordReceived& in) {
  if ((*in.word)->site == self_.site) hear_own_site(**in.word);
  step_core(hierarchy::Heard{from, in.word});
}

// --- the core

void StewardServer::step_core(hierarchy::Event event) {
  hierarchy::Actions actions;
  core_->step(std::move(event), actions);
  apply(std::move(actions));
  report_execution();
}

// The core hears of checkpoints and progress only when all the batches of its last step have been
// executed.
void StewardServer::report_execution() {
  while (!reports_.empty()) {
    hierarchy::Actions actions;
    core_->step(std::move(reports_.front()), actions);
    reports_.pop_front();
    apply(std::move(actions));
  }
}

void StewardServer::apply(hierarchy::Actions actions) {
  for (const agreement::Append& append : actions.appends) {
    step::layout::put_record(append.record, out_.write);
    if (!append.lazy) out_.sync = true;
  }
  if (actions.truncate) step::layout::truncate_records(*actions.truncate, out_.write);
  for (hierarchy::Send& send : actions.sends) say(std::move(send));
  for (const hierarchy::SendWord& word : actions.words) carry(word);
  for (hierarchy::Sign& one : actions.signs) sign(std::move(one));
  for (const agreement::TimerChange& change : actions.timers) {
    out_.timers.push_back({step::timer_id(step::TimerClass::kCore, change.timer), change.after});
  }
  const std::uint64_t updates = execution_.updates();
  for (const agreement::Commit& one : actions.commits) commit(one);
  const bool served = std::exchange(served_, false);
  if ((execution_.updates() > updates || served) && !replaying_) {
    reports_.emplace_back(hierarchy::Progressed{execution_.updates(), served});
  }
  if (actions.fetch) fetch(actions.fetch->checkpoint);
}

void StewardServer::say(hierarchy::Send send) {
  STEWARD_CHECK(!ordering::binds(send.body) || send.promise);
  step::Outgoing outgoing;
  for (const ServerId& to : send.to) {
    if (to == self_) {
      outgoing.to_self = true;
    } else {
      outgoing.to.push_back(to);
    }
  }
  if (send.body.has_pre_prepare() && outgoing.to_self) {
    out_.marks.push_back({step::Mark::Kind::kOrderingStarted, send.body.pre_prepare().sequence()});
  }
  outgoing.promise = send.promise;
  outgoing.sign = hierarchy::is_signed(send.body);
  outgoing.kind = wire::KIND_HIERARCHY;
  outgoing.body = send.body.SerializeAsString();
  outgoing.attachment = std::move(send.batch);
  out_.sends.push_back(std::move(outgoing));
}

void StewardServer::commit(const agreement::Commit& commit) {
  if (commit.sequence <= execution_.executed()) return;  // the snapshot already holds it
  execution_.execute(commit.sequence, commit.batch);
  forget(*commit.batch);
  logged(commit.sequence, *commit.batch);
  for (state::Execution::Done& done : execution_.take_executed()) {
    out_.executed.push_back({done.sequence, std::move(done.batch)});
  }
  if (commit.sequence % config_.ordering.checkpoint_interval == 0) take_checkpoint(commit.sequence);
}

// The pages go to the store in the same write as the marker; the own share of the SiteCheckpoint
// leaves after that write.
void StewardServer::take_checkpoint(Sequence sequence) {
  execution_.flush();
  const crypto::Digest digest = snapshots_.pages().root();
  snapshots_.keep(sequence, digest, replaying_);
  if (execution_.rules().has(Feature::kComparedCheckpoints)) forks_.on_checkpoint(sequence, digest);
  reports_.emplace_back(hierarchy::CheckpointTaken{sequence, digest});
}

// --- snapshots

// What its own site has certified is of its own history.
bool StewardServer::wants(const hierarchy::SiteWord& checkpoint) const {
  return checkpoint.body.site_checkpoint().sequence() > execution_.executed() &&
         (checkpoint.site == self_.site || !forks_.is_disputed());
}

void StewardServer::fetch(const hierarchy::SiteWordPtr& checkpoint) {
  if (wants(*checkpoint)) snapshots_.fetch(certificate_of(*checkpoint), self_.server);
}

// Peers show their stable checkpoint to one who has executed nothing. Which of the site answer
// depends on the attempt, so each is asked with the one that makes it the first. Other sites are
// asked too, since this site may need this server to certify a newer checkpoint.
void StewardServer::ask_for_certificate() {
  const auto servers = static_cast<ServerIndex>(site_.servers.size());
  for (const ServerId peer : others()) {
    wire::hierarchy::ServerMessage body;
    body.mutable_standing()->set_attempt(peer.server + servers - self_.server);
    send({peer}, wire::KIND_HIERARCHY, body);
  }
  wire::hierarchy::ServerMessage body;
  body.mutable_standing();
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    for (ServerIndex i = 0; site != self_.site && i < config_.sites[site].servers.size(); ++i) {
      send({{site, i}}, wire::KIND_HIERARCHY, body);
    }
  }
}

std::optional<wire::StableCheckpoint> StewardServer::certificate_in(
    const verify::Inbound& message) const {
  const auto* in = std::get_if<verify::SiteWordReceived>(&message);
  if (in == nullptr || !(*in->word)->body.has_site_checkpoint()) return std::nullopt;
  return certificate_of(**in->word);
}

void StewardServer::tell_installed(const wire::StableCheckpoint& certificate) {
  step_core(
      hierarchy::SnapshotInstalled{hierarchy::read_certificate(certificate.proofs(0), nullptr)});
}

// After each step. All sites hold the same snapshots, so the leader site need not be told.
void StewardServer::ask_for_checkpoint() {
  if (!idle_compaction_.wants_checkpoint(false)) return;
  const Sequence executed = execution_.executed();
  const Sequence interval = config_.ordering.checkpoint_interval;
  const Sequence reach = executed + kAwaitedWindows * config_.ordering.wide_window;
  awaited_.ask(self_, std::min((executed / interval + 1) * interval, reach), executed, executed);
}

void StewardServer::apply(state::Snapshots::Outcome outcome) {
  if (outcome.gone > 0) step_core(hierarchy::SnapshotGone{outcome.gone});
  if (!outcome.snapshot) return;
  const wire::StableCheckpoint certificate = outcome.snapshot->certificate;
  if (!wants(*hierarchy::read_certificate(certificate.proofs(0), nullptr))) {
    return snapshots_.forget_fetched();
  }
  probe<"server of Steward installs a snapshot">();
  execution_.flush();
  const state::Pages before = snapshots_.replace(std::move(outcome.snapshot->pages));
  // Certified by a quorum of a site: that it does not load is our own mistake.
  STEWARD_CHECK(execution_.load(&before));
  STEWARD_CHECK(execution_.executed() == certificate.sequence());
  const auto digest = crypto::Digest::from(certificate.digest());
  STEWARD_CHECK(digest.has_value());
  snapshots_.installed(certificate.sequence(), *digest);
  forget_settled();
  tell_installed(certificate);
  step_core(hierarchy::Progressed{execution_.updates()});
}

// --- after each input

void StewardServer::settle() {
  ordering::Readmission::Actions readmission;
  readmission_->observe(standing(), readmission);
  apply(std::move(readmission));
  follow_start_wait();
  follow_term();
  follow_leader();
  ask_for_checkpoint();
  follow_awaited();
  propose();
  expect_work();
  answer_clients();
  follow_reach();
  sign_together();
  forget_statements();
  ask_for_shares();
}

wire::StatusReply StewardServer::status() {
  wire::StatusReply reply;
  add_common_status(reply);
  const hierarchy::Progress now = core_->progress();
  reply.set_local_view(now.view.local);
  reply.set_local_leader(now.representative);
  reply.set_local_changing(now.waits_for_local);
  reply.set_local_committed(now.aru);
  reply.set_local_stable(now.stable);
  reply.set_wide_view(now.view.global);
  reply.set_wide_changing(now.waits_for_global || !now.global_installed);
  reply.set_leader_site(now.leader_site);
  reply.set_site_silence(site_silence());
  reply.set_queued_events(pending_.size() + proposed_.size());
  const auto due = [this](const site::UpdateKey& key) { return execution_.due(key); };
  reply.set_updates_wait(pending_.has_update(due));
  wire::add_counters(reply, "hierarchy.", core_->rejections());
  const crypto::SitePublicKeyPtr& key = keys_->sites[self_.site].site;
  reply.set_site_key_scheme(key->scheme());
  reply.set_share_epoch(key->epoch());
  reply.set_share_dealing(crypto::dealing_of(*key));
  reply.set_own_share_epoch(share_->epoch());
  return reply;
}

void StewardServer::check_invariants() const {
  if (waits_for_repair()) return;
  core_->check_invariants();
  STEWARD_CHECK(execution_.executed() == core_->progress().aru);
}

}  // namespace steward::replica
