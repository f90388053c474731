// For tests: the replicated state of a key-value store, whose only client is an operator.
#pragma once

#include <memory>
#include <utility>

#include "server/state/backup/restore_steps.h"
#include "server/state/execution.h"
#include "server/state/transfer/state_donor.h"
#include "service/audit/audited_service.h"
#include "service/exchange/provenance.h"
#include "service/request/kv.pb.h"
#include "service/store/kv_store.h"
#include "wire/batch.h"

namespace steward::state::testing {

struct KvState {
  static constexpr BytesView kOperator = "the operator of the test cluster";

  explicit KvState(std::uint8_t key, bool accounts = false, Rules rules = Rules::newest())
      : KvState(key, accounts, make_keys(rules)) {}
  KvState(std::uint8_t key, bool accounts, std::shared_ptr<const crypto::KeyDirectory> keys)
      : hash_key{key}, is_audited(accounts), execution(make_service(), pages, std::move(keys)) {}

  Bytes order(BytesView payload, bool restores = false, BytesView client = kOperator) {
    wire::Update update;
    update.set_payload(Bytes(payload));
    update.set_restores(restores);
    return order(update, client);
  }
  Bytes order(const wire::Update& update, BytesView client = kOperator) {
    execution.execute(execution.executed() + 1, wire::make_batch({next_item(update, client)}));
    return execution.take_replies().at(0).result();
  }
  Bytes next_item(wire::Update update, BytesView client = kOperator) const {
    update.set_client(Bytes(client));
    update.set_session(execution.executed() + 1);
    update.set_timestamp(1);
    wire::SignedUpdate outer;
    outer.set_update(update.SerializeAsString());
    return outer.SerializeAsString();
  }
  wire::RestoreProgress restore(const wire::RestoreStep& step) {
    wire::RestoreProgress progress;
    progress.ParseFromString(order(step.SerializeAsString(), true));
    return progress;
  }

  void set(BytesView key, BytesView value) { order(request({"SET", key, value}, true)); }
  Bytes get(BytesView key) const {
    Bytes result = execution.service().read(kOperator, request({"GET", key}, false));
    if (is_audited) result = audit::Provenance().result(result).value();
    kv::Response response;
    response.ParseFromString(result);
    return response.values(0).bulk();
  }

  // Walks through its present state, as a server gives it.
  void walk(SnapshotWalk::Visitor visitor, std::size_t answer_bytes = 4 << 10) {
    const Pages held = execution.pages().shared();
    SnapshotWalk walk(execution.digest(), std::move(visitor));
    while (!walk.is_complete()) {
      const bool has_advanced = walk.take(answer_request(walk.request(), held, answer_bytes));
      STEWARD_CHECK(has_advanced);
    }
  }
  std::deque<wire::RestoreStep> steps(std::size_t step_bytes = 3000) {
    RestoreSteps made(execution.digest(), Bytes(hash_key.begin(), hash_key.end()), step_bytes);
    walk(made.visitor());
    made.finish();
    return made.take();
  }

  Bytes request(std::initializer_list<BytesView> words, bool is_update) const {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    for (const BytesView word : words) command.add_args(Bytes(word));
    const Bytes payload = request.SerializeAsString();
    return is_audited ? audit::Provenance().request(payload, is_update) : payload;
  }
  std::unique_ptr<StateMachine> make_service() const {
    auto store = std::make_unique<kv::KvStore>(hash_key);
    if (!is_audited) return store;
    return std::make_unique<audit::AuditedService>(std::move(store), audit::AuditOptions{});
  }
  static std::shared_ptr<const crypto::KeyDirectory> make_keys(Rules rules = Rules::newest()) {
    auto keys = std::make_shared<crypto::KeyDirectory>();
    keys->operators = {Bytes(kOperator)};
    keys->rules = rules.number();
    return keys;
  }

  const kv::HashKey hash_key;
  const bool is_audited;
  PageSet pages;
  Execution execution;
};

}  // namespace steward::state::testing
