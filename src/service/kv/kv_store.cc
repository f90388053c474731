#include "service/kv/kv_store.h"

#include <algorithm>

#include "common/check.h"
#include "common/probe.h"
#include "service/access/refusals.h"
#include "service/kv/command_table.h"
#include "service/kv/footprint.h"
#include "service/kv/own_time.h"
#include "service/kv/reply.h"
#include "service/messages/publisher.h"
#include "service/messages/topic_limits.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

constexpr PageKey kScriptsPage = Keyspace::kPages;
constexpr PageKey kSendersPage = kScriptsPage + 1;
static_assert(KvStore::kAccessPage == kSendersPage + 1);
constexpr PageKey kBrokerPages = KvStore::kAccessPage + 1;
constexpr std::uint64_t kPricePerMessage = 1024;  // It is part of Feature::kMessageLog.
constexpr std::string_view kMalformed = "ERR malformed request";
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

bool is_about_rules(const Request& request, Rules rules) {
  return request.has_rules_order() && request.commands().empty() &&
         rules.has(Feature::kPermissions);
}

bool is_about_messages(const Request& request, Rules rules) {
  return request.has_messages() && request.commands().empty() && rules.has(Feature::kMessageLog);
}

// Every sender that knows of permissions sets one of these fields in a request with commands.
bool predates_permissions(const Request& request) {
  return request.login().empty() && !request.heeds_own_time();
}

// It takes what append_framed has added.
BytesView take_framed(BytesView& in) {
  const BytesView field = in.substr(sizeof(std::uint32_t), read_u32(in, 0));
  in.remove_prefix(sizeof(std::uint32_t) + field.size());
  return field;
}

std::optional<Request> parse_kept(BytesView payload) {
  Request request;
  const bool is_sound = payload.size() <= kMaxKeptRequestBytes &&
                        request.ParseFromArray(payload.data(), static_cast<int>(payload.size())) &&
                        request.commands_size() <= kMaxRequestCommands;
  return is_sound ? std::optional(std::move(request)) : std::nullopt;
}

template <class Run>
Bytes run_request(BytesView payload, Run run, std::size_t most_bytes = limits::kMaxUpdateBytes) {
  // Most requests then allocate nothing but their long strings.
  alignas(8) char room[8 << 10];
  google::protobuf::Arena arena(room, sizeof room);
  auto& request = *Request::default_instance().New(&arena);
  if (payload.size() > most_bytes ||
      !request.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
    return only_error(kMalformed);
  }
  if (request.commands_size() > kMaxRequestCommands) {
    return only_error("ERR too many commands in one request");
  }
  auto& response = *Response::default_instance().New(&arena);
  run(request, response);
  return response.SerializeAsString();
}

}  // namespace

void KvStore::begin_batch() {
  spent_.emplace();
  added_deadlines_ = 0;
}

Bytes KvStore::apply_from(const Author& author, BytesView payload) {
  const std::uint64_t before = count_deadlines(map_);
  Bytes result = run(author, payload, Access::kReadWrite);
  added_deadlines_ += deadlines_added_since(before, map_, rules_);
  return result;
}

Bytes KvStore::apply_read_only(const Author& author, BytesView payload) {
  return run(author, payload, Access::kReadOnly);
}

Bytes KvStore::run(const Author& author, BytesView payload, Access access) {
  order_.reset();
  cost_ = {};
  trace_ = {};
  last_messages_ = {};
  return run_request(payload, [&](const Request& request, Response& response) {
    const bool knows_memory = rules_.has(Feature::kWorkBudget);
    if (knows_memory && request.has_new_maxmemory() && request.commands_size() == 0) {
      order_maxmemory(author, request.new_maxmemory(), *response.add_values());
    } else if (rules_.has(Feature::kScripts) && request.has_script_order() &&
               request.commands_size() == 0) {
      order_scripts(author, request.script_order(), response);
    } else if (is_about_rules(request, rules_)) {
      order_rules(author, request.rules_order(), response);
    } else if (is_about_messages(request, rules_)) {
      order_messages(author, request.messages(), response);
    } else {
      run_commands(author, request, access, response);
    }
    if (cost_.work > 0 && spent_) (*spent_)[Bytes(author.client)] += cost_.work;
    if (knows_memory && request.wants_memory()) tell_settings(map_, response);
  });
}

