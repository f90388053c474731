// The replicated key-value service: requests of kv.proto in, responses out, over a Keyspace. One
// thread.
#pragma once

#include <utility>

#include "common/features.h"
#include "service/built_in.h"
#include "service/commands/call.h"
#include "service/commands/request_trace.h"
#include "service/store/parsed_request.h"
#include "service/store/request_runner.h"
#include "service/store/store_parts.h"
#include "service/store/touched.h"
#include "steward/read_only.h"
#include "steward/state_machine.h"
#include "wire/limits.h"

namespace steward::kv {

class KvStore : public StateMachine, public ReadOnlyClients, public BuiltInService {
 public:
  // The keys, values and deadlines are in these collections of records_of_state(), and in these
  // pages. The others hold what a replay of updates does without, such as the limit.
  static bool are_records_of_data(std::size_t own) { return own < 3 || own == kRecordsOfMembers; }
  static bool is_page_of_data(PageKey page) {
    return page < Keyspace::kBuckets || page == Keyspace::kCountersPage;
  }

  explicit KvStore(const HashKey& hash_key) : parts_{Keyspace(hash_key)} {}

  Rules rules() const { return rules_; }
  const Keyspace& keys() const { return parts_.keys; }
  Keyspace& keys() { return parts_.keys; }
  UnixMs time() const { return keys().time(); }
  void set_memory_limit(std::uint64_t bytes) { keys().set_limit(bytes); }

  bool is_store() const override { return true; }
  void set_rules(std::uint32_t rules) override { rules_ = Rules(rules); }
  void begin_batch() override;
  void adopt_hash_key(BytesView key) override { keys().adopt_hash_key(key); }
  Bytes apply(BytesView payload) override { return apply_from({}, payload); }
  Bytes apply_from(const Author& author, BytesView payload) override;
  Bytes apply_read_only(const Author& author, BytesView payload) override;
  Bytes query(BytesView payload) const override { return query_from({}, payload); }
  Bytes query_from(BytesView client, BytesView payload) const override {
    return query_keys_of(*this, client, ParsedRequest(payload));
  }
  void predict_reads(BytesView payload, const Visit& visit) override;
  PageChanges collect() override;
  bool load(const std::map<PageKey, Bytes>& pages) override;
  bool load_changes(const PageChanges& pages) override;
  std::uint64_t size() const override { return keys().size(); }
  MemoryFigures memory() const override { return keys().memory(); }
  std::optional<Bytes> take_order() override { return std::exchange(order_, std::nullopt); }
  bool took_long() const override { return cost_.is_high(); }
  std::uint64_t last_work() const { return cost_.work; }
  void use_records(const Records& empty) override;
  std::vector<Records*> records_of_state() override;
  std::uint64_t unmoved_bytes() const override { return keys().unmoved_bytes(); }
  void move_to_records(std::uint64_t bytes) override { keys().move_to_records(bytes); }

  void advance_time(TimeStep step) override;
  void remove_expired() override { (void)take_expired(kRemovedEachBatch + earned_removals()); }
  bool has_deadlines() const override {
    return keys().has_deadlines() || next_sweep() || has_garbage();
  }
  bool has_garbage() const override {
    return keys().uses_records() &&
           (keys().nodes().has_garbage() || keys().history().needs_upkeep(time()));
  }
  std::optional<UnixMs> next_expiry(UnixMs after) const override;

  std::uint64_t signal(wire::Signal which) const override;
  void name_clients(const ClientNames& names) override { names_ = names; }
  void set_roles(const ClientRoles& roles) override { roles_ = roles; }
  bool may_read_everything(BytesView client) const override {
    return permit_of_key(client).may_read_everything(rules_);
  }
  std::uint64_t refusals() const override { return refusals_; }

  std::optional<std::string> why_not_empty() const override;
  std::string settings() const override;
  Bytes access_rules() const override;
  Result<RulesOf> settle_rules(const std::map<PageKey, Bytes>& snapshot,
                               const RulesChoice& choice) const override;
  Bytes lasting_state() const override;
  void continue_after_restore(BytesView lasting, RulesOf kept) override;

  // --- The rest serves the provenance log. Clients are public keys.

  Bytes execute(const Author& author, const ParsedRequest& parsed, Access access);
  // Executes an update of the history again. What has let it pass then is not checked again.
  Bytes replay(const ParsedRequest& parsed, Rules rules);
  // At least what the request would touch now. It is given the cluster's rules, because the stores
  // that execute the history may have any.
  audit::Touched footprint(const ParsedRequest& parsed, Rules rules) const;

  bool may_inspect(BytesView client) const { return roles_.inspectors.contains(client); }
  bool is_joint_operator(BytesView client) const {
    return roles_.joint_operators.contains(client) && rules_.has(Feature::kApprovals);
  }
  // No rule limits what several operators have approved.
  bool is_approved(const Author& author) const {
    return author.is_operator && is_joint_operator(author.client);
  }
  Permit permit_of_key(BytesView client) const;
  // Only the live store has access rules, so these two apply its rules to the keys of `data`.
  Bytes query_keys_of(const KvStore& data, BytesView client, const ParsedRequest& parsed) const;
  audit::Touched permitted_footprint(const KvStore& data, const Author& author,
                                     const ParsedRequest& parsed) const;

  // These three describe the last update.
  std::optional<audit::AcceptedPart> accepted(const ParsedRequest& parsed, BytesView result) const;
  audit::Touched touched_by_scripts() const;
  audit::Messages last_messages() const { return last_messages_; }
  void set_source(audit::Messages messages, BytesView source) {
    if (parts_.broker) parts_.broker->set_source(messages.first, messages.end, source);
  }

  std::vector<audit::Expired> take_expired(std::size_t most);
  // How many more expired keys may be removed for the deadlines that this batch has added, or that
  // the last replay() has. It is 0 without Feature::kPromptRemoval.
  std::size_t earned_removals() const;

  // These two are as in StorePart.
  void continue_from(const KvStore& live);
  void mark_all_changed();

 private:
  bool run_admin_command(const Author& author, const Request& request, Response& response);
  void run_commands(const Author& author, const CheckedRequest& checked, Access access,
                    Response& response);
  Setting setting_for(const Request& request, Rules rules);
  Broker::Caller as_caller(BytesView client) const;
  void tell_settings(const Keyspace& map, Response& response) const;
  audit::Expired remove_expired_key(const Bytes& key, Publisher& publisher);
  Writer writer_of(const Author& author, const Request& request) const;
  BytesView name_of(BytesView client) const;
  // Such an operator has only the rights that a rule grants.
  bool lacks_rights(BytesView client) const {
    return is_joint_operator(client) && !parts_.access.clients().contains(name_of(client));
  }
  Permit permit_for(const Author& author, const Request& request) const;
  std::optional<UnixMs> next_sweep() const {
    return parts_.broker ? parts_.broker->next_sweep() : std::nullopt;
  }
  template <class Pages>
  bool fits_version(const Pages& pages) const;
  std::uint64_t spent_by(const Author& author) const;

  StoreParts parts_;
  ClientNames names_;
  ClientRoles roles_;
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
