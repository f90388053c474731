// The replicated key-value service: requests of kv.proto in, responses out, over a Keyspace. One
// thread.
#pragma once

#include <utility>

#include "common/features.h"
#include "service/audit/touched.h"
#include "service/batch_budget.h"
#include "service/hash_keyed.h"
#include "service/kv/command_spec.h"
#include "service/kv/keyspace.h"
#include "service/kv/request_runner.h"
#include "steward/read_only.h"
#include "steward/state_machine.h"

namespace steward::kv {

// More commands in one request are refused: the shortest replies of all must fit into one result.
inline constexpr int kMaxRequestCommands = 1 << 16;

class KvStore final : public TraceableService,
                      public audit::NamesRecords,
                      public BatchBudget,
                      public HashKeyed,
                      public ReadOnlyClients {
 public:
  explicit KvStore(const HashKey& hash_key) : map_(hash_key) {}

  void set_rules(std::uint32_t rules) override { rules_ = Rules(rules); }
  void begin_batch() override { spent_.emplace(); }
  void adopt_hash_key(BytesView key) override { map_.adopt_hash_key(key); }
  Bytes apply(BytesView payload) override { return apply_from({}, payload); }
  Bytes apply_from(const Author& author, BytesView payload) override;
  Bytes apply_read_only(const Author& author, BytesView payload) override;
  Bytes query(BytesView payload) const override;
  PageChanges collect() override { return map_.collect(); }
  bool load(const std::map<PageKey, Bytes>& pages) override { return map_.load(pages); }
  bool load_changes(const PageChanges& pages) override { return map_.load_changes(pages); }
  std::uint64_t size() const override { return map_.size(); }
  MemoryFigures memory() const override { return map_.memory(); }
  std::optional<Bytes> take_order() override { return std::exchange(order_, std::nullopt); }
  bool took_long() const override { return work_ > 0; }
  void use_records(const Records& empty) override { map_.use_records(empty); }
  std::vector<Records*> records_of_state() override { return map_.records_of_state(); }
  std::uint64_t unmoved_bytes() const override { return map_.unmoved_bytes(); }
  void move_to_records(std::uint64_t bytes) override { map_.move_to_records(bytes); }

  Footprint footprint(BytesView payload) const override;
  audit::Touched named_footprint(BytesView payload) const override;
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
  void mark_all_changed() override { map_.mark_all_changed(); }

 private:
  Bytes run(const Author& author, BytesView payload, Access access);
  void order_maxmemory(const Author& author, std::uint64_t bytes, Value& reply);
  std::uint64_t spent_by(BytesView client) const;

  Keyspace map_;
  Rules rules_ = Rules::oldest();  // until set_rules, which servers call first
  std::optional<Bytes> order_;
  mutable std::uint64_t work_ = 0;  // of the searches of the last request
  // The work of each client key in this batch. A store that is told of no batches has no budgets.
  std::optional<std::map<Bytes, std::uint64_t, std::less<>>> spent_;
};

}  // namespace steward::kv