void KvStore::run_commands(const Author& author, const Request& request, Access access,
                           Response& response) {
  Refusals refusals(response, refusals_);
  std::optional<Publisher> publisher;
  Setting setting = setting_for(request, rules_);
  setting.permit = trace_.permit = permit_for(author.client, request);
  setting.refusals = &refusals;
  if (broker_) setting.publisher = &publisher.emplace(map_, *broker_);
  // A read-only client changes no state. It runs no scripts, so it cannot observe the order.
  if (heeds_own_time(request, rules_) && request.sender() != 0 && access == Access::kReadWrite) {
    setting.sender_time = trace_.sender_time =
        senders_.advance(author.client, request.sender(), request.client_time_ms());
  }
  cost_ = run_update(map_, request, setting, spent_by(author.client), response, access);
  if (!publisher || response.discarded()) return;
  last_messages_ = {broker_->end(), broker_->end() + publisher->size()};
  cost_.work += kPricePerMessage * publisher->size();
  publisher->commit();
}

Bytes KvStore::replay(BytesView payload, Rules rules) {
  trace_ = {};
  const auto run = [&](const Request& request, Response& response) {
    Setting setting = setting_for(request, rules);
    setting.is_replay = true;
    if (heeds_own_time(request, rules)) setting.sender_time = request.sender();  // see accepted()
    ScriptContext context;
    if (rules.has(Feature::kPermissions) && context.ParseFromString(request.script_context())) {
      setting.permit = Permit(context.has_client() ? &context.client() : nullptr,
                              context.has_user() ? &context.user() : nullptr);
      if (rules.has(Feature::kCompleteSearches) && context.demands_complete_searches()) {
        setting.permit.demand_complete_searches();
      }
      setting.earlier_receivers = {context.receivers().data(),
                                   static_cast<std::size_t>(context.receivers_size())};
    }
    Refusals refusals(response, refusals_);
    setting.refusals = &refusals;
    run_update(map_, request, setting, 0, response, Access::kReadWrite);
  };
  const std::uint64_t before = count_deadlines(map_);
  Bytes result = run_request(payload, run, kMaxKeptRequestBytes);
  added_deadlines_ = deadlines_added_since(before, map_, rules);
  return result;
}

Setting KvStore::setting_for(const Request& request, Rules rules) {
  return {.rules = rules,
          .client_time = request.client_time_ms(),
          .scripts = &scripts_,
          .trace = &trace_,
          .own_time = own_time_of(map_, request, rules),
          .broker = broker_ ? &*broker_ : nullptr};
}

std::uint64_t KvStore::spent_by(BytesView client) const {
  if (!spent_) return 0;
  const auto found = spent_->find(client);
  return found == spent_->end() ? 0 : found->second;
}

void KvStore::order_maxmemory(const Author& author, std::uint64_t bytes, Value& reply) {
  if (!author.is_operator) return set_error(reply, "NOPERM only operators set maxmemory");
  map_.set_limit(bytes);
  order_ = "set maxmemory to " + (bytes == 0 ? "none" : std::to_string(bytes) + " bytes");
  set_ok(reply);
}

void KvStore::order_scripts(const Author& author, const Bytes& encoded, Response& response) {
  Value& reply = *response.add_values();
  if (!author.is_operator) return set_error(reply, "NOPERM only operators decide about scripts");
  ScriptOrder order;
  if (!order.ParseFromString(encoded)) return set_error(reply, kMalformed);
  if (order.has_allow() || order.has_deny()) {
    if (const Status status = scripts_.follow(order); !status) {
      return set_error(reply, "ERR " + status.error().message);
    }
    const ScriptPolicy now = scripts_.policy();
    order_ = "allowed scripts: " + (now.all() ? "all" : std::to_string(now.digests_size()));
  }
  *response.mutable_scripts() = scripts_.policy();
  set_ok(reply);
}

Bytes KvStore::query_keys_of(const KvStore& data, BytesView client, BytesView payload) const {
  cost_ = {};
  return run_request(payload, [&](const Request& request, Response& response) {
    if (is_about_rules(request, rules_)) return show_rules({client, {}}, response);
    if (is_about_messages(request, rules_)) {
      return read_messages(client, request.messages(), response);
    }
    Refusals refusals(response, refusals_);
    Setting setting{.rules = data.rules_,
                    .client_time = request.client_time_ms(),
                    .own_time = own_time_of(data.map_, request, data.rules_),
                    .permit = permit_for(client, request),
                    .refusals = &refusals,
                    .broker = broker_ ? &*broker_ : nullptr};
    // A query changes no state, so servers of different releases may answer it differently.
    if (predates_permissions(request)) setting.permit.demand_complete_searches();
    cost_ = run_query(data.map_, request, setting, response);
    if (request.wants_memory()) tell_settings(data.map_, response);
  });
}

