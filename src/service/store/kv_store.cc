#include "service/store/kv_store.h"

#include <algorithm>
#include <type_traits>

#include "common/byte_reader.h"
#include "common/check.h"
#include "common/probe.h"
#include "service/access/refusals.h"
#include "service/history/change_recorder.h"
#include "service/history/history_upkeep.h"
#include "service/messages/publisher.h"
#include "service/request/reply.h"
#include "service/store/admin_commands.h"
#include "service/store/footprint.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

constexpr std::uint64_t kPricePerMessage = 1024;  // It is part of Feature::kMessageLog.
// It is part of Feature::kPromptRemoval. One would keep a backlog from growing, and two shrink it.
constexpr std::size_t kRemovedForEachAdded = 2;

std::uint64_t count_deadlines(const Keyspace& map) {
  return map.has_deadlines() ? map.deadlines().size() : 0;
}

std::uint32_t deadlines_added_since(std::uint64_t before, const Keyspace& map, Rules rules) {
  if (!rules.has(Feature::kPromptRemoval)) return 0;
  return static_cast<std::uint32_t>(std::max(count_deadlines(map), before) - before);
}

Bytes only_error(std::string_view message) {
  Response response;
  set_error(*response.add_values(), message);
  return response.SerializeAsString();
}

Permit permit_in(const ScriptContext& context) {
  return {context.has_client() ? &context.client() : nullptr,
          context.has_user() ? &context.user() : nullptr};
}

// Every sender that knows of permissions sets one of these fields in a request with commands.
bool predates_permissions(const Request& request) {
  return request.login().empty() && !request.heeds_own_time();
}

}  // namespace

void KvStore::begin_batch() {
  spent_.emplace();
  added_deadlines_ = 0;
}

Bytes KvStore::apply_from(const Author& author, BytesView payload) {
  return execute(author, ParsedRequest(payload), Access::kReadWrite);
}

Bytes KvStore::apply_read_only(const Author& author, BytesView payload) {
  return execute(author, ParsedRequest(payload), Access::kReadOnly);
}

Bytes KvStore::execute(const Author& author, const ParsedRequest& parsed, Access access) {
  order_.reset();
  cost_ = {};
  trace_ = {};
  last_messages_ = {};
  if (const auto error = parsed.error(limits::kMaxUpdateBytes)) return only_error(*error);
  const Request& request = parsed.request();
  Response& response = parsed.new_response();
  const std::uint64_t before = count_deadlines(keys());
  if (!request.commands().empty() || !run_admin_command(author, request, response)) {
    run_commands(author, parsed.checked(rules_), access, response);
  }
  added_deadlines_ += deadlines_added_since(before, keys(), rules_);
  if (cost_.work > 0 && spent_) (*spent_)[Bytes(author.client)] += cost_.work;
  if (rules_.has(Feature::kWorkBudget) && request.wants_memory()) tell_settings(keys(), response);
  return response.SerializeAsString();
}

bool KvStore::run_admin_command(const Author& author, const Request& request, Response& response) {
  AdminCommands::Caller caller{as_caller(author.client)};
  caller.is_operator = author.is_operator;
  caller.may_inspect = author.is_operator || may_inspect(author.client);
  caller.lacks_rights = !author.is_operator && lacks_rights(author.client);
  caller.has_spent_budget = spent_by(author) >= kMaxBatchWork;
  AdminCommands admin(caller, response);
  if (!admin.update(request, parts_)) return false;
  order_ = admin.change();
  return true;
}

void KvStore::run_commands(const Author& author, const CheckedRequest& checked, Access access,
                           Response& response) {
  const Request& request = checked.request;
  Refusals refusals(response, refusals_);
  std::optional<Publisher> publisher;
  Setting setting = setting_for(request, rules_);
  setting.permit = trace_.permit = permit_for(author, request);
  setting.work_factor = trace_.work_factor = keys().work_factor();
  setting.refusals = &refusals;
  if (keys().keeps_history()) setting.writer = writer_of(author, request);
  if (parts_.broker) setting.publisher = &publisher.emplace(keys(), *parts_.broker);
  // A read-only client changes no state. It runs no scripts, so it cannot observe the order.
  if (heeds_own_time(request, rules_) && request.sender() != 0 && access == Access::kReadWrite) {
    setting.sender_time = trace_.sender_time =
        parts_.senders.advance(author.client, request.sender(), request.client_time_ms());
  }
  cost_ = run_update(keys(), checked, setting, spent_by(author), response, access);
  if (!publisher || response.discarded()) return;
  last_messages_ = {parts_.broker->end(), parts_.broker->end() + publisher->size()};
  cost_.work += kPricePerMessage * publisher->size();
  publisher->commit();
}

