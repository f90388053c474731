#include "recordings/player.h"

#include <map>
#include <utility>

#include "crypto/ed25519.h"
#include "crypto/sha256.h"
#include "process/service_setup.h"
#include "storage/records/tree.h"
#include "wire/batch.h"

namespace steward::recordings {
namespace {

std::shared_ptr<const crypto::KeyDirectory> make_keys(Rules version, const Settings& settings) {
  auto keys = std::make_shared<crypto::KeyDirectory>();
  keys->sites.emplace_back().servers = {signer_of(kServer).public_key()};
  for (const std::string_view name : {kOperator, kSecondOperator, kGateway, kOtherGateway}) {
    keys->clients.push_back(signer_of(name).public_key());
    keys->client_names.emplace_back(name);
  }
  keys->operators = {signer_of(kOperator).public_key(), signer_of(kSecondOperator).public_key()};
  keys->rules = version.number();
  keys->signatures = std::make_shared<crypto::Ed25519Verifier>();
  keys->first_id = crypto::sha256("the recorded cluster");
  keys->operators_needed = settings.operators_needed;
  return keys;
}

}  // namespace

const crypto::Signer& signer_of(std::string_view member) {
  static std::map<std::string, std::unique_ptr<crypto::Signer>> signers;
  auto& signer = signers[std::string(member)];
  if (!signer) signer = std::move(*crypto::Ed25519Signer::from_seed(crypto::sha256(member).view()));
  return *signer;
}

Player::Player(Rules version, const Settings& settings)
    : settings_(settings), keys_(make_keys(version, settings)) {
  start();
}

void Player::start() {
  ClusterConfig config;
  config.accountability.enabled = settings_.has_graph;
  config.accountability.history = settings_.history;
  config.accountability.memory_bytes = settings_.memory_bytes;
  std::unique_ptr<StateMachine> service = process::make_service(config, *keys_, 0);
  StateMachine& started = *service;
  const state::ClockQuorums clocks{.sites = {{keys_->sites.front().servers}}};
  execution_.emplace(std::move(service), pages_, keys_, state::ClientTable::Limits(), std::nullopt,
                     clocks);
  // A service gets its records when this feature begins, which a forced feature never does.
  if (Rules::oldest().has(Feature::kRecords)) {
    started.use_records(Records(records::Tree(pages_.forest())));
  }
}

Outcome Player::play(const std::vector<Bytes>& updates) {
  execution_->execute(execution_->executed() + 1, wire::make_batch(updates));
  Outcome outcome;
  for (wire::Reply& reply : execution_->take_replies()) {
    outcome.answers.push_back({reply.session(), static_cast<std::uint32_t>(reply.outcome()),
                               std::move(*reply.mutable_result())});
  }
  outcome.digest = execution_->checkpoint().str();
  outcome.is_compared = !execution_->pages().take_digests().empty();
  return outcome;
}

bool Player::restart() {
  start();
  return execution_->pages().load();
}

}  // namespace steward::recordings