void KvStore::tell_settings(const Keyspace& map, Response& response) const {
  const MemoryFigures memory = map.memory();
  response.mutable_memory()->set_deadlines(count_deadlines(map));
  response.mutable_memory()->set_used(memory.used);
  response.mutable_memory()->set_limit(memory.limit);
  if (broker_) response.set_keyspace_events(broker_->events().letters());
}

void KvStore::predict_reads(BytesView payload, const Visit& visit) {
  Request request;
  if (!map_.uses_records() || payload.size() > limits::kMaxUpdateBytes ||
      !request.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
    return;
  }
  const std::vector<Records*> trees = map_.records_by_key();
  for (const Command& command : request.commands()) {
    const CheckedCommand checked = check(command, rules_);
    if (!checked.is_valid()) continue;
    checked.for_each_key([&](const Bytes& key, const Use& /*use*/) {
      for (Records* tree : trees) visit(*tree, map_.place_of(key).position);
    });
  }
}

// --- the graph

// The rules that identify records by hashes have only the first commands.
Footprint KvStore::footprint(BytesView payload) const {
  const auto request = parse_kept(payload);
  return request ? hashed_footprint(map_, check(*request, Rules::oldest())) : Footprint();
}

audit::Touched KvStore::named_footprint(BytesView payload, Rules rules) const {
  const auto request = parse_kept(payload);
  return request ? kv::named_footprint(map_, check(*request, rules), rules_) : audit::Touched();
}

std::optional<Bytes> KvStore::without_forbidden(BytesView client, BytesView payload) const {
  const auto request = access_.empty() ? std::nullopt : parse_kept(payload);
  if (!request) return std::nullopt;
  return kv::without_forbidden(check(*request, rules_), permit_for(client, *request));
}

audit::Tags KvStore::saved_tags() const {
  return [this, values = map_.save().values](const audit::RecordId& record) {
    return values.tag(map_.place_of(record.key)) & Keyspace::kTagMask;
  };
}

audit::Touched KvStore::touched_by_scripts() const { return kv::touched_by_scripts(map_, trace_); }

bool KvStore::is_divisible(BytesView payload) const {
  const auto request = parse_kept(payload);
  return request && kv::is_divisible(check(*request, Rules::oldest()));
}

BytesView KvStore::first_piece(BytesView payload, std::size_t bytes) const {
  return kv::first_piece(payload, bytes);
}

std::optional<AcceptedPart> KvStore::accepted(BytesView payload, BytesView result) const {
  const auto request = parse_kept(payload);
  return request ? accepted_part(check(*request, rules_), trace_, result) : std::nullopt;
}

Bytes KvStore::describe(BytesView payload) const {
  return title_of(check(parse_kept(payload).value_or(Request()), rules_));
}

// --- permissions and messages

// A store that no server has told any names, as in a test, takes each key for its own name.
BytesView KvStore::name_of(BytesView client) const {
  const auto found = names_.find(client);
  return found == names_.end() ? client : found->second;
}

Permit KvStore::permit_for(BytesView client, const Request& request) const {
  if (!rules_.has(Feature::kPermissions) || (access_.empty() && request.login().empty())) return {};
  Login login;
  if (!login.ParseFromString(request.login())) return Permit::of_revoked_login({});
  Permit permit = access_.permit(name_of(client), login);
  if (rules_.has(Feature::kCompleteSearches) && predates_permissions(request)) {
    permit.demand_complete_searches();
  }
  return permit;
}

void KvStore::order_rules(const Author& author, const Bytes& encoded, Response& response) {
  const auto fail = [&](std::string_view error) { set_error(*response.add_values(), error); };
  if (!encoded.empty()) {
    if (!author.is_operator) {
      ++refusals_;
      return fail("NOPERM only operators change rules");
    }
    RulesOrder order;
    if (!order.ParseFromString(encoded)) return fail(kMalformed);
    if (const Status status = access_.follow(order); !status) {
      return fail("ERR " + status.error().message);
    }
    order_ = in_words(order);
    broker_->revoke_forbidden(access_);
  } else if (!author.is_operator && spent_by(author.client) >= kMaxBatchWork) {
    return response.set_stop(STOP_BUDGET_SPENT);
  }
  show_rules(author, response);
}

void KvStore::show_rules(const Author& author, Response& response) const {
  cost_.work = kMaxRequestWork;
  const RuleSet shown = access_.shown_to(name_of(author.client), author.is_operator);
  response.set_rules(shown.SerializeAsString());
}

