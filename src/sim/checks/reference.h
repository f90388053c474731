// Executes the agreed history once more, as directly as it can be written. The checker compares
// what clients are told with its results. It shares no code with state::Execution.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "common/features.h"
#include "common/ids.h"
#include "crypto/key_directory.h"
#include "server/state/client_table.h"
#include "steward/cluster_config.h"
#include "steward/state_machine.h"
#include "wire/client.pb.h"

namespace steward::sim {

class CollectionCheck;
class HistoryCheck;
class NaiveStore;

class Reference {
 public:
  // `service` is fresh, and of the kind that the servers run.
  Reference(std::shared_ptr<const crypto::KeyDirectory> keys, std::unique_ptr<StateMachine> service,
            const state::ClientTable::Limits& limits);

  void begin_epoch(std::shared_ptr<const crypto::KeyDirectory> keys);
  // The epoch with this number, which is about to begin, keeps the Accountability Graph or not.
  void set_accountability(bool is_kept, std::uint32_t epoch);
  // The model hears of all that the key-value store executes from now on.
  void compare_with(NaiveStore& model);
  void compare_with(CollectionCheck& check);
  void compare_with(HistoryCheck& check);
  void begin_batch();
  void end_batch();
  // The result, or nullopt for an update that is repeated, out of order, of an expired session, is
  // a barrier, is refused, or is a step of a restore or of a change of the configuration. The step
  // that decides an action has the result of that action.
  // Simulated read-only clients only try to write, so their updates have no effect and an empty
  // result.
  std::optional<Bytes> execute(Sequence sequence, const wire::Update& update, BytesView encoded,
                               bool is_read_only);

  // `config` and `keys` are those of the report's epoch. A report may raise the cluster version.
  void report_clock(Sequence sequence, const wire::Update& report, const ClusterConfig& config,
                    const crypto::KeyDirectory& keys);
  bool has_deadlines() const;
  UnixMs agreed_time() const { return agreed_; }

  // A complete restore gives the state of a new service that has executed these updates.
  void expect_restore(std::vector<wire::Update> history, NewStateMachine new_service) {
    restored_ = std::move(history);
    new_service_ = std::move(new_service);
  }

  Rules rules() const { return rules_; }
  // Whether this key was one of several required operators before that batch.
  bool needed_approval(const Bytes& client, Sequence sequence) const {
    return joint_since_.contains(client) && joint_since_.at(client) < sequence;
  }

 private:
  struct Session {
    std::uint64_t timestamp = 0;
    Sequence sequence = 0;
    Bytes origin = {};
    std::size_t awaited_bytes = 0;
    UnixMs executed_at = 0;
  };
  struct Client {
    std::map<std::uint64_t, Session> sessions;
    std::uint64_t expired_up_to = 0;

    // It counts those of one process, or of all.
    std::size_t awaited_bytes(const std::optional<Bytes>& origin = {}) const;
  };

  void name_clients();
  bool is_next_of_session(const wire::Update& update);
  void record(Sequence sequence, const wire::Update& update);
  void forget_acknowledged(const wire::Update& update);
  std::optional<Bytes> execute_other(const wire::Update& update, BytesView encoded,
                                     bool is_read_only);
  bool misses_service(const wire::Update& update);
  bool has_room_for_result(const wire::Update& update);
  void await_result(const wire::Update& update, const Bytes& result);
  bool takes_restore() const;
  void take_restore_step(const wire::Update& update);
  void restore(bool takes_snapshots_rules);
  void take_change_step(const wire::Update& update);
  bool has_enough_operators(const Bytes& sender, const wire::ChangeStep& step, bool withdraws);
  bool needs_approval(const Bytes& client) const;
  std::optional<Bytes> take_action_step(const wire::Update& update);
  void raise(Rules rules);
  void set_rules(Rules rules);

  std::shared_ptr<const crypto::KeyDirectory> keys_;  // of the newest epoch
  std::unique_ptr<StateMachine> service_;
  NaiveStore* model_ = nullptr;
  CollectionCheck* collections_ = nullptr;
  HistoryCheck* history_ = nullptr;
  const state::ClientTable::Limits limits_;
  Rules rules_ = Rules::oldest();
  std::map<Bytes, Client> clients_;
  std::map<Bytes, UnixMs> clocks_;                             // by server
  std::map<Bytes, UnixMs> stamps_;                             // by server
  std::map<Bytes, std::pair<UnixMs, UnixMs>> waiting_stamps_;  // each after its clock
  UnixMs agreed_ = 0;
  UnixMs settled_ = 0;
  bool ticks_ = false;
  std::optional<UnixMs> first_tick_;
  std::vector<wire::Update> restored_;
  NewStateMachine new_service_;
  Bytes restore_id_;  // It is empty unless a restore is under way.
  std::uint64_t next_restore_step_ = 0;
  bool is_new_ = true;  // The cluster has executed only the steps of an unfinished restore.
  Bytes epoch_id_;
  std::uint64_t change_serial_ = 0;
  bool may_have_ended_ = false;           // This batch has a step that finishes the pending change.
  Bytes pending_;                         // the encoded change, or empty
  std::map<Bytes, Bytes> supported_;      // the change that each operator has signed last
  std::map<Bytes, std::uint64_t> turns_;  // by operator
  std::uint64_t action_serial_ = 0;
  std::map<Bytes, Bytes> approved_;  // the action that each operator has signed last
  std::map<Bytes, std::uint64_t> action_turns_;
  std::map<Bytes, Sequence> joint_since_;
};

}  // namespace steward::sim
