#include "sim/world.h"

#include <utility>

#include "service/audit/audited_service.h"
#include "service/audit/store_without_graph.h"
#include "service/store/kv_store.h"
#include "sim/checks/naive_account.h"
#include "sim/exemptions.h"

namespace steward::sim {
namespace {

constexpr Duration kSettleStep{50'000};

// The service's hash table has the same key in every run.
constexpr kv::HashKey kHashKey{};

// Servers run these services.
decltype(Environment::new_state_machine) state_machines(const NewStateMachine& own) {
  return [own](const ClusterConfig& config, const crypto::KeyDirectory& /*keys*/,
               std::uint32_t epoch) -> std::unique_ptr<StateMachine> {
    if (own) return own();
    if (!config.accountability.enabled) return std::make_unique<audit::StoreWithoutGraph>(kHashKey);
    auto store = std::make_unique<kv::KvStore>(kHashKey);
    return std::make_unique<audit::AuditedService>(
        std::move(store), audit::AuditOptions{config.accountability.history,
                                              config.accountability.memory_bytes, epoch});
  };
}

// The checker compares the servers' answers with those of this service.
std::unique_ptr<StateMachine> reference(const ClusterConfig& config, const NewStateMachine& own) {
  if (own) return own();
  return std::make_unique<NaiveAccount>(config.accountability.enabled);
}

}  // namespace

Result<std::unique_ptr<World>> World::make(const ClusterConfig& config,
                                           const WorldOptions& options) {
  auto keys = make_keys(config, options.crypto, options.seed, options.bad_clients, options.rules);
  if (!keys) return keys.error();
  return std::unique_ptr<World>(new World(config, options, std::move(*keys)));
}

World::World(const ClusterConfig& config, const WorldOptions& options, ClusterKeys keys)
    : config_(config),
      runs_store_(!options.service),
      costs_(options.costs),
      tell_(options.tell),
      keys_(std::move(keys)),
      domain_{keys_.directory->cluster_id().str(), config_.epoch},
      random_(options.seed),
      checker_(keys_.directory, domain_, reference(config_, options.service), options.table),
      network_(
          config_, events_, random_.fork(),
          [this](ServerId from, ServerId to, const Frame& f) {
            cluster_.deliver(from, to, f, epoch_driver_.receiver_of(from, to, *f));
          },
          [this](ServerId from, ServerId to, const Frame& f) {
            Machine* receiver = epoch_driver_.receiver_of(from, to, *f);
            if (receiver != nullptr) receiver->receive_damaged(from, f);
          }),
      ambushes_(
          config_, events_, [this](const Fault& fault) { inject(fault); },
          [this](const std::string& what) { tell(what); }),
      cores_(options.cores),
      environment_{config_,
                   keys_,
                   domain_,
                   costs_,
                   events_,
                   trace_,
                   checker_,
                   ambushes_,
                   state_machines(options.service),
                   {},
                   [this](Machine& host, step::Then then) { supervisor_.on_end(host, then); },
                   [this](const epochs::Chain& chain) -> Checker& {
                     return epoch_driver_.checker_of(chain);
                   },
                   [this](Machine& asker, const step::Question& question) {
                     epoch_driver_.ask_as_member(asker, question);
                   },
                   options.table,
                   options.skips_spare_votes,
                   options.admission,
                   options.throttles,
                   options.bad_client_bytes,
                   options.cores > 0 ? &cores_ : nullptr,
                   options.clocks,
                   options.is_founded},
      cluster_(environment_, network_, random_, options.disk,
               [this](const Machine& from, const step::ToClient& message) {
                 if (epoch_driver_.carry_answer(from, message)) return;
                 client_pool_.carry_to_client(from, message);
               }),
      client_pool_(environment_, network_, cluster_, options),
      supervisor_(events_, random_, cluster_, client_pool_),
      corruption_(environment_, cluster_, client_pool_, options),
      disk_faults_(environment_, random_, cluster_, supervisor_, corruption_),
      faults_(environment_, network_, cluster_, client_pool_, supervisor_, corruption_,
              disk_faults_),
      epoch_driver_(environment_, network_, cluster_, client_pool_, supervisor_, disk_faults_) {
  if (options.testbed) network_.use_testbed(*options.testbed);
  if (tell_) {
    environment_.tell = [this](const std::string& who, const std::string& what) {
      tell(who + " " + what);
    };
    checker_.on_violation([this](const std::string& what) { tell("VIOLATION " + what); });
  }
  network_.lose([this](ServerId from, ServerId to, const Bytes& frame) {
    return ambushes_.withholds(from, to, frame);
  });
  for (const auto& [id, machine] : machines()) supervisor_.start(*machine);
  cluster_.start_sampling();
  if (options.closes_connections) cluster_.watch_connections();
}

void World::stop_clients() {
  if (reconfigurer_) reconfigurer_->stop();
  client_pool_.stop();
}

bool World::settle(Duration bound) {
  const auto is_settled = [this] {
    return !checker_.has_deadlines() && client_pool_.idle() &&
           (!reconfigurer_ || reconfigurer_->is_idle()) && epoch_driver_.servers_are_settled();
  };
  if (client_pool_.has_followers()) bound += exemptions::kTimeForFollowersToRest;
  const Duration end = events_.now() + bound;
  while (!is_settled()) {
    if (events_.now() >= end) {
      checker_.violation(
          "liveness: after " + std::to_string(bound.count() / 1'000'000) +
          " s without faults clients still wait, servers still differ or keys have not expired");
      return false;
    }
    epoch_driver_.supply_chain_files();
    run_for(kSettleStep);
  }
  cluster_.check_states();
  return true;
}

Reconfigurer& World::reconfigurer() {
  if (reconfigurer_) return *reconfigurer_;
  epoch_driver_.expect_changes();
  reconfigurer_ = std::make_unique<Reconfigurer>(*this, random_.fork());
  return *reconfigurer_;
}

}  // namespace steward::sim
