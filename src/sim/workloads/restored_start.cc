#include "sim/workloads/restored_start.h"

#include <utility>

#include "common/probe.h"
#include "server/state/backup/restore_steps.h"
#include "server/state/execution.h"
#include "server/state/transfer/state_donor.h"
#include "service/access/access.pb.h"
#include "service/built_in.h"
#include "service/exchange/exchange.h"
#include "service/request/kv.pb.h"
#include "sim/checks/naive_account.h"
#include "wire/batch.h"

namespace steward::sim {
namespace {

constexpr BytesView kOldHashKey = "the old hash key";
constexpr std::size_t kSmallStepBytes = 2 << 10;  // makes about twenty steps
constexpr std::uint64_t kOldKeys = 24;
constexpr BytesView kIdOfOutdatedChoice = "chosen under other rules";

// The first keys are the users' counters, and the values of the others grow beyond a step.
std::vector<wire::Update> old_history(const ClusterConfig& config) {
  std::vector<wire::Update> updates(kOldKeys);
  for (std::uint64_t i = 0; i < kOldKeys; ++i) {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    command.add_args("SET");
    command.add_args("c" + std::to_string(i));
    command.add_args(i < kOldKeys / 2 ? std::to_string(1000 * (i + 1)) : Bytes(5 * i * i, 'v'));
    Bytes payload = kv::payload_of(request, {.is_tracked = config.accountability.enabled});
    updates[i].set_client(Bytes(32, 'o'));
    updates[i].set_session(1);
    updates[i].set_timestamp(i + 1);
    updates[i].set_payload(std::move(payload));
  }
  return updates;
}

std::deque<wire::RestoreStep> steps_after(const std::vector<wire::Update>& history,
                                          std::unique_ptr<StateMachine> service,
                                          std::size_t step_bytes) {
  built_in_of(*service).adopt_hash_key(kOldHashKey);
  state::PageSet pages;
  state::Execution execution(std::move(service), pages);
  for (const wire::Update& update : history) {
    wire::SignedUpdate outer;
    outer.set_update(update.SerializeAsString());
    execution.execute(execution.executed() + 1, wire::make_batch({outer.SerializeAsString()}));
  }
  const state::Pages snapshot = execution.pages().shared();
  state::RestoreSteps steps(execution.digest(), Bytes(kOldHashKey), step_bytes);
  state::SnapshotWalk walk(execution.digest(), steps.visitor());
  while (!walk.is_complete()) {
    const bool has_advanced = walk.take(state::answer_request(walk.request(), snapshot));
    STEWARD_CHECK(has_advanced);
  }
  steps.finish();
  return steps.take();
}

Bytes operators_command(std::initializer_list<const char*> words) {
  kv::Request request;
  kv::Command& command = *request.add_commands();
  for (const char* word : words) command.add_args(word);
  return request.SerializeAsString();
}

}  // namespace

RestoredStart::RestoredStart(const Environment& environment, SiteClients& clients,
                             bool may_be_ended, std::optional<Random> earlier_use,
                             std::function<void()> done)
    : env_(environment), clients_(clients), may_be_ended_(may_be_ended), done_(std::move(done)) {
  std::vector<wire::Update> history = old_history(env_.config);
  const NewStateMachine new_service = [&env = env_] {
    return env.new_state_machine(env.config, *env.keys.directory, 0);
  };
  if (earlier_use) {
    add_earlier_use(*earlier_use, steps_after(history, new_service(), kSmallStepBytes - 1));
  }
  for (const auto& step : steps_after(history, new_service(), kSmallStepBytes)) {
    add_step(step);
  }
  if (earlier_use) {
    actions_.emplace_back([this] {
      probe<"snapshot restored after earlier updates">();
      env_.events.after(Duration(0), [this] { go_on(true); });
    });
    add_update(operators_command({"WATCH", "after"}));  // Its version must be a new one.
  }
  if (takes_snapshots_rules_) {
    kv::Request question;  // The checker compares the rules in its answer.
    question.set_rules_order("");
    add_update(question.SerializeAsString());
  }
  env_.checker.expect_restore(std::move(history), [is_kept = env_.config.accountability.enabled] {
    auto account = std::make_unique<NaiveAccount>(is_kept);
    account->store().adopt_hash_key(kOldHashKey);  // It decides the order of members.
    return account;
  });
}

// With accountability, no write may precede a restore.
void RestoredStart::add_earlier_use(Random& random,
                                    const std::deque<wire::RestoreStep>& other_steps) {
  const auto sometimes = [&random] { return random.below(2) == 0; };
  const bool may_write = !env_.config.accountability.enabled;
  add_update(operators_command({"WATCH", "before"}));
  if (sometimes()) {
    kv::Request limit;
    limit.set_new_maxmemory(std::uint64_t{1} << 40);
    add_update(limit.SerializeAsString());
  }
  if (may_write && sometimes()) {
    add_update(operators_command({"SET", "c0", "1"}));
    add_update(operators_command({"DEL", "c0"}));
  }
  if (env_.checker.rules().has(Feature::kChosenRestoreRules) && sometimes()) {
    add_rules_to_choose(sometimes());
  }
  wire::RestoreStep note;
  note.set_notes_history(true);
  if (sometimes()) add_step(note);
  if (sometimes()) return;
  if (may_write && sometimes()) {
    for (const wire::RestoreStep& step : other_steps) add_step(step);
    return add_update(operators_command({"FLUSHALL"}));
  }
  add_step(other_steps[0]);
  add_step(other_steps[1]);
  wire::RestoreStep cancel;
  cancel.set_cancels(true);
  if (sometimes()) add_step(cancel);
}

// The cluster gets a user and a confined key, and must then refuse a choice that was made under
// other rules.
void RestoredStart::add_rules_to_choose(bool takes_snapshots) {
  kv::RulesOrder order;
  kv::RuleEdit& edit = *order.add_edits();
  edit.set_name("earlier");
  edit.add_words("reset");
  (*order.add_edits() = edit).set_of_client(true);
  kv::Request request;
  request.set_rules_order(order.SerializeAsString());
  add_update(request.SerializeAsString());
  wire::RestoreStep outdated;
  outdated.set_id(Bytes(kIdOfOutdatedChoice));
  outdated.mutable_end()->set_digest(crypto::Digest{}.str());
  outdated.mutable_end()->set_seen_rules_version(UINT64_MAX);
  add_step(outdated);
  takes_snapshots_rules_ = takes_snapshots;
}

void RestoredStart::add_update(const Bytes& request) {
  const Bytes payload = kv::payload_of(request, {.is_tracked = env_.config.accountability.enabled});
  actions_.emplace_back([this, payload] {
    clients_.submit(payload, [this](const Result<Bytes>& result) { go_on(result.ok()); });
  });
}

void RestoredStart::add_step(const wire::RestoreStep& step) {
  actions_.emplace_back([this, step, choice = takes_snapshots_rules_] {
    wire::RestoreStep sent = step;
    sent.set_asks_for_rules(choice.has_value());
    if (choice && step.has_end()) {
      sent.mutable_end()->set_seen_rules_version(seen_rules_version_);
      sent.mutable_end()->set_takes_snapshots_rules(*choice);
    }
    clients_.restore(sent.SerializeAsString(), [this, step](const Result<Bytes>& result) {
      result ? on_step_result(step, *result) : go_on(false);
    });
  });
}

void RestoredStart::act() { actions_.empty() ? done_() : actions_.front()(); }

void RestoredStart::go_on(bool is_finished) {
  if (is_finished) actions_.pop_front();
  act();
}

void RestoredStart::on_step_result(const wire::RestoreStep& step, const Bytes& result) {
  using Progress = wire::RestoreProgress;
  const Progress::Phase expected = step.has_end() ? Progress::DONE : Progress::UNDER_WAY;
  Progress progress;
  const bool is_taken = progress.ParseFromString(result) && progress.phase() == expected &&
                        progress.next() == step.number() + 1;
  kv::RuleSet rules;
  if (rules.ParseFromString(progress.access_rules())) seen_rules_version_ = rules.version();
  const bool is_outdated = step.id() == kIdOfOutdatedChoice;
  if (is_outdated && is_taken && !clients_.is_deceived()) {
    env_.checker.violation("restore: the cluster follows an outdated choice of access rules");
  }
  if (is_taken || is_outdated || step.id().empty()) return go_on(true);
  if (!may_be_ended_) {
    env_.checker.violation("restore: the cluster refuses a step: " + progress.error() +
                           progress.obstacle());
  }
  done_();
}

}  // namespace steward::sim