void KvStore::order_messages(const Author& author, const Bytes& encoded, Response& response) {
  const auto fail = [&](std::string_view error) { set_error(*response.add_values(), error); };
  if (spent_by(author.client) >= kMaxBatchWork) return response.set_stop(STOP_BUDGET_SPENT);
  MessagesRequest request;
  if (!request.ParseFromString(encoded) ||
      request.registration().changes_size() > kMaxRegistrationChanges) {
    return fail(kMalformed);
  }
  if (request.has_range()) return read_messages(author.client, encoded, response);
  MessagesResponse answer;
  if (request.has_registration()) {
    const Broker::Caller caller{name_of(author.client), access_, cost_.work, refusals_, rules_};
    *answer.mutable_registered() = broker_->enroll(request.registration(), caller, map_.time());
  } else if (request.log_bytes() != 0) {
    if (!author.is_operator) return fail("NOPERM only operators set the size of the message log");
    if (const Status status = broker_->set_log_bytes(request.log_bytes()); !status) {
      return fail("ERR " + status.error().message);
    }
    order_ = "set the message log to " + std::to_string(request.log_bytes()) + " bytes";
  }
  answer.set_log_bytes(broker_->log_bytes());
  response.set_messages(answer.SerializeAsString());
}

void KvStore::read_messages(BytesView client, const Bytes& encoded, Response& response) const {
  MessagesRequest request;
  if (!request.ParseFromString(encoded) || !request.has_range()) {
    return set_error(*response.add_values(), kMalformed);
  }
  MessagesResponse answer;
  *answer.mutable_page() =
      broker_->read(request.range(), {name_of(client), access_, cost_.work, refusals_, rules_});
  response.set_messages(answer.SerializeAsString());
}

std::uint64_t KvStore::signal(wire::Signal which) const {
  if (which == wire::Signal::kPermissions) return access_.version();
  return broker_ ? broker_->end() : 0;
}

// --- deadlines

void KvStore::advance_time(UnixMs now) {
  map_.advance_time(now);
  if (broker_) broker_->advance_time(map_.time());
}

std::optional<UnixMs> KvStore::next_expiry(UnixMs after) const {
  const auto of_keys = map_.has_deadlines() ? map_.deadlines().next_expiry(after) : std::nullopt;
  const auto sweep = next_sweep();
  return sweep > after && (!of_keys || sweep < of_keys) ? sweep : of_keys;
}

std::vector<audit::Expired> KvStore::take_expired(std::size_t most) {
  std::vector<audit::Expired> removed;
  if (has_garbage()) map_.nodes().free_garbage(most);
  if (!map_.has_deadlines()) return removed;
  Publisher publisher(map_, *broker_);
  for (const Bytes& key : map_.deadlines().expired(map_.time(), most)) {
    probe<"expired key removed">();
    const std::uint64_t first = broker_->end();
    const std::uint64_t tag = map_.remove(key);
    publisher.commit();
    removed.push_back({record_of(map_, key), tag, {first, broker_->end()}});
  }
  if (removed.size() > kRemovedEachBatch) probe<"added deadlines remove more expired keys">();
  return removed;
}

std::size_t KvStore::earned_removals() const { return kRemovedForEachAdded * added_deadlines_; }

// --- restores

std::optional<std::string> KvStore::why_not_empty() const {
  if (size() == 0) return std::nullopt;
  return "its store holds " + std::to_string(size()) + (size() == 1 ? " key" : " keys");
}

std::string KvStore::settings() const {
  const std::uint64_t limit = memory().limit;
  std::string words = "maxmemory " + (limit == 0 ? "none" : std::to_string(limit));
  if (!access_.empty()) words += ", " + access_.summary();
  if (broker_->events().bits != 0) words += ", keyspace events " + broker_->events().letters();
  if (broker_->log_bytes() != MessageLog::kDefaultBytes) {
    words += ", message log " + std::to_string(broker_->log_bytes());
  }
  words += ", scripts";
  const ScriptPolicy policy = scripts_.policy();
  if (policy.all()) return words + " all";
  if (policy.digests().empty()) return words + " none";
  for (const Bytes& digest : policy.digests()) words += " " + digest;
  return words;
}

Bytes KvStore::access_rules() const { return access_.page().value_or(""); }

Result<RulesOf> KvStore::settle_rules(const std::map<PageKey, Bytes>& snapshot,
                                      const RulesChoice& choice) const {
  RuleTable theirs;
  const auto page = snapshot.find(kAccessPage);
  if (page != snapshot.end() && !theirs.load(page->second)) {
    return bad_input("its access rules are unreadable, so it must be of another service");
  }
  return access_.settle_restore(theirs, choice);
}