Bytes KvStore::replay(const ParsedRequest& parsed, Rules rules) {
  trace_ = {};
  added_deadlines_ = 0;  // A replay counts only its own.
  if (const auto error = parsed.error()) return only_error(*error);
  const Request& request = parsed.request();
  Response& response = parsed.new_response();
  Setting setting = setting_for(request, rules);
  setting.is_replay = true;
  if (heeds_own_time(request, rules)) setting.sender_time = request.sender();  // see accepted()
  if (rules.has(Feature::kRaisedWorkBudgets)) {
    setting.work_factor = std::clamp(request.work_factor(), 1U, kMaxWorkFactor);
  }
  ScriptContext context;
  if (rules.has(Feature::kPermissions) && context.ParseFromString(request.script_context())) {
    setting.permit = permit_in(context);
    if (rules.has(Feature::kCompleteSearches) && context.demands_complete_searches()) {
      setting.permit.demand_complete_searches();
    }
    setting.earlier_receivers = {context.receivers().data(),
                                 static_cast<std::size_t>(context.receivers_size())};
    setting.earlier_positions = {context.positions().data(),
                                 static_cast<std::size_t>(context.positions_size())};
  }
  Refusals refusals(response, refusals_);
  setting.refusals = &refusals;
  const std::uint64_t before = count_deadlines(keys());
  run_update(keys(), parsed.checked(rules), setting, 0, response, Access::kReadWrite);
  added_deadlines_ = deadlines_added_since(before, keys(), rules);
  return response.SerializeAsString();
}

Setting KvStore::setting_for(const Request& request, Rules rules) {
  return {.rules = rules,
          .client_time = request.client_time_ms(),
          .scripts = &parts_.scripts,
          .trace = &trace_,
          .own_time = own_time_of(keys(), request, rules),
          .broker = parts_.broker ? &*parts_.broker : nullptr};
}

// The last signer of an action could otherwise spend its budget first, and make the action fail.
std::uint64_t KvStore::spent_by(const Author& author) const {
  const BytesView client = author.client;
  if (is_approved(author)) return 0;
  if (!spent_) return 0;
  const auto found = spent_->find(client);
  return found == spent_->end() ? 0 : found->second;
}

Bytes KvStore::query_keys_of(const KvStore& data, BytesView client,
                             const ParsedRequest& parsed) const {
  cost_ = {};
  if (const auto error = parsed.error(limits::kMaxUpdateBytes)) return only_error(*error);
  const Request& request = parsed.request();
  Response& response = parsed.new_response();
  if (request.commands().empty()) {
    AdminCommands::Caller caller{as_caller(client)};
    caller.lacks_rights = lacks_rights(client);
    if (AdminCommands(caller, response).query(request, parts_)) return response.SerializeAsString();
  }
  Refusals refusals(response, refusals_);
  Setting setting{.rules = data.rules_,
                  .client_time = request.client_time_ms(),
                  .own_time = own_time_of(data.keys(), request, data.rules_),
                  .permit = permit_for({client, {}}, request),
                  .refusals = &refusals,
                  .broker = parts_.broker ? &*parts_.broker : nullptr,
                  .work_factor = keys().work_factor()};
  cost_ = run_query(data.keys(), parsed.checked(data.rules_), setting, response);
  if (request.wants_memory()) tell_settings(data.keys(), response);
  return response.SerializeAsString();
}

void KvStore::tell_settings(const Keyspace& map, Response& response) const {
  const MemoryFigures memory = map.memory();
  response.mutable_memory()->set_deadlines(count_deadlines(map));
  response.mutable_memory()->set_used(memory.used);
  response.mutable_memory()->set_limit(memory.limit);
  if (parts_.broker) response.set_keyspace_events(parts_.broker->events().letters());
}

