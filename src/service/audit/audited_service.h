// A service whose updates are accounted for: it executes Requests (audit.proto) on the store
// inside, keeps the Accountability Graph of those that write, follows operators' orders and answers
// their questions about it. It is the replicated state machine of a cluster with accountability;
// graph, marks and history are pages of its state, so that they are certified, stored and
// transferred like everything else, and servers that disagree on them disagree on the state's
// digest.
//
// An order to adopt a regenerated state replaces the service's state, at the same update
// everywhere. A server that had not made that state yet does so then; all refuse when
// its digest is not what the operator saw.
#pragma once

#include <map>
#include <memory>

#include "service/audit/history.h"
#include "service/audit/outcome.h"
#include "service/built_in.h"
#include "steward/read_only.h"

namespace steward::audit {

struct AuditOptions {
  std::uint64_t history = 1'000'000;        // updates that can be executed again
  std::uint64_t memory_bytes = 1ULL << 30;  // for these and the graph, half each
  std::uint32_t epoch = 0;                  // in which the service runs
};

class AuditedService final : public StateMachine, public ReadOnlyClients, public BuiltInService {
 public:
  // `fresh` is in its first state.
  AuditedService(std::unique_ptr<kv::KvStore> fresh, AuditOptions options);

  bool is_store() const override { return true; }
  Bytes apply(BytesView payload) override { return apply_from({}, payload); }
  void set_rules(std::uint32_t rules) override;
  void begin_batch() override { store().begin_batch(); }
  void adopt_hash_key(BytesView key) override;
  Bytes apply_from(const Author& author, BytesView payload) override {
    return run(author, payload, kv::Access::kReadWrite);
  }
  Bytes apply_read_only(const Author& author, BytesView payload) override {
    return run(author, payload, kv::Access::kReadOnly);
  }
  Bytes query(BytesView payload) const override { return query_from({}, payload); }
  Bytes query_from(BytesView client, BytesView payload) const override;
  void predict_reads(BytesView payload, const Visit& visit) override;
  PageChanges collect() override;
  bool load(const std::map<PageKey, Bytes>& pages) override;
  bool load_changes(const PageChanges& pages) override;
  MemoryFigures memory() const override { return store().memory(); }
  std::uint64_t size() const override { return store().size(); }
  std::optional<AccountFigures> account() const override;
  std::optional<Bytes> take_order() override;
  bool took_long() const override { return took_long_; }
  void use_records(const Records& empty) override;
  std::vector<Records*> records_of_state() override;
  std::uint64_t unmoved_bytes() const override;
  void move_to_records(std::uint64_t bytes) override;

  void advance_time(TimeStep step) override { store().advance_time(step); }
  void remove_expired() override;
  bool has_deadlines() const override { return store().has_deadlines(); }
  bool has_garbage() const override { return store().has_garbage(); }
  std::optional<UnixMs> next_expiry(UnixMs after) const override {
    return store().next_expiry(after);
  }

  std::uint64_t signal(wire::Signal which) const override { return store().signal(which); }
  void name_clients(const ClientNames& names) override { store().name_clients(names); }
  void set_roles(const ClientRoles& roles) override { store().set_roles(roles); }
  bool may_read_everything(BytesView client) const override {
    return store().may_read_everything(client);
  }
  std::uint64_t refusals() const override { return store().refusals(); }

  Bytes error_in(BytesView payload, BytesView result) const override {
    return first_error_in(payload, result);
  }
  Bytes claim_of(BytesView nonce, BytesView payload, BytesView result) const override {
    return make_claim(nonce, store().time(), payload, result);
  }

  std::optional<std::string> why_not_empty() const override;
  std::string settings() const override { return store().settings(); }
  Bytes access_rules() const override { return store().access_rules(); }
  // The pages of the live store have the same keys in both forms of the state.
  Result<RulesOf> settle_rules(const std::map<PageKey, Bytes>& snapshot,
                               const RulesChoice& choice) const override {
    return store().settle_rules(snapshot, choice);
  }
  Bytes lasting_state() const override { return store().lasting_state(); }
  void continue_after_restore(BytesView lasting, RulesOf kept) override {
    store().continue_after_restore(lasting, kept);
  }

  bool changes_accountability() const override { return true; }
  std::optional<Converted> convert(const ReadPages& read) const override;
  GraphStart graph_start() const override { return account_->start(); }

  const Account& graph() const { return *account_; }
  Node base() const { return history_->base(); }

 private:
  kv::KvStore& store() const { return *live_.service; }
  bool forbids(BytesView client, bool adopts, Response& response) const;
  Bytes run(const Author& author, BytesView payload, kv::Access access);
  void execute(const Author& author, const Request& request, Response& response);
  void execute_read_only(const Author& author, const Request& request, Response& response);
  void add_unnamed_reads(const Request& request, const Touched& touched, std::vector<Node>& read);
  std::optional<Executed::Context> context() const;
  void set_source(Messages messages, const std::vector<Node>& updates);
  void forget();
  void follow(const Author& author, const Order& order, Response& response);
  Status follow(const Order& order);
  Status adopt(const Adoption& adoption);

  void ask(BytesView client, const Question& question, Response& response) const;
  void read(BytesView client, const Request& request, const State& state, Response& response) const;
  void name_writers(const Touched& touched, const State& state, Response& response) const;
  void read_regenerated(BytesView client, const Request& request, Response& response) const;
  std::array<State*, 4> states();  // the live one last
  template <class VisitPart>
  bool all_parts(VisitPart visit);
  bool load_head(const Bytes& encoded);

  const AuditOptions options_;
  Rules rules_ = Rules::oldest();  // until set_rules, which servers call first
  State live_;
  std::unique_ptr<Account> account_;
  std::unique_ptr<History> history_;
  std::optional<Bytes> order_;
  mutable bool took_long_ = false;  // all that is not for the service counts so
  Bytes head_;                      // as it was saved
};

}  // namespace steward::audit