Bytes KvStore::lasting_state() const {
  Bytes lasting;
  append_framed(lasting, access_rules());
  append_framed(lasting, broker_->lasting_state());
  append_u64(lasting, map_.time());
  append_u64(lasting, map_.versions_given());
  return lasting + senders_.page().value_or("");
}

void KvStore::continue_after_restore(BytesView lasting, RulesOf kept) {
  RuleTable before;
  const bool has_rules = before.load(take_framed(lasting));
  STEWARD_CHECK(has_rules);
  access_.continue_after_restore(before, kept);
  broker_->continue_after_restore(take_framed(lasting));
  map_.continue_after_restore(read_u64(lasting, 0), read_u64(lasting, sizeof(UnixMs)));
  const BytesView senders = lasting.substr(sizeof(UnixMs) + sizeof(std::uint64_t));
  const bool is_loaded = senders_.load(senders.empty() ? std::nullopt : std::optional(senders));
  STEWARD_CHECK(is_loaded);
  senders_.mark_changed();
}

// --- the state

void KvStore::continue_from(const TraceableService& live) {
  const auto& store = dynamic_cast<const KvStore&>(live);
  map_.continue_from(store.map_);
  added_deadlines_ = store.added_deadlines_;
  scripts_ = store.scripts_;
  scripts_.mark_changed();
  senders_ = store.senders_;
  senders_.mark_changed();
  access_ = store.access_;
  access_.mark_changed();
  names_ = store.names_;
  refusals_ = store.refusals_;
  broker_ = store.broker_;
  if (rules_.has(Feature::kMessageLog)) {
    broker_->note_adoption(store.map_.deadlines().lowest_rank(map_.time()), rules_);
  }
}

void KvStore::use_records(const Records& empty) {
  map_.use_records(empty);
  scripts_.use_records(empty);
  broker_.emplace(empty);
}

std::vector<Records*> KvStore::records_of_state() {
  std::vector<Records*> all = map_.records_of_state();
  all.push_back(&scripts_.records());
  // Older versions give the next number to a restore. The stores that execute the history have no
  // log, and keep the oldest version.
  if (rules_.has(Feature::kMessageLog)) all.push_back(&broker_->records());
  if (rules_.has(Feature::kCollections)) all.push_back(&records_of_members());
  return all;
}

void KvStore::mark_all_changed() {
  map_.mark_all_changed();
  access_.mark_changed();
  if (broker_) broker_->mark_all_changed();
  senders_.mark_changed();
  scripts_.mark_changed();
}

PageChanges KvStore::collect() {
  PageChanges changes = map_.collect();
  if (scripts_.take_change()) changes[kScriptsPage] = scripts_.page();
  if (senders_.take_change()) changes[kSendersPage] = senders_.page();
  if (access_.take_change()) changes[kAccessPage] = access_.page();
  if (!broker_) return changes;
  for (auto& [key, content] : broker_->collect()) changes[kBrokerPages + key] = std::move(content);
  return changes;
}

template <class Pages>
bool KvStore::load_later_pages(const Pages& pages) {
  const bool has_had_collections =
      map_.has_collections() || (map_.uses_records() && map_.nodes().counters().records_made > 0);
  // The stores that execute the history keep the oldest version, whatever they hold.
  if (has_had_collections && rules_.has(Feature::kRecords) && !rules_.has(Feature::kCollections))
    return false;
  return std::all_of(pages.lower_bound(kScriptsPage), pages.end(), [this](const auto& entry) {
    const PageKey key = entry.first;
    const std::optional<BytesView> page = entry.second;
    if (key == kScriptsPage) return scripts_.load(page);
    if (key == kSendersPage) return senders_.load(page);
    if (!rules_.has(Feature::kPermissions)) return !page && key <= kBrokerPages;
    if (key == kAccessPage) return access_.load(page);
    return key - kBrokerPages < Broker::kPages && broker_->load(key - kBrokerPages, page);
  });
}

bool KvStore::load(const std::map<PageKey, Bytes>& pages) {
  if (broker_) broker_->forget();
  access_ = {};
  return scripts_.load(std::nullopt) && senders_.load(std::nullopt) && map_.load(pages) &&
         load_later_pages(pages);
}

bool KvStore::load_changes(const PageChanges& pages) {
  return map_.load_changes(pages) && load_later_pages(pages);
}

}  // namespace steward::kv