void KvStore::predict_reads(BytesView payload, const Visit& visit) {
  if (!keys().uses_records()) return;
  const ParsedRequest parsed(payload);
  const std::vector<Records*> trees = keys().records_by_key();
  for (const CheckedCommand& checked : parsed.checked(rules_).commands) {
    if (!checked.is_valid()) continue;
    checked.for_each_key([&](const Bytes& key, const Use& /*use*/) {
      for (Records* tree : trees) visit(*tree, keys().place_of(key).position);
    });
  }
}

// --- the graph

audit::Touched KvStore::footprint(const ParsedRequest& parsed, Rules rules) const {
  if (rules.has(Feature::kWholeKeyNames)) {
    return named_footprint(keys(), parsed.checked(rules), rules_);
  }
  // The rules that identify records by hashes have only the first commands.
  return hashed_footprint(keys(), parsed.checked(Rules::oldest()));
}

audit::Touched KvStore::permitted_footprint(const KvStore& data, const Author& author,
                                            const ParsedRequest& parsed) const {
  if (parts_.access.empty() && !lacks_rights(author.client)) return data.footprint(parsed, rules_);
  const auto rest = without_forbidden(parsed.checked(rules_), permit_for(author, parsed.request()));
  return rest ? data.footprint(ParsedRequest(*rest), rules_) : data.footprint(parsed, rules_);
}

audit::Touched KvStore::touched_by_scripts() const {
  audit::Touched touched;
  for (const Bytes& key : trace_.scripts.reads) touched.reads.push_back(record_of(keys(), key));
  for (const Bytes& key : trace_.scripts.writes) touched.writes.push_back(record_of(keys(), key));
  touched.reads_all = trace_.scripts.reads_all;
  touched.writes_all = trace_.scripts.writes_all;
  return touched;
}

std::optional<audit::AcceptedPart> KvStore::accepted(const ParsedRequest& parsed,
                                                     BytesView result) const {
  return parsed.error() ? std::nullopt : accepted_part(parsed.checked(rules_), trace_, result);
}

// --- permissions and messages

// A store that no server has told any names, as in a test, takes each key for its own name.
BytesView KvStore::name_of(BytesView client) const {
  const auto found = names_.find(client);
  return found == names_.end() ? client : found->second;
}

// A request with a login that is not valid may run no command, so it cannot invent a user.
Writer KvStore::writer_of(const Author& author, const Request& request) const {
  Login login;
  if (!login.ParseFromString(request.login()) || login.key_only()) {
    return {.client = name_of(author.client), .is_operator = author.is_operator};
  }
  return {name_of(author.client), login.user().empty() ? Bytes(kDefaultUser) : login.user()};
}

Broker::Caller KvStore::as_caller(BytesView client) const {
  return {name_of(client), parts_.access, cost_.work, refusals_, rules_};
}

Permit KvStore::permit_of_key(BytesView client) const {
  if (lacks_rights(client)) return {&AccessRule::default_instance(), nullptr};
  return parts_.access.permit_of_key(name_of(client));
}

Permit KvStore::permit_for(const Author& author, const Request& request) const {
  const BytesView client = author.client;
  if (is_approved(author)) return {};
  if (lacks_rights(client)) {
    probe<"operator without a rule has no right to data">();
    return permit_of_key(client);
  }
  if (!rules_.has(Feature::kPermissions) || (parts_.access.empty() && request.login().empty()))
    return {};
  Login login;
  if (!login.ParseFromString(request.login())) return Permit::of_revoked_login({});
  Permit permit = parts_.access.permit(name_of(client), login);
  if (rules_.has(Feature::kCompleteSearches) && predates_permissions(request)) {
    permit.demand_complete_searches();
  }
  return permit;
}

std::uint64_t KvStore::signal(wire::Signal which) const {
  if (which == wire::Signal::kPermissions) return parts_.access.version();
  return parts_.broker ? parts_.broker->end() : 0;
}

// --- deadlines

