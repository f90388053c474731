#include "sim/workloads/restored_start.h"

#include <utility>

#include "server/state/backup/restore_steps.h"
#include "server/state/execution.h"
#include "server/state/transfer/state_donor.h"
#include "service/hash_keyed.h"
#include "service/kv/kv.pb.h"
#include "wire/batch.h"

namespace steward::sim {
namespace {

constexpr BytesView kOldHashKey = "the old hash key";
constexpr std::size_t kSmallStepBytes = 2 << 10;  // makes about twenty steps
constexpr std::uint64_t kOldKeys = 24;

// The first keys are the users' counters, and the values of the others grow beyond a step.
std::vector<wire::Update> old_history(const ClusterConfig& config) {
  std::vector<wire::Update> updates(kOldKeys);
  for (std::uint64_t i = 0; i < kOldKeys; ++i) {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    command.add_args("SET");
    command.add_args("c" + std::to_string(i));
    command.add_args(i < kOldKeys / 2 ? std::to_string(1000 * (i + 1)) : Bytes(5 * i * i, 'v'));
    Bytes payload = request.SerializeAsString();
    if (config.accountability.enabled) payload = audit::Provenance().request(payload, true);
    updates[i].set_client(Bytes(32, 'o'));
    updates[i].set_session(1);
    updates[i].set_timestamp(i + 1);
    updates[i].set_payload(std::move(payload));
  }
  return updates;
}

std::deque<wire::RestoreStep> steps_after(const std::vector<wire::Update>& history,
                                          std::unique_ptr<StateMachine> service) {
  adopt_hash_key_in(*service, kOldHashKey);
  state::PageSet pages;
  state::Execution execution(std::move(service), pages);
  for (const wire::Update& update : history) {
    wire::SignedUpdate outer;
    outer.set_update(update.SerializeAsString());
    execution.execute(execution.executed() + 1, wire::make_batch({outer.SerializeAsString()}));
  }
  const state::Pages snapshot = execution.pages().shared();
  state::RestoreSteps steps(execution.digest(), Bytes(kOldHashKey), kSmallStepBytes);
  state::SnapshotWalk walk(execution.digest(), steps.visitor());
  while (!walk.is_complete()) {
    const bool has_advanced = walk.take(state::answer_request(walk.request(), snapshot));
    STEWARD_CHECK(has_advanced);
  }
  steps.finish();
  return steps.take();
}

}  // namespace

RestoredStart::RestoredStart(const Environment& environment, SiteClients& clients,
                             bool may_be_ended, std::function<void()> done)
    : env_(environment), clients_(clients), may_be_ended_(may_be_ended), done_(std::move(done)) {
  std::vector<wire::Update> history = old_history(env_.config);
  steps_ = steps_after(history, env_.new_state_machine());
  env_.checker.expect_restore(std::move(history));
}

void RestoredStart::send_step() {
  clients_.restore(steps_.front().SerializeAsString(),
                   [this](const Result<Bytes>& result) { on_result(result); });
}

// A step whose outcome is unknown is repeated.
void RestoredStart::on_result(const Result<Bytes>& result) {
  using Progress = wire::RestoreProgress;
  if (!result) return send_step();
  const Progress::Phase expected = steps_.size() == 1 ? Progress::DONE : Progress::UNDER_WAY;
  Progress progress;
  const bool is_taken = progress.ParseFromString(*result) && progress.phase() == expected &&
                        progress.next() == steps_.front().number() + 1;
  if (!is_taken && !may_be_ended_) {
    env_.checker.violation("restore: the cluster refuses a step: " + progress.error());
  }
  steps_.pop_front();
  is_taken && !steps_.empty() ? send_step() : done_();
}

}  // namespace steward::sim
