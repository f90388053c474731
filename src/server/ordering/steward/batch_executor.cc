#include "server/ordering/steward/batch_executor.h"

#include <cstddef>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "protocol/steward/decode.h"
#include "protocol/steward/rounds.h"
#include "server/ordering/core_effects.h"
#include "server/ordering/promises.h"
#include "server/ordering/steward/opening_batch.h"
#include "server/step/unusable_snapshot.h"

namespace steward::ordering {
namespace {

hierarchy::SiteWordPtr checkpoint_in(const wire::StableCheckpoint& certificate) {
  return hierarchy::read_certificate(certificate.proofs(0), nullptr);
}

hierarchy::Progressed progress_of_order(const step::OrderState& order, bool served) {
  return {order.updates(), served};
}

}  // namespace

wire::StableCheckpoint certificate_of(const hierarchy::SiteWord& checkpoint) {
  wire::StableCheckpoint certificate;
  certificate.set_sequence(checkpoint.body.site_checkpoint().sequence());
  certificate.set_digest(checkpoint.body.site_checkpoint().digest());
  certificate.add_proofs(checkpoint.certificate);
  return certificate;
}

Status BatchExecutor::open(const std::vector<agreement::Record>& log) {
  const ClusterConfig& config = epoch_.cluster;
  hierarchy::Options options;
  options.self = epoch_.self;
  for (const SiteConfig& site : config.sites) options.sites.push_back(site.quorums());
  options.local_window = config.ordering.local_window;
  options.global_window = config.ordering.wide_window;
  options.checkpoint_interval = config.ordering.checkpoint_interval;
  options.t1 = config.timeouts.view_change;
  options.t1_cap = config.timeouts.view_change_cap;
  options.status_interval = config.timeouts.status_interval;
  options.idle_status_interval = config.timeouts.idle_status_interval;
  options.retransmit = config.timeouts.retransmit;
  options.is_on_its_way = [&transit = parts_.transit](const wire::Batch& batch, SiteId to) {
    return transit.is_on_its_way(batch, to);
  };
  options.aggregates = epoch_.cluster.ordering.optimised;
  options.opens_with_empty_batch = has_opening_batch(epoch_);
  auto core = hierarchy::open_core(options, log, state_.checkpoints.stored().sequence);
  if (!core) return core.error();
  core_ = std::move(*core);
  return {};
}

void BatchExecutor::replay() {
  replaying_ = true;
  hierarchy::Actions actions;
  core_->start(actions);
  perform(std::move(actions));
  report_execution();
  replaying_ = false;
}

void BatchExecutor::resume() {
  step(progress_of_order(state_.order, false));
  const auto newest = state_.checkpoints.newest();
  if (newest && newest->first > core_->progress().stable) {
    step(hierarchy::CheckpointTaken{newest->first, newest->second});
  }
}

void BatchExecutor::step(hierarchy::Event event) {
  hierarchy::Actions actions;
  core_->step(std::move(event), actions);
  perform(std::move(actions));
  report_execution();
}

// The core hears of checkpoints and progress only when all the batches of its last step have been
// executed.
void BatchExecutor::report_execution() {
  while (!unreported_.empty()) {
    hierarchy::Actions actions;
    core_->step(std::move(unreported_.front()), actions);
    unreported_.pop_front();
    perform(std::move(actions));
  }
}

void BatchExecutor::perform(hierarchy::Actions actions) {
  write_log(actions.appends, actions.truncate, box_);
  box_.output().sync |= actions.sync;
  if (!replaying_) reservation_need_.on_committed(actions.commits.size());
  for (hierarchy::Send& one : actions.sends) {
    if (withholds_far_requests_ && one.body.has_standing()) {
      std::erase_if(one.to, [this](ServerId to) { return to.site != epoch_.self.site; });
      if (one.to.empty()) continue;
    }
    send(std::move(one));
  }
  for (const hierarchy::SendWord& one : actions.words) send(one);
  for (hierarchy::Sign& one : actions.signs) {
    parts_.messages.sign(std::move(one), parts_.guard.promises(core_->progress()));
  }
  change_core_timers(actions.timers, box_);
  execute(actions.commits);
  if (actions.fetch && wants(*actions.fetch->checkpoint)) {
    state_.transfers.fetch(certificate_of(*actions.fetch->checkpoint), epoch_.self.server);
  }
}

void BatchExecutor::send(hierarchy::Send send) {
  STEWARD_CHECK(!binds(send.body) || send.promise);
  step::Outgoing message;
  message.to = std::move(send.to);
  message.to_self = std::erase(message.to, epoch_.self) > 0;
  if (send.body.has_pre_prepare() && message.to_self) {
    const wire::hierarchy::PrePrepare& round = send.body.pre_prepare();
    for (Sequence n = round.sequence(); n <= hierarchy::last_of(round); ++n) {
      box_.output().marks.push_back({step::Mark::Kind::kOrderingStarted, n});
    }
  }
  message.promise = send.promise;
  message.sign = hierarchy::is_signed(send.body);
  message.kind = wire::KIND_HIERARCHY;
  message.body = send.body.SerializeAsString();
  message.attachment = std::move(send.batch);
  box_.output().sends.push_back(std::move(message));
}

// A message of the own site is a promise, because it may rest on this server's share.
void BatchExecutor::send(const hierarchy::SendWord& send) {
  step::Outgoing message;
  message.to = send.to;
  std::erase(message.to, epoch_.self);
  if (message.to.empty()) return;
  message.promise = send.word->site == epoch_.self.site;
  message.kind = wire::KIND_SITE_WORD;
  message.body = send.word->certificate;
  message.attachment = send.word->batch;
  box_.output().sends.push_back(std::move(message));
}

void BatchExecutor::execute(const std::vector<agreement::Commit>& commits) {
  const std::uint64_t updates_before = state_.order.updates();
  bool served = false;
  for (const auto& [sequence, batch] : commits) {
    if (sequence <= state_.order.executed()) continue;  // The snapshot already holds it.
    const std::uint64_t before_batch = state_.order.updates();
    const std::uint64_t bytes_before = state_.order.new_bytes().all;
    state_.application.execute(sequence, batch);
    parts_.renewals.execute(*batch);
    count_new_updates(state_.order.updates() - before_batch,
                      state_.order.new_bytes().all - bytes_before);
    if (parts_.pool.on_executed(*batch)) served = true;
    if (!replaying_) parts_.transit.committed(*batch);
    parts_.flow.on_ordered(sequence, *batch);
    if (sequence % epoch_.cluster.ordering.checkpoint_interval == 0) {
      const crypto::Digest digest =
          state_.checkpoints.take(sequence, parts_.renewals.collect(), replaying_);
      unreported_.emplace_back(hierarchy::CheckpointTaken{sequence, digest});
    }
  }
  if (!replaying_ && (state_.order.updates() > updates_before || served)) {
    unreported_.emplace_back(progress_of_order(state_.order, served));
  }
}

void BatchExecutor::count_new_updates(std::uint64_t updates, std::size_t bytes) {
  if (replaying_ || updates == 0) return;
  ++new_updates_.batches;
  new_updates_.updates += updates;
  new_updates_.bytes += bytes;
}

// What the own site has certified belongs to this server's history, even during a fork.
bool BatchExecutor::wants(const hierarchy::SiteWord& checkpoint) const {
  return checkpoint.body.site_checkpoint().sequence() > state_.order.executed() &&
         (checkpoint.site == epoch_.self.site || !state_.transfers.is_disputed());
}

void BatchExecutor::on_fetched(const step::Fetched& fetched) {
  if (fetched.gone > 0) step(hierarchy::SnapshotGone{fetched.gone});
  if (!fetched.certificate) return;
  if (!wants(*checkpoint_in(*fetched.certificate))) return state_.transfers.discard();
  probe<"server of Steward installs a snapshot">();
  step::require_loaded(parts_.renewals.load(state_.transfers.install({})));
  STEWARD_CHECK(state_.order.executed() == fetched.certificate->sequence());
  parts_.pool.forget_settled();
  report_installed(*fetched.certificate);
  step(progress_of_order(state_.order, false));
}

void BatchExecutor::report_installed(const wire::StableCheckpoint& certificate) {
  step(hierarchy::SnapshotInstalled{checkpoint_in(certificate)});
}

void BatchExecutor::check_invariants() const {
  core_->check_invariants();
  STEWARD_CHECK(unreported_.empty() && state_.order.executed() == core_->progress().aru);
}

}  // namespace steward::ordering