void KvStore::advance_time(TimeStep step) {
  const UnixMs before = time();
  keys().advance_time(step.now);
  if (parts_.broker) parts_.broker->advance_time(time());
  if (time() == before || !keys().keeps_history()) return;
  Publisher publisher(keys(), *parts_.broker);
  note_time_in_history(keys(), step.unsettled);
  publisher.commit();
}

std::optional<UnixMs> KvStore::next_expiry(UnixMs after) const {
  auto next = keys().has_deadlines() ? keys().deadlines().next_expiry(after) : std::nullopt;
  const auto consider = [&](std::optional<UnixMs> time) {
    if (time > after && (!next || time < next)) next = time;
  };
  consider(next_sweep());
  if (!keys().keeps_history()) return next;
  for (const KeptPrefix& kept : keys().history().table().prefixes()) consider(kept.trim_at_ms());
  return next;
}

std::vector<audit::Expired> KvStore::take_expired(std::size_t most) {
  std::vector<audit::Expired> removed;
  if (!keys().uses_records()) return removed;
  keys().nodes().free_garbage(most);
  keep_up_history(keys());
  if (!keys().has_deadlines()) return removed;
  Publisher publisher(keys(), *parts_.broker);
  for (const Bytes& key : keys().deadlines().expired(keys().time(), most)) {
    removed.push_back(remove_expired_key(key, publisher));
  }
  if (removed.size() > kRemovedEachBatch) probe<"added deadlines remove more expired keys">();
  return removed;
}

audit::Expired KvStore::remove_expired_key(const Bytes& key, Publisher& publisher) {
  probe<"expired key removed">();
  const std::uint64_t first = parts_.broker->end();
  const Writer nobody;
  ChangeRecorder recorder(keys(), nobody, nullptr);
  const std::uint64_t tag = keys().remove(key);
  recorder.commit();
  publisher.commit();
  return {record_of(keys(), key), tag, {first, parts_.broker->end()}};
}

std::size_t KvStore::earned_removals() const { return kRemovedForEachAdded * added_deadlines_; }

// --- restores

std::optional<std::string> KvStore::why_not_empty() const {
  if (size() == 0 && keys().keeps_history()) {
    return "it keeps a history of keys, which a restore would erase: see `steward history remove`";
  }
  if (size() == 0) return std::nullopt;
  return "its store holds " + std::to_string(size()) + (size() == 1 ? " key" : " keys");
}

std::string KvStore::settings() const {
  const std::uint64_t limit = memory().limit;
  std::string words = "maxmemory " + (limit == 0 ? "none" : std::to_string(limit));
  if (keys().work_factor() > 1) words += ", work factor " + std::to_string(keys().work_factor());
  if (!parts_.access.empty()) {
    words += ", rules of clients " + std::to_string(parts_.access.clients().size()) +
             ", rules of users " + std::to_string(parts_.access.users().size());
  }
  if (parts_.broker->events().bits != 0)
    words += ", keyspace events " + parts_.broker->events().letters();
  if (parts_.broker->log_bytes() != MessageLog::kDefaultBytes) {
    words += ", message log " + std::to_string(parts_.broker->log_bytes());
  }
  words += ", scripts";
  const ScriptPolicy policy = parts_.scripts.policy();
  if (policy.all()) return words + " all";
  if (policy.digests().empty()) return words + " none";
  for (const Bytes& entry : policy.digests()) words += " " + ListedScript::decode(entry).digest;
  return words;
}

Bytes KvStore::access_rules() const { return parts_.access.page().value_or(""); }

Result<RulesOf> KvStore::settle_rules(const std::map<PageKey, Bytes>& snapshot,
                                      const RulesChoice& choice) const {
  RuleTable theirs;
  if (!theirs.load(snapshot)) {
    return bad_input("its access rules are unreadable, so it must be of another service");
  }
  return parts_.access.settle_restore(theirs, choice, rules_);
}

Bytes KvStore::lasting_state() const {
  Bytes lasting;
  append_u64(lasting, keys().uses_records() ? keys().history().table().used_numbers() : 0);
  for_each_part([&](const auto& part) { append_framed(lasting, part.lasting_state()); }, parts_);
  return lasting;
}

