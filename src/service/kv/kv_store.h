// The replicated key-value service: requests of kv.proto in, responses out, over a Keyspace. One
// thread.
#pragma once

#include <utility>

#include "common/features.h"
#include "service/access/rule_table.h"
#include "service/audit/state_layout.h"
#include "service/audit/touched.h"
#include "service/batch_budget.h"
#include "service/guarded.h"
#include "service/hash_keyed.h"
#include "service/kv/call.h"
#include "service/kv/keyspace.h"
#include "service/kv/request_runner.h"
#include "service/kv/request_trace.h"
#include "service/kv/script_store.h"
#include "service/kv/sender_times.h"
#include "service/messages/broker.h"
#include "service/reads_ahead.h"
#include "service/restorable.h"
#include "service/signals.h"
#include "service/timed.h"
#include "steward/read_only.h"
#include "steward/state_machine.h"
#include "wire/limits.h"

namespace steward::kv {

class KvStore : public TraceableService,
                public audit::NamesRecords,
                public BatchBudget,
                public Guarded,
                public HashKeyed,
                public ReadOnlyClients,
                public ReadsAhead,
                public Restorable,
                public Signals,
                public Timed {
 public:
  static constexpr PageKey kAccessPage = Keyspace::kPages + 2;  // It holds the RuleTable.

  // The keys, values and deadlines are in these collections of records_of_state(), and in these
  // pages. The others hold what a replay of updates does without, such as the limit.
  static bool are_records_of_data(std::size_t own) {
    return own < 3 || own == audit::kRecordsOfMembers;
  }
  static bool is_page_of_data(PageKey page) {
    return page < Keyspace::kBuckets || page == Keyspace::kCountersPage;
  }

  explicit KvStore(const HashKey& hash_key) : map_(hash_key) {}

  void set_rules(std::uint32_t rules) override { rules_ = Rules(rules); }
  void begin_batch() override;
  void adopt_hash_key(BytesView key) override { map_.adopt_hash_key(key); }
  Bytes apply(BytesView payload) override { return apply_from({}, payload); }
  Bytes apply_from(const Author& author, BytesView payload) override;
  Bytes apply_read_only(const Author& author, BytesView payload) override;
  Bytes query(BytesView payload) const override { return query_from({}, payload); }
  Bytes query_from(BytesView client, BytesView payload) const override {
    return query_keys_of(*this, client, payload);
  }
  void predict_reads(BytesView payload, const Visit& visit) override;
  PageChanges collect() override;
  bool load(const std::map<PageKey, Bytes>& pages) override;
  bool load_changes(const PageChanges& pages) override;
  std::uint64_t size() const override { return map_.size(); }
  MemoryFigures memory() const override { return map_.memory(); }
  std::optional<Bytes> take_order() override { return std::exchange(order_, std::nullopt); }
  bool took_long() const override { return cost_.is_high(); }
  std::uint64_t last_work() const { return cost_.work; }
  void use_records(const Records& empty) override;
  std::vector<Records*> records_of_state() override;
  std::uint64_t unmoved_bytes() const override { return map_.unmoved_bytes(); }
  void move_to_records(std::uint64_t bytes) override { map_.move_to_records(bytes); }

  void advance_time(UnixMs now) override;
  void remove_expired() override { (void)take_expired(kRemovedEachBatch + earned_removals()); }
  bool has_deadlines() const override {
    return map_.has_deadlines() || next_sweep() || has_garbage();
  }
  bool has_garbage() const override { return map_.uses_records() && map_.nodes().has_garbage(); }
  std::optional<UnixMs> next_expiry(UnixMs after) const override;

  std::uint64_t signal(wire::Signal which) const override;
  void name_clients(ClientNames names) override { names_ = std::move(names); }
  bool may_read_everything(BytesView client) const override {
    return permit_of_key(client).may_read_everything();
  }
  std::uint64_t refusals() const override { return refusals_; }

  // These five serve the provenance log. Clients are public keys.
  Permit permit_of_key(BytesView client) const { return access_.permit_of_key(name_of(client)); }
  // It reads the keys of `data`, under this store's rules.
  Bytes query_keys_of(const KvStore& data, BytesView client, BytesView payload) const;
  // The request without what the rules refuse, or nullopt if they refuse nothing.
  std::optional<Bytes> without_forbidden(BytesView client, BytesView payload) const;
  void set_source(audit::Messages messages, BytesView source) {
    if (broker_) broker_->set_source(messages.first, messages.end, source);
  }
  audit::Messages last_messages() const { return last_messages_; }  // of the last update's commands

  std::optional<std::string> why_not_empty() const override;
  std::string settings() const override;
  Bytes access_rules() const override;
  Result<RulesOf> settle_rules(const std::map<PageKey, Bytes>& snapshot,
                               const RulesChoice& choice) const override;
  Bytes lasting_state() const override;
  void continue_after_restore(BytesView lasting, RulesOf kept) override;

  UnixMs time() const override { return map_.time(); }
  std::vector<audit::Expired> take_expired(std::size_t most) override;
  std::size_t earned_removals() const override;
  Bytes replay(BytesView payload, Rules rules) override;
  void continue_from(const TraceableService& live) override;
  audit::Tags saved_tags() const override;
  audit::Touched touched_by_scripts() const override;
  bool exists(const audit::RecordId& record) const override {
    return map_.length(record.key).has_value();
  }
  Footprint footprint(BytesView payload) const override;
  audit::Touched named_footprint(BytesView payload, Rules rules) const override;
  Records& records_of_members() override { return map_.nodes().records(); }
  std::uint64_t tag_of(const audit::RecordId& record) const override {
    return map_.tag(record.key);
  }
  bool set_tag(const audit::RecordId& record, std::uint64_t tag) override {
    return map_.set_tag(record.key, tag);
  }
  bool is_divisible(BytesView payload) const override;
  BytesView first_piece(BytesView payload, std::size_t bytes) const override;
  std::optional<AcceptedPart> accepted(BytesView payload, BytesView result) const override;
  void set_memory_limit(std::uint64_t bytes) override { map_.set_limit(bytes); }
  Bytes describe(BytesView payload) const override;
  std::unique_ptr<TraceableService> clone() const override {
    return std::make_unique<KvStore>(*this);
  }
  void mark_all_changed() override;

 private:
  Bytes run(const Author& author, BytesView payload, Access access);
  void run_commands(const Author& author, const Request& request, Access access,
                    Response& response);
  Setting setting_for(const Request& request, Rules rules);
  void order_maxmemory(const Author& author, std::uint64_t bytes, Value& reply);
  void order_scripts(const Author& author, const Bytes& encoded, Response& response);
  void order_rules(const Author& author, const Bytes& encoded, Response& response);
  void show_rules(const Author& author, Response& response) const;
  void order_messages(const Author& author, const Bytes& encoded, Response& response);
  void read_messages(BytesView client, const Bytes& encoded, Response& response) const;
  void tell_settings(const Keyspace& map, Response& response) const;
  BytesView name_of(BytesView client) const;
  Permit permit_for(BytesView client, const Request& request) const;
  std::optional<UnixMs> next_sweep() const {
    return broker_ ? broker_->next_sweep() : std::nullopt;
  }
  template <class Pages>
  bool load_later_pages(const Pages& pages);
  std::uint64_t spent_by(BytesView client) const;

  Keyspace map_;
  ScriptStore scripts_;
  SenderTimes senders_;
  RuleTable access_;
  std::optional<Broker> broker_;  // It needs records.
  ClientNames names_;
  mutable std::uint64_t refusals_ = 0;
  audit::Messages last_messages_;
  RequestTrace trace_;             // of the last update
  Rules rules_ = Rules::oldest();  // until set_rules, which servers call first
  // In this batch, or in the last replay. Snapshots are taken between batches, and so omit it.
  std::uint32_t added_deadlines_ = 0;
  std::optional<Bytes> order_;
  mutable Cost cost_;  // of the last request
  // The work of each client key in this batch. A store that is told of no batches has no budgets.
  std::optional<std::map<Bytes, std::uint64_t, std::less<>>> spent_;
};

}  // namespace steward::kv
