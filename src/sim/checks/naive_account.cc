#include "sim/checks/naive_account.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "crypto/sha256.h"
#include "service/request/watch.h"
#include "sim/checks/history_check.h"
#include "sim/checks/naive_store.h"

namespace steward::sim {
namespace {

constexpr std::uint64_t kMissing = ~std::uint64_t{0};
constexpr std::uint64_t kUpdatesOfGate = 4096;
constexpr std::uint64_t kLargestSegment = 65'536;
// FLUSHALL writes this name, which stands for every key that has no later writer.
constexpr const char* kEveryKey = "(every key)";

std::optional<kv::Request> as_plain(BytesView payload) {
  kv::Request request;
  if (!request.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) return {};
  if (request.commands().empty()) {
    const bool is_order = request.has_new_maxmemory() || request.has_script_order() ||
                          request.has_rules_order() || request.has_messages() ||
                          request.wants_memory() || request.has_work_factor() ||
                          request.has_history_order();
    return is_order ? std::optional(request) : std::nullopt;
  }
  const auto& words = request.commands(0).args();
  const bool has_name = !words.empty() && !words[0].empty() && words[0][0] > ' ';
  return has_name ? std::optional(request) : std::nullopt;
}

// The keys of commands with one of these names.
std::set<Bytes> keys_of(const kv::Request& request, const std::set<Bytes>& names) {
  std::set<Bytes> keys;
  for (const kv::Command& command : request.commands()) {
    if (names.contains(command.args(0)))
      keys.insert(command.args(command.args(0) == "MEMORY" ? 2 : 1));
  }
  return keys;
}

bool has_written(const kv::Command& command, const kv::Value& reply) {
  const Bytes& name = command.args(0);
  if (name == "SET" || name == "MSET" || name == "PSETEX") return reply.has_simple();
  if (name == "FLUSHALL") return reply.has_simple();
  if (name == "INCR") return reply.has_integer();
  if (name == "DEL" || name == "DELIFEQ") return reply.integer() == 1;
  return name == "GETDEL" && reply.has_bulk();
}

std::set<Bytes> keys_written_by(const kv::Command& command) {
  if (command.args(0) == "FLUSHALL") return {kEveryKey};
  if (command.args(0) != "MSET") return {command.args(1)};
  std::set<Bytes> keys;
  for (int i = 1; i < command.args_size(); i += 2) keys.insert(command.args(i));
  return keys;
}

}  // namespace

audit::Dependency NaiveAccount::dependency(std::uint64_t update) const {
  audit::Dependency out;
  out.set_update(first_ + update);
  out.set_digest(updates_[update].digest);
  return out;
}

void NaiveAccount::start(std::uint32_t epoch) {
  is_kept_ = true;
  start_epoch_ = epoch;
  at_start_ = std::make_shared<kv::KvStore>(*store_);
  while (first_ % kLargestSegment != 0) ++first_;
}

void NaiveAccount::stop() {
  is_kept_ = has_gate_of_left_out_ = false;
  first_ += updates_.size();
  under_gates_ = adoptions_ = 0;
  updates_.clear();
  writers_.clear();
  members_ = {};
  marks_.clear();
  left_out_.clear();
}

Bytes NaiveAccount::run_in_store(const Author& author, BytesView payload) {
  const std::uint64_t used_before = store_->memory().used;
  Bytes result = store_->apply_from(author, payload);
  if (collections_ != nullptr) {
    collections_->executed(payload, result, *store_);
    collections_->check_growth(*store_, used_before);
  }
  if (history_ != nullptr) history_->executed(author.client, payload, result);
  if (model_ == nullptr) return result;
  // Only a bad client is an operator without a rule, and it checks that all its writes are refused.
  if (store_->is_joint_operator(author.client) && !model_->has_rule(author.client)) return result;
  model_->executed(author.client, payload, result, store_->time(), store_->rules());
  model_->log_ends_at(store_->signal(wire::Signal::kMessages));
  return result;
}

void NaiveAccount::advance_time(TimeStep step) {
  store_->advance_time(step);
  if (history_ != nullptr) history_->advance_time({store_->time(), step.unsettled});
  if (collections_ != nullptr) collections_->follow(*store_);
}

void NaiveAccount::remove_expired() {
  for (const auto& one : store_->take_expired(kRemovedEachBatch + store_->earned_removals())) {
    members_.forget(one.record.key);
    if (history_ != nullptr) history_->expired(one.record.key);
    if (model_ != nullptr) model_->expired(one.record.key, store_->time());
    if (is_kept_ && !one.messages.empty()) name_sources(one.messages, writers_of({one.record.key}));
  }
  if (has_garbage()) probe<"garbage outlasts a batch">();
  if (collections_ != nullptr) collections_->follow(*store_);
  if (model_ != nullptr) model_->log_ends_at(store_->signal(wire::Signal::kMessages));
}

// Sources take room in the log, and so decide what it drops.
void NaiveAccount::name_sources(audit::Messages messages, const std::set<std::uint64_t>& updates) {
  audit::Response source;
  for (const std::uint64_t update : updates) *source.add_read() = dependency(update);
  source.set_adoptions(adoptions_);
  store_->set_source(messages, source.SerializeAsString());
}

Bytes NaiveAccount::apply_plain(const Author& author, const kv::Request& request) {
  was_refused_ = request.can_track();
  if (was_refused_) {
    kv::Response refusal;
    refusal.set_stop(kv::STOP_NEEDS_TRACKING);
    return refusal.SerializeAsString();
  }
  audit::Request untracked;
  untracked.set_service(request.SerializeAsString());
  untracked.set_read_before(kMissing);
  audit::Response response;
  execute(author, untracked, response);
  return response.service();
}

Bytes NaiveAccount::apply_without_graph(const Author& author, const audit::Request& request) {
  audit::Response response;
  response.set_service(run_in_store(author, request.service()));
  return response.SerializeAsString();
}

// The servers need these gates to name all earlier updates.
void NaiveAccount::add_gates() {
  std::uint64_t without_gate = 0;
  for (; under_gates_ < updates_.size(); ++under_gates_) {
    if (!updates_[under_gates_].is_gate && !left_out_.contains(under_gates_)) ++without_gate;
  }
  const std::uint64_t left_out = std::exchange(has_gate_of_left_out_, true) ? 0 : left_out_.size();
  for (const std::uint64_t count : {without_gate, left_out}) {
    for (std::uint64_t i = 0; i < count; i += kUpdatesOfGate)
      updates_.emplace_back().is_gate = true;
  }
}

Bytes NaiveAccount::apply_from(const Author& author, BytesView payload) {
  was_refused_ = false;
  const std::optional<kv::Request> plain = as_plain(payload);
  if (plain && is_kept_) return apply_plain(author, *plain);
  audit::Request request;
  audit::Response response;
  const bool is_parsed =
      !plain && request.ParseFromArray(payload.data(), static_cast<int>(payload.size()));
  if (!is_kept_) {
    return is_parsed && request.has_service() ? apply_without_graph(author, request)
                                              : run_in_store(author, payload);
  }
  STEWARD_CHECK(is_parsed);
  if (request.has_order()) {
    follow(request.order(), response);
  } else if (request.has_question()) {
    return {};  // whoever asks reads; it was ordered since servers had not come equally far
  } else {
    execute(author, request, response);
  }
  return response.SerializeAsString();
}

void NaiveAccount::execute(const Author& author, const audit::Request& request,
                           audit::Response& response) {
  kv::Request inner;
  STEWARD_CHECK(inner.ParseFromString(request.service()));
  response.set_adoptions(adoptions_);
  if (!keys_of(inner, {"GETANY"}).empty()) return read_any(inner, response);
  const Effect effect = apply_to_store(author, inner);
  std::set<std::uint64_t> read = writers_of(effect.reads);
  read.merge(members_.read_by(effect.steps, effect.reads, effect.writes));
  response.set_service(effect.result);
  if (effect.writes.empty() && store_->last_messages().empty()) {
    for (const std::uint64_t update : read) *response.add_read() = dependency(update);
    if (reads_history_stream(inner)) response.set_read_before(first_ + updates_.size());
    return;
  }
  Update update;
  update.client = Bytes(author.client) + request.user();
  update.digest = read_u64(crypto::sha256(author.update).view(), 0);
  for (const audit::Cell& cell : request.any_of()) {
    std::set<std::uint64_t>& all_of = update.alternatives.emplace_back(read);
    for (const audit::Dependency& named : cell.all_of()) {
      if (named.update() < first_) continue;  // It is of a graph that was stopped.
      const std::uint64_t index = named.update() - first_;
      const bool there = index < updates_.size() && updates_[index].digest == named.digest();
      all_of.insert(there ? index : kMissing);
    }
  }
  if (update.alternatives.empty() && !read.empty()) update.alternatives.push_back(read);
  update.is_untracked = request.read_before() == kMissing;
  if (update.is_untracked) add_gates();
  update.request = inner;
  updates_.push_back(std::move(update));
  note_writes(effect, response);
}

void NaiveAccount::note_writes(const Effect& effect, audit::Response& response) {
  for (const std::uint64_t told : members_.told_of(effect.steps, writers_)) {
    *response.add_read() = dependency(told);
  }
  if (effect.writes.contains(kEveryKey)) {
    writers_.clear();
    members_ = {};
  }
  for (const Bytes& key : effect.writes) {
    if (members_.note(effect.steps, key, updates_.size() - 1)) writers_[key] = updates_.size() - 1;
  }
  name_sources(store_->last_messages(), {updates_.size() - 1});
  *response.mutable_written() = dependency(updates_.size() - 1);
  if (!effect.reads.empty()) *response.add_read() = response.written();
}

void NaiveAccount::read_any(kv::Request request, audit::Response& response) {
  kv::Command& command = *request.mutable_commands(0);
  command.set_args(0, "MGET");
  response.set_service(store_->apply(request.SerializeAsString()));
  kv::Response reply;
  STEWARD_CHECK(reply.ParseFromString(response.service()));
  std::set<Bytes> present;
  std::set<Bytes> ordinary;  // A missing key is no alternative.
  for (int i = 1; i < command.args_size(); ++i) {
    const auto& values = reply.values(0).array().values();
    (i <= values.size() && values[i - 1].has_bulk() ? present : ordinary).insert(command.args(i));
  }
  if (const auto any = writers_of(present); any.size() > 1) {
    for (const std::uint64_t update : any) *response.add_read_any() = dependency(update);
  } else {
    ordinary.merge(present);
  }
  for (const std::uint64_t update : writers_of(ordinary)) *response.add_read() = dependency(update);
}

std::set<std::uint64_t> NaiveAccount::writers_of(const std::set<Bytes>& keys) const {
  std::set<std::uint64_t> read;
  for (const Bytes& key : keys) {
    const auto writer = writers_.find(writers_.contains(key) ? key : kEveryKey);
    if (writer != writers_.end()) read.insert(writer->second);
  }
  return read;
}

// The replies show what a command has written, and the store says what a script has touched.
NaiveAccount::Effect NaiveAccount::apply_to_store(const Author& author,
                                                  const kv::Request& request) {
  const kv::Request permitted =
      model_ == nullptr ? request : model_->permitted_part(author.client, request);
  Effect effect{run_in_store(author, request.SerializeAsString()),
                keys_of(permitted, {"GET", "EXISTS", "exists", "TOUCH", "MEMORY", "INCR", "GETDEL",
                                    "DELIFEQ"}),
                {}};
  // WATCH tells a user nothing. Its keys are read by the transaction whose fate they decide.
  for (const Bytes& watch : request.watches()) effect.reads.emplace(kv::Watch::decode(watch).key);
  kv::Response response;
  STEWARD_CHECK(response.ParseFromString(effect.result));
  for (int i = 0; i < request.commands_size(); ++i) {
    const kv::Command& command = request.commands(i);
    const bool has_condition = command.args(0) == "SET" && command.args_size() > 3;
    if (has_condition) effect.reads.insert(command.args(1));
    if (i < response.values_size() && has_written(command, response.values(i))) {
      effect.writes.merge(keys_written_by(command));
    }
  }
  if (collections_ != nullptr) effect.steps = collections_->steps();
  NaiveMembers::add_keys(effect.steps, effect.reads, effect.writes);
  if (history_ != nullptr) history_->add_keys(effect.reads, effect.writes);
  const audit::Touched scripts = store_->touched_by_scripts();
  for (const audit::RecordId& record : scripts.reads) effect.reads.insert(record.key);
  for (const audit::RecordId& record : scripts.writes) effect.writes.insert(record.key);
  return effect;
}

NaiveAccount::Mark NaiveAccount::mark_of(const audit::GraphMark& mark) {
  return {mark.kind(), mark.update(), mark.client(), mark.from()};
}

void NaiveAccount::follow(const audit::Order& order, audit::Response& response) {
  if (order.has_mark()) marks_.insert(mark_of(order.mark()));
  if (order.has_withdraw()) marks_.erase(mark_of(order.withdraw()));
  if (order.has_adopt()) adopt(order.adopt().view());
  const std::vector<audit::UpdateLabel> all = labels();
  const auto count = [&all](audit::UpdateLabel label) {
    return static_cast<std::uint64_t>(std::count(all.begin(), all.end(), label));
  };
  audit::Overview& out = *response.mutable_answer()->mutable_overview();
  out.set_updates(
      static_cast<std::uint64_t>(std::ranges::count(updates_, false, &Update::is_gate)));
  out.set_end(first_ + updates_.size());
  out.set_base(first_);
  out.set_first(first_);
  out.set_start(first_);
  out.set_start_epoch(start_epoch_);
  out.set_suspect(count(audit::LABEL_SUSPECT));
  out.set_corrupt(count(audit::LABEL_CORRUPT));
  out.set_exposed(count(audit::LABEL_EXPOSED));
  out.set_follows_exposure(true);
  for (const auto& [kind, update, client, from] : marks_) {
    audit::GraphMark& mark = *out.add_marks();
    mark.set_kind(static_cast<audit::MarkKind>(kind));
    mark.set_update(update);
    mark.set_client(client);
    mark.set_from(from);
  }
}

bool NaiveAccount::is_corrupt(std::uint64_t update) const {
  const Update& one = updates_[update];
  const std::uint64_t number = first_ + update;
  return std::any_of(marks_.begin(), marks_.end(), [&](const Mark& mark) {
    const auto& [kind, marked, client, from] = mark;
    if (kind == audit::MARK_HONEST_BAD) return marked == number;
    if (kind == audit::MARK_CLIENT_FROM) return one.client.starts_with(client) && number >= from;
    return kind == audit::MARK_CORRUPT_UPDATE && updates_[marked - first_].client == one.client &&
           marked <= number;
  });
}

bool NaiveAccount::rests_on_affected(std::uint64_t update,
                                     const std::vector<audit::UpdateLabel>& labels) const {
  const auto is_affected = [&labels](std::uint64_t one) {
    return one == kMissing || labels[one] != audit::LABEL_NOT_AFFECTED;
  };
  const Update& own = updates_[update];
  if (own.is_untracked) {
    return std::ranges::any_of(std::views::iota(std::uint64_t{0}, update), is_affected);
  }
  return !own.alternatives.empty() &&
         std::ranges::all_of(own.alternatives, [&](const auto& all_of) {
           return std::ranges::any_of(all_of, is_affected);
         });
}

std::vector<audit::UpdateLabel> NaiveAccount::labels() const {
  std::vector<audit::UpdateLabel> out(updates_.size(), audit::LABEL_NOT_AFFECTED);
  for (std::uint64_t i = 0; i < out.size(); ++i) {
    if (is_corrupt(i)) out[i] = audit::LABEL_CORRUPT;
  }
  for (bool changed = true; changed;) {
    changed = false;
    for (std::uint64_t i = 0; i < out.size(); ++i) {
      const bool cleared = marks_.contains({audit::MARK_CLEARED, first_ + i, {}, 0});
      if (out[i] == audit::LABEL_NOT_AFFECTED && !cleared && rests_on_affected(i, out)) {
        out[i] = audit::LABEL_SUSPECT;
        changed = true;
      }
    }
  }
  add_exposed(out);
  return out;
}

void NaiveAccount::add_exposed(std::vector<audit::UpdateLabel>& labels) const {
  std::set<Bytes> have_seen;
  for (std::uint64_t i = 0; i < labels.size(); ++i) {
    const Update& one = updates_[i];
    if (rests_on_affected(i, labels)) have_seen.insert(one.client);
    if (labels[i] == audit::LABEL_NOT_AFFECTED && have_seen.contains(one.client) &&
        !marks_.contains({audit::MARK_CLEARED, first_ + i, {}, 0})) {
      labels[i] = audit::LABEL_EXPOSED;
    }
  }
}

void NaiveAccount::adopt(audit::View view) {
  STEWARD_CHECK(collections_ == nullptr);
  const std::vector<audit::UpdateLabel> all = labels();
  store_ = at_start_ ? std::make_unique<kv::KvStore>(*at_start_) : new_store();
  store_->set_rules(rules_);
  if (records_ && !at_start_) store_->use_records(*records_);
  left_out_.clear();
  under_gates_ = 0;
  has_gate_of_left_out_ = false;
  writers_.clear();
  ++adoptions_;
  for (std::uint64_t i = 0; i < updates_.size(); ++i) {
    if (updates_[i].is_gate) continue;
    left_out_.insert(i);
    if (all[i] == audit::LABEL_CORRUPT) continue;
    if (all[i] == audit::LABEL_SUSPECT && view != audit::VIEW_CLEAN_AND_SUSPECT) continue;
    if (all[i] == audit::LABEL_EXPOSED && view == audit::VIEW_CLEAN) continue;
    left_out_.erase(i);
    const Effect effect = apply_to_store({}, updates_[i].request);
    const std::set<std::uint64_t> read = writers_of(effect.reads);
    if (!read.empty() && updates_[i].alternatives.empty()) updates_[i].alternatives.emplace_back();
    for (auto& all_of : updates_[i].alternatives) all_of.insert(read.begin(), read.end());
    for (const Bytes& key : effect.writes) writers_[key] = i;
  }
}

}  // namespace steward::sim