void KvStore::continue_after_restore(BytesView lasting, RulesOf kept) {
  ByteReader reader(lasting);
  const std::uint64_t used_numbers = reader.u64();
  const auto go_on = [&]<class Part>(Part& part) {
    const BytesView own = reader.framed();
    part.continue_after_restore(own, kept);
    if constexpr (std::is_same_v<Part, RuleTable>) {
      RuleTable before;
      if (rules_.has(Feature::kExplicitRules) && before.load_page(own)) part.keep_limits_of(before);
    }
  };
  for_each_part(go_on, parts_);
  STEWARD_CHECK(reader.at_end());
  note_restore_in_history(keys(), used_numbers);
}

// --- the state

void KvStore::continue_from(const KvStore& live) {
  STEWARD_CHECK(keys().uses_records() == live.keys().uses_records());
  for_each_part([](auto& part, const auto& old) { part.continue_from(old); }, parts_, live.parts_);
  added_deadlines_ = live.added_deadlines_;
  names_ = live.names_;
  roles_ = live.roles_;
  refusals_ = live.refusals_;
  if (keys().keeps_history()) note_adoption_in_history(keys());
  if (rules_.has(Feature::kMessageLog)) {
    parts_.broker->note_adoption(live.keys().deadlines().lowest_rank(keys().time()), rules_);
  }
}

void KvStore::use_records(const Records& empty) {
  keys().use_records(empty);
  parts_.scripts.use_records(empty);
  parts_.broker.emplace(empty);
}

std::vector<Records*> KvStore::records_of_state() {
  std::vector<Records*> all = keys().records_of_state();
  all.push_back(&parts_.scripts.records());
  // Older versions give the next number to a restore. The stores that execute the history have no
  // log, and keep the oldest version.
  if (rules_.has(Feature::kMessageLog)) all.push_back(&parts_.broker->records());
  if (rules_.has(Feature::kCollections)) all.push_back(&keys().nodes().records());
  if (rules_.has(Feature::kKeyHistory)) all.push_back(&keys().history().nodes().records());
  return all;
}

void KvStore::mark_all_changed() {
  for_each_part([](auto& part) { part.mark_all_changed(); }, parts_);
}

PageChanges KvStore::collect() {
  PageChanges changes;
  for_each_part([&](StorePart auto& part) { changes.merge(part.collect()); }, parts_);
  return changes;
}

// A restored snapshot may be of a later version than the cluster, or of another service.
template <class Pages>
bool KvStore::fits_version(const Pages& pages) const {
  const bool has_had_collections =
      keys().has_collections() ||
      (keys().uses_records() && keys().nodes().counters().records_made > 0);
  // The stores that execute the history keep the oldest version, whatever they hold.
  if (has_had_collections && rules_.has(Feature::kRecords) && !rules_.has(Feature::kCollections))
    return false;
  if (keys().work_factor() > 1 && !rules_.has(Feature::kRaisedWorkBudgets)) return false;
  if (parts_.scripts.has_pins() && rules_.has(Feature::kRecords) &&
      !rules_.has(Feature::kPinnedScripts)) {
    return false;
  }
  return std::all_of(pages.lower_bound(kAccessPage), pages.end(), [this](const auto& entry) {
    static_assert(kHistoryPage > Broker::kEndOfPages);
    if (entry.first == kHistoryPage) return rules_.has(Feature::kKeyHistory);
    if (rules_.has(Feature::kPermissions)) return entry.first < Broker::kEndOfPages;
    const std::optional<BytesView> page = entry.second;
    return !page && entry.first <= kBrokerPage;
  });
}

bool KvStore::load(const std::map<PageKey, Bytes>& pages) {
  bool is_sound = true;
  for_each_part([&](auto& part) { is_sound = is_sound && part.load(pages); }, parts_);
  return is_sound && fits_version(pages);
}

bool KvStore::load_changes(const PageChanges& pages) {
  bool is_sound = true;
  for_each_part([&](auto& part) { is_sound = is_sound && part.load_changes(pages); }, parts_);
  return is_sound && fits_version(pages);
}

}  // namespace steward::kv
