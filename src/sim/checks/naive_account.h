// The Accountability Graph once more, as directly as it can be written: what the checker compares
// the answers of a cluster with accountability with (service/audit/). It executes the same updates
// and orders, remembers all of them by name, finds labels by going round until nothing changes, and
// regenerates a state by executing from the beginning, without deadlines. Of commands it knows
// those that the simulator's users give. Shares no code with what it checks but the messages and
// the key-value store. While no graph is kept, it only passes requests on to that store.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "service/audit/audit.pb.h"
#include "service/built_in.h"
#include "service/store/kv_store.h"
#include "sim/checks/naive_members.h"

namespace steward::sim {

class HistoryCheck;
class NaiveStore;

class NaiveAccount final : public StateMachine, public BuiltInService {
 public:
  explicit NaiveAccount(bool is_kept = true) : is_kept_(is_kept) {}

  void set_rules(std::uint32_t rules) override { store_->set_rules(rules_ = rules); }
  void use_records(const Records& empty) override { store_->use_records(records_.emplace(empty)); }
  std::uint64_t unmoved_bytes() const override { return store_->unmoved_bytes(); }
  void move_to_records(std::uint64_t bytes) override { store_->move_to_records(bytes); }
  void name_clients(const ClientNames& names) override { store_->name_clients(names); }
  void set_roles(const ClientRoles& roles) override { store_->set_roles(roles); }
  void begin_batch() override { store_->begin_batch(); }
  bool took_long() const override { return !was_refused_ && store_->took_long(); }
  void advance_time(TimeStep step) override;
  // A key that expires keeps its last writer.
  void remove_expired() override;
  bool has_deadlines() const override { return store_->has_deadlines(); }
  bool has_garbage() const override { return store_->has_garbage(); }
  std::optional<UnixMs> next_expiry(UnixMs after) const override {
    return store_->next_expiry(after);
  }

  Bytes apply(BytesView payload) override { return apply_from({}, payload); }
  Bytes apply_from(const Author& author, BytesView payload) override;
  Bytes query(BytesView /*payload*/) const override { return {}; }
  PageChanges collect() override { return store_->collect(); }
  bool load(const std::map<PageKey, Bytes>& /*pages*/) override { return false; }
  std::uint64_t size() const override { return store_->size(); }

  kv::KvStore& store() { return *store_; }
  void compare_with(NaiveStore& model) { model_ = &model; }
  void compare_with(CollectionCheck& check) { collections_ = &check; }  // No adoption may follow.
  void compare_with(HistoryCheck& check) { history_ = &check; }         // The same holds here.
  bool has_writes() const { return is_kept_ && first_ + updates_.size() > 0; }

  bool is_kept() const { return is_kept_; }
  void start(std::uint32_t epoch);
  void stop();
  void continue_numbers_of(const NaiveAccount& replaced) { first_ = replaced.first_; }

 private:
  struct Update {
    Bytes client;  // its key, with its user's name
    std::uint64_t digest = 0;
    std::vector<std::set<std::uint64_t>> alternatives;  // kMissing: one that does not exist
    kv::Request request;
    bool is_untracked = false;  // It depends on all earlier updates.
    bool is_gate = false;       // It only takes up a number, as a gate of the servers does.
  };
  struct Effect {
    Bytes result;
    std::set<Bytes> reads;
    std::set<Bytes> writes;
    NaiveMembers::Steps steps = {};
  };
  // In the order in which marks are listed: kind, update, client, from which update on.
  using Mark = std::tuple<int, std::uint64_t, Bytes, std::uint64_t>;

  static std::unique_ptr<kv::KvStore> new_store() {
    return std::make_unique<kv::KvStore>(kv::HashKey{});
  }
  Bytes run_in_store(const Author& author, BytesView payload);
  void name_sources(audit::Messages messages, const std::set<std::uint64_t>& updates);
  Bytes apply_plain(const Author& author, const kv::Request& request);
  Bytes apply_without_graph(const Author& author, const audit::Request& request);
  void execute(const Author& author, const audit::Request& request, audit::Response& response);
  void note_writes(const Effect& effect, audit::Response& response);
  void add_gates();
  void read_any(kv::Request request, audit::Response& response);
  void follow(const audit::Order& order, audit::Response& response);
  static Mark mark_of(const audit::GraphMark& mark);
  Effect apply_to_store(const Author& author, const kv::Request& request);
  void adopt(audit::View view);
  std::vector<audit::UpdateLabel> labels() const;
  bool rests_on_affected(std::uint64_t update, const std::vector<audit::UpdateLabel>& labels) const;
  void add_exposed(std::vector<audit::UpdateLabel>& labels) const;
  std::set<std::uint64_t> writers_of(const std::set<Bytes>& keys) const;
  bool is_corrupt(std::uint64_t update) const;
  audit::Dependency dependency(std::uint64_t update) const;

  std::unique_ptr<kv::KvStore> store_ = new_store();
  NaiveStore* model_ = nullptr;
  CollectionCheck* collections_ = nullptr;
  HistoryCheck* history_ = nullptr;
  bool is_kept_;
  bool was_refused_ = false;  // The last request has not reached the store.
  std::uint32_t start_epoch_ = 0;
  std::shared_ptr<const kv::KvStore> at_start_;  // of a graph that was started later
  // Messages and marks name an update by this number plus its index in `updates_`.
  std::uint64_t first_ = 0;
  std::set<std::uint64_t> left_out_;   // by the last adoption
  std::uint64_t under_gates_ = 0;      // The servers have gates over the updates before this index,
  bool has_gate_of_left_out_ = false;  // and perhaps over those that were left out.
  std::map<Bytes, std::uint64_t> writers_;  // by key
  NaiveMembers members_;
  std::vector<Update> updates_;
  std::set<Mark> marks_;
  std::uint64_t adoptions_ = 0;
  std::uint32_t rules_ = 0;
  std::optional<Records> records_;  // empty ones, once the store uses records
};

}  // namespace steward::sim
