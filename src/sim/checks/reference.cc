#include "sim/checks/reference.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/probe.h"
#include "crypto/sha256.h"
#include "service/built_in.h"
#include "sim/checks/history_check.h"
#include "sim/checks/naive_account.h"
#include "sim/checks/naive_store.h"
#include "wire/epoch.pb.h"
#include "wire/pack.h"
#include "wire/restore.pb.h"
#include "wire/sessions.h"
#include "wire/signing.h"
#include "wire/write_window.h"

namespace steward::sim {
namespace {

// It is part of Feature::kRecords, and shows in results because no script runs during the move.
constexpr std::uint64_t kBytesMovedAfterBatch = 128 << 10;

BuiltInService& store_in(StateMachine& service) {
  auto* account = dynamic_cast<NaiveAccount*>(&service);
  return account != nullptr ? account->store() : dynamic_cast<BuiltInService&>(service);
}

// Whether as many members have signed as the change waits for.
bool is_ready(const wire::AllReady& ready, const Bytes& pending) {
  wire::Change change;
  if (pending.empty() || !change.ParseFromString(pending)) return false;
  const auto& absent = ready.has_absent() ? ready.absent().keys() : change.absent();
  const auto is_awaited = [&](const Bytes& key) { return std::ranges::count(absent, key) == 0; };
  std::ptrdiff_t awaited = 0;
  for (const wire::KeysOfSite& site : change.next().sites()) {
    awaited += std::ranges::count_if(site.servers(), is_awaited) +
               std::ranges::count_if(site.executors(), is_awaited);
  }
  return ready.signatures_size() == awaited;
}

// It tries each server's time, and counts the servers and sites that have reached it.
UnixMs latest_of_quorum(const std::map<Bytes, UnixMs>& times, const ClusterConfig& config,
                        const crypto::KeyDirectory& keys) {
  UnixMs latest = 0;
  for (const auto& [unused, time] : times) {
    std::map<SiteId, std::uint32_t> reached;
    for (const auto& [key, other] : times) {
      if (const auto server = keys.find_server(key); server && other >= time) {
        ++reached[server->site];
      }
    }
    std::uint32_t holders = 0;
    std::uint32_t servers = 0;
    std::uint32_t sites = 0;
    for (SiteId site = 0; site < config.sites.size(); ++site) {
      holders += config.sites[site].holders().peers;
      servers += reached[site];
      sites += reached[site] >= config.sites[site].holders().one_correct() ? 1U : 0U;
    }
    if (sites >= config.quorums().one_correct() && servers >= std::min(holders, 2U)) {
      latest = std::max(latest, time);
    }
  }
  return latest;
}

}  // namespace

Reference::Reference(std::shared_ptr<const crypto::KeyDirectory> keys,
                     std::unique_ptr<StateMachine> service,
                     const state::ClientTable::Limits& limits)
    : keys_(std::move(keys)), service_(std::move(service)), limits_(limits) {
  set_rules(Rules(keys_->rules));
  name_clients();
}

void Reference::set_rules(Rules rules) {
  service_->set_rules(rules.number());
  if (!std::exchange(rules_, rules).has(Feature::kRecords) && rules.has(Feature::kRecords)) {
    service_->use_records(Records::in_memory());
  }
}

void Reference::begin_epoch(std::shared_ptr<const crypto::KeyDirectory> keys) {
  keys_ = std::move(keys);
  epoch_id_ = keys_->epoch_id;
  change_serial_ = 0;
  pending_.clear();
  supported_.clear();
  turns_.clear();
  action_serial_ = 0;
  approved_.clear();
  action_turns_.clear();
  name_clients();
}

void Reference::set_accountability(bool is_kept, std::uint32_t epoch) {
  auto* account = dynamic_cast<NaiveAccount*>(service_.get());
  if (account == nullptr || account->is_kept() == is_kept) return;
  is_kept ? account->start(epoch) : account->stop();
  restore_id_.clear();
}

// Rules and histories know clients by their names.
void Reference::name_clients() {
  ClientNames names;
  for (std::size_t i = 0; i < keys_->clients.size(); ++i) {
    names.emplace(keys_->clients[i], keys_->client_name(i));
  }
  built_in_of(*service_).name_clients(names);
  built_in_of(*service_).set_roles(steward::roles_in(*keys_));
  if (history_ != nullptr) history_->name_clients(names);
}

// Only the clients of the first epoch get rules.
void Reference::compare_with(NaiveStore& model) {
  model_ = &model;
  dynamic_cast<NaiveAccount&>(*service_).compare_with(model);
}

void Reference::compare_with(HistoryCheck& check) {
  history_ = &check;
  check.advance_time({dynamic_cast<NaiveAccount&>(*service_).store().time()});
  name_clients();
  dynamic_cast<NaiveAccount&>(*service_).compare_with(check);
}

void Reference::compare_with(CollectionCheck& check) {
  collections_ = &check;
  dynamic_cast<NaiveAccount&>(*service_).compare_with(check);
}

void Reference::begin_batch() {
  may_have_ended_ = false;
  (void)service_->collect();  // keeps the list of changed pages short
  built_in_of(*service_).begin_batch();
}

void Reference::end_batch() {
  if (has_deadlines()) built_in_of(*service_).remove_expired();
  if (rules_.has(Feature::kRecords) && service_->unmoved_bytes() > 0) {
    service_->move_to_records(kBytesMovedAfterBatch);
  }
  if (history_ != nullptr) history_->end_batch(dynamic_cast<NaiveAccount&>(*service_).store());
}

bool Reference::has_deadlines() const { return built_in_of(*service_).has_deadlines(); }

// The service hears only the latest time, because a step in between would shift the sweeps of
// followers.
void Reference::report_clock(Sequence sequence, const wire::Update& report,
                             const ClusterConfig& config, const crypto::KeyDirectory& keys) {
  if (!is_next_of_session(report)) return;
  record(sequence, report);
  if (const Rules named(report.raise_rules()); !rules_.includes(named)) return raise(named);
  clocks_[report.client()] = report.clock_ms();
  const auto waiting = waiting_stamps_.find(report.client());
  if (report.stamp_ms() > 0 &&
      (waiting == waiting_stamps_.end() || report.clock_ms() < waiting->second.first)) {
    waiting_stamps_[report.client()] = {report.clock_ms(), std::min(report.stamp_ms(), agreed_)};
  }
  const UnixMs agreed = latest_of_quorum(clocks_, config, keys);
  if (ticks_ && !first_tick_ && agreed > agreed_) first_tick_ = agreed;
  agreed_ = std::max(agreed_, agreed);
  built_in_of(*service_).advance_time({agreed, settled_});
  std::erase_if(waiting_stamps_, [this](const auto& one) {
    const auto [clock, stamp] = one.second;
    if (clock <= agreed_ + 2000) stamps_[one.first] = std::max(stamps_[one.first], stamp);
    return clock <= agreed_ + 2000;
  });
  settled_ = std::max(settled_, latest_of_quorum(stamps_, config, keys));
}

bool Reference::misses_service(const wire::Update& update) {
  const bool is_barrier = update.is_barrier() && rules_.has(Feature::kReadBarriers);
  const bool has_window = update.margin_ms() > 0 && rules_.has(Feature::kWriteWindows);
  const bool tells_time = update.is_read() ? !update.nonce().empty() : update.approves();
  if ((is_barrier || has_window || tells_time) && !std::exchange(ticks_, true)) {
    for (auto& [server, clock] : clocks_) clock = std::min(clock, agreed_);
  }
  if (is_barrier || !has_window) return is_barrier;
  const bool is_late =
      first_tick_ && agreed_ > std::max(update.stamp_ms(), *first_tick_) + update.margin_ms();
  return is_late || agreed_ + update.margin_ms() < update.stamp_ms() ||
         !has_room_for_result(update);
}

std::size_t Reference::Client::awaited_bytes(const std::optional<Bytes>& origin) const {
  std::size_t bytes = 0;
  for (const auto& [id, session] : sessions) {
    if (!origin || session.origin == *origin) bytes += session.awaited_bytes;
  }
  return bytes;
}

bool Reference::has_room_for_result(const wire::Update& update) {
  Client& client = clients_.at(update.client());
  if (3 * client.awaited_bytes() <= 2 * limits_.awaited_bytes) return true;
  for (auto& [id, session] : client.sessions) {
    if (std::max(agreed_, update.stamp_ms()) > session.executed_at + 60'000) {
      session.awaited_bytes = 0;
    }
  }
  const std::size_t thirds =
      24 * client.awaited_bytes(update.origin()) > limits_.awaited_bytes ? 2 : 3;
  return 3 * client.awaited_bytes() <= thirds * limits_.awaited_bytes;
}

void Reference::await_result(const wire::Update& update, const Bytes& result) {
  Client& client = clients_.at(update.client());
  const std::size_t bytes =
      result.size() + (update.margin_ms() > 0 ? wire::TimedResult::kHeaderBytes : 0);
  if (!rules_.has(Feature::kAwaitedResults) || update.is_read() ||
      bytes <= limits::kSmallResultBytes || client.awaited_bytes() > limits_.awaited_bytes) {
    return;
  }
  client.sessions.at(update.session()).awaited_bytes = bytes;
}

void Reference::forget_acknowledged(const wire::Update& update) {
  for (auto& [id, session] : clients_.at(update.client()).sessions) {
    const bool is_acknowledged =
        id == update.session() || session.sequence <= update.acknowledged();
    if (is_acknowledged && session.origin == update.origin()) session.awaited_bytes = 0;
  }
}

bool Reference::is_next_of_session(const wire::Update& update) {
  const Client& client = clients_[update.client()];
  const auto known = client.sessions.find(update.session());
  const bool is_new = known == client.sessions.end();
  if (is_new && update.session() <= client.expired_up_to) return false;
  return update.timestamp() == (is_new ? 0 : known->second.timestamp) + 1;
}

void Reference::record(Sequence sequence, const wire::Update& update) {
  Client& client = clients_.at(update.client());
  if (!client.sessions.contains(update.session()) && client.sessions.size() == limits_.sessions) {
    const auto oldest = std::ranges::min_element(
        client.sessions, {}, [](const auto& entry) { return entry.second.sequence; });
    client.expired_up_to = std::max(client.expired_up_to, oldest->first);
    client.sessions.erase(oldest);
  }
  client.sessions[update.session()] = {update.timestamp(), sequence, update.origin(), 0, agreed_};
}

bool Reference::takes_restore() const {
  if (!rules_.has(Feature::kRestoreIntoEmptyStore)) return is_new_;
  if (keys_->operators_needed > 1) return false;
  const auto* account = dynamic_cast<const NaiveAccount*>(service_.get());
  return service_->size() == 0 && (account == nullptr || !account->has_writes());
}

void Reference::take_restore_step(const wire::Update& update) {
  wire::RestoreStep step;
  if (!new_service_ || !step.ParseFromString(update.payload()) || !takes_restore()) return;
  if (step.cancels()) restore_id_.clear();
  if (step.id().empty()) return;
  if (step.number() == 0 && step.id() != restore_id_) {
    restore_id_ = step.id();
    next_restore_step_ = 0;
  }
  if (step.id() != restore_id_ || step.number() != next_restore_step_) return;
  ++next_restore_step_;
  if (!step.has_end()) return;
  const wire::RestoreEnd& end = step.end();
  const bool is_chosen = rules_.has(Feature::kChosenRestoreRules) && end.has_seen_rules_version();
  const BuiltInService& store = store_in(*service_);
  const std::uint64_t seen_edits = end.seen_rules_version();
  if (is_chosen && seen_edits != store.signal(wire::Signal::kPermissions)) {
    return restore_id_.clear();
  }
  restore(is_chosen && end.takes_snapshots_rules());
}

// The simulated snapshot has no access rules.
void Reference::restore(bool takes_snapshots_rules) {
  std::unique_ptr<StateMachine> fresh = new_service_();
  auto* account = dynamic_cast<NaiveAccount*>(fresh.get());
  if (const auto* own = dynamic_cast<NaiveAccount*>(service_.get()); own && account) {
    // The servers cannot read a snapshot of the other form.
    if (own->is_kept() != account->is_kept()) return restore_id_.clear();
    account->continue_numbers_of(*own);
  }
  const std::unique_ptr<StateMachine> replaced = std::exchange(service_, std::move(fresh));
  set_rules(std::exchange(rules_, Rules::oldest()));
  name_clients();
  for (const wire::Update& old : restored_) {
    service_->apply_from({old.client(), old.SerializeAsString()}, old.payload());
  }
  built_in_of(*service_).begin_batch();
  if (rules_.has(Feature::kRestoreIntoEmptyStore)) {
    store_in(*service_).continue_after_restore(
        store_in(*replaced).lasting_state(),
        takes_snapshots_rules ? RulesOf::kSnapshot : RulesOf::kCluster);
  }
  if (model_ != nullptr) model_->restored(takes_snapshots_rules, rules_);
  if (model_ != nullptr) compare_with(*model_);
  if (collections_ != nullptr) compare_with(*collections_);
  if (history_ != nullptr) compare_with(*history_);
  restore_id_.clear();
  is_new_ = false;
}

bool Reference::has_enough_operators(const Bytes& sender, const wire::ChangeStep& step,
                                     bool withdraws) {
  if (keys_->operators_needed == 1 || !rules_.has(Feature::kOwnProposals)) return true;
  const Bytes& change = step.propose().change();
  const bool is_repeated = supported_.contains(sender) && supported_.at(sender) == change;
  if (is_repeated || step.propose().signatures(0).key() != sender ||
      step.turn() != turns_[sender]) {
    return false;
  }
  ++turns_[sender];
  supported_[sender] = change;
  const auto same = static_cast<std::size_t>(
      std::ranges::count_if(supported_, [&](const auto& one) { return one.second == change; }));
  if (withdraws && pending_.empty() && same == supported_.size()) supported_.clear();
  return same >= keys_->operators_needed;
}

void Reference::take_change_step(const wire::Update& update) {
  wire::ChangeStep step;
  wire::Change change;
  const bool is_next = step.ParseFromString(update.payload()) &&
                       change.ParseFromString(step.propose().change()) &&
                       change.epoch_id() == epoch_id_ && change.serial() == change_serial_ + 1;
  may_have_ended_ = may_have_ended_ || (step.has_finish() && is_ready(step.finish(), pending_));
  const Bytes& sender = update.client();
  const bool returns = !pending_.empty() && step.propose().change() == pending_ &&
                       step.propose().signatures(0).key() == sender &&
                       step.turn() == turns_[sender];
  if (returns) {
    ++turns_[sender];
    supported_.erase(sender);
  }
  if (!is_next || !has_enough_operators(sender, step, !change.has_next())) return;
  supported_.clear();
  ++change_serial_;
  pending_ = change.has_next() ? step.propose().change() : Bytes();
}

bool Reference::needs_approval(const Bytes& client) const {
  return keys_->operators_needed > 1 && keys_->is_operator(client) &&
         rules_.has(Feature::kApprovals);
}

std::optional<Bytes> Reference::take_action_step(const wire::Update& update) {
  const Bytes& sender = update.client();
  wire::ActionStep step;
  if (!step.ParseFromString(update.payload()) || step.turn() != action_turns_[sender])
    return std::nullopt;
  const Bytes& encoded = step.approve().action();
  wire::Action action;
  const bool is_next = action.ParseFromString(encoded) && action.epoch_id() == epoch_id_ &&
                       action.serial() == action_serial_ + 1;
  const Bytes statement = wire::action_statement(keys_->cluster_id().view(), encoded);
  const bool approves =
      is_next && keys_->signatures->verify(sender, statement, step.approve().signature());
  if (!approves && !step.withdraws()) return std::nullopt;
  ++action_turns_[sender];
  approved_[sender] = encoded;
  const auto same =
      std::ranges::count_if(approved_, [&](const auto& one) { return one.second == encoded; });
  if (!approves || std::cmp_less(same, keys_->operators_needed)) return std::nullopt;
  approved_.clear();
  ++action_serial_;
  return service_->apply_from({sender, encoded, true}, action.payload());
}

void Reference::raise(Rules rules) {
  is_new_ = false;
  if (!rules_.has(Feature::kRestoreIntoEmptyStore)) restore_id_.clear();
  if (may_have_ended_) return;
  probe<"cluster version grows">();
  if (!epoch_id_.empty()) probe<"cluster version grows after a change">();
  if (!pending_.empty() || !supported_.empty()) ++change_serial_;
  pending_.clear();
  supported_.clear();
  set_rules(rules);
}

std::optional<Bytes> Reference::execute(Sequence sequence, const wire::Update& update,
                                        BytesView encoded, bool is_read_only) {
  if (!is_next_of_session(update)) return std::nullopt;
  forget_acknowledged(update);
  const bool is_passed_over = misses_service(update);
  record(sequence, update);
  if (needs_approval(update.client())) joint_since_.try_emplace(update.client(), sequence);
  if (update.approves() && keys_->is_operator(update.client())) return take_action_step(update);
  if (update.restores() && keys_->is_operator(update.client())) {
    take_restore_step(update);
    return std::nullopt;
  }
  if (is_passed_over) return std::nullopt;
  is_new_ = false;
  if (!rules_.has(Feature::kRestoreIntoEmptyStore)) restore_id_.clear();
  std::optional<Bytes> result = execute_other(update, encoded, is_read_only);
  if (result) await_result(update, *result);
  if (!restore_id_.empty() && !takes_restore()) restore_id_.clear();
  return result;
}

std::optional<Bytes> Reference::execute_other(const wire::Update& update, BytesView encoded,
                                              bool is_read_only) {
  if (is_read_only) return Bytes();
  if (update.reconfigures() && keys_->is_operator(update.client())) {
    take_change_step(update);
    return std::nullopt;
  }
  // In old logs an operator raises the version. No simulated one asks for a later version.
  if (wire::raises_rules(update) && keys_->is_operator(update.client())) return std::nullopt;
  if (!update.packed() || !rules_.has(Feature::kPacks)) {
    const bool acts_alone = keys_->is_operator(update.client()) && !needs_approval(update.client());
    return service_->apply_from({update.client(), encoded, acts_alone}, update.payload());
  }
  Bytes results;
  std::uint32_t number = 0;
  for (const BytesView part : wire::parts_of(update.payload())) {
    Bytes name = crypto::sha256(encoded).str();
    append_u32(name, number++);
    append_framed(results, service_->apply_from({update.client(), name}, part));
    if (service_->took_long() || results.size() >= wire::kEnoughResultBytes) break;
  }
  return results;
}

}  // namespace steward::sim
