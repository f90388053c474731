#include "service/kv/kv_store.h"

#include <algorithm>

#include "common/check.h"
#include "common/probe.h"
#include "service/kv/command_table.h"
#include "service/kv/own_time.h"
#include "service/kv/reply.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

constexpr PageKey kScriptsPage = Keyspace::kPages;
constexpr PageKey kSendersPage = kScriptsPage + 1;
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

void tell_memory(const Keyspace& map, Response& response) {
  const MemoryFigures memory = map.memory();
  response.mutable_memory()->set_deadlines(count_deadlines(map));
  response.mutable_memory()->set_used(memory.used);
  response.mutable_memory()->set_limit(memory.limit);
}

template <class Run>
Bytes run_request(BytesView payload, Run run, std::size_t most_bytes = limits::kMaxUpdateBytes) {
  // Most requests then allocate nothing but their long strings.
  alignas(8) char room[8 << 10];
  google::protobuf::Arena arena(room, sizeof room);
  auto& request = *google::protobuf::Arena::CreateMessage<Request>(&arena);
  if (payload.size() > most_bytes ||
      !request.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
    return only_error("ERR malformed request");
  }
  if (request.commands_size() > kMaxRequestCommands) {
    return only_error("ERR too many commands in one request");
  }
  auto& response = *google::protobuf::Arena::CreateMessage<Response>(&arena);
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
  return run_request(payload, [&](const Request& request, Response& response) {
    const bool knows_memory = rules_.has(Feature::kWorkBudget);
    if (knows_memory && request.has_new_maxmemory() && request.commands_size() == 0) {
      order_maxmemory(author, request.new_maxmemory(), *response.add_values());
    } else if (rules_.has(Feature::kScripts) && request.has_script_order() &&
               request.commands_size() == 0) {
      order_scripts(author, request.script_order(), response);
    } else {
      Setting setting = setting_for(request, rules_);
      // A read-only client changes no state. It runs no scripts, so it cannot observe the order.
      if (heeds_own_time(request, rules_) && request.sender() != 0 &&
          access == Access::kReadWrite) {
        setting.sender_time = trace_.sender_time =
            senders_.advance(author.client, request.sender(), request.client_time_ms());
      }
      cost_ = run_update(map_, request, setting, spent_by(author.client), response, access);
      if (cost_.work > 0 && spent_) (*spent_)[Bytes(author.client)] += cost_.work;
    }
    if (knows_memory && request.wants_memory()) tell_memory(map_, response);
  });
}

Bytes KvStore::replay(BytesView payload, Rules rules) {
  trace_ = {};
  const auto run = [&](const Request& request, Response& response) {
    Setting setting = setting_for(request, rules);
    setting.is_replay = true;
    if (heeds_own_time(request, rules)) setting.sender_time = request.sender();  // see accepted()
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
          .own_time = own_time_of(map_, request, rules)};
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
  if (!order.ParseFromString(encoded)) return set_error(reply, "ERR malformed request");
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

Bytes KvStore::query(BytesView payload) const {
  cost_ = {};
  return run_request(payload, [this](const Request& request, Response& response) {
    cost_ = run_query(map_, request, rules_, response);
    if (request.wants_memory()) tell_memory(map_, response);
  });
}

void KvStore::predict_reads(BytesView payload, const Visit& visit) {
  Request request;
  if (!map_.uses_records() || payload.size() > limits::kMaxUpdateBytes ||
      !request.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
    return;
  }
  const std::vector<Records*> trees = map_.records_by_key();
  for (const Command& command : request.commands()) {
    if (check_call(command, rules_)) continue;
    for_each_key(*find_command(command.args(0)), command, [&](const Bytes& key) {
      for (Records* tree : trees) visit(*tree, map_.place_of(key).position);
    });
  }
}

// --- deadlines

std::optional<UnixMs> KvStore::next_expiry(UnixMs after) const {
  return has_deadlines() ? map_.deadlines().next_expiry(after) : std::nullopt;
}

std::vector<audit::Expired> KvStore::take_expired(std::size_t most) {
  std::vector<audit::Expired> removed;
  if (!has_deadlines()) return removed;
  for (const Bytes& key : map_.deadlines().expired(map_.time(), most)) {
    probe<"expired key removed">();
    removed.push_back({record_of(key), map_.remove(key)});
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
  std::string words = "maxmemory " + (limit == 0 ? "none" : std::to_string(limit)) + ", scripts";
  const ScriptPolicy policy = scripts_.policy();
  if (policy.all()) return words + " all";
  if (policy.digests().empty()) return words + " none";
  for (const Bytes& digest : policy.digests()) words += " " + digest;
  return words;
}

Bytes KvStore::lasting_state() const {
  Bytes lasting;
  append_u64(lasting, map_.time());
  append_u64(lasting, map_.versions_given());
  return lasting + senders_.page().value_or("");
}

void KvStore::continue_after_restore(BytesView lasting) {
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
}

void KvStore::use_records(const Records& empty) {
  map_.use_records(empty);
  scripts_.use_records(empty);
}

std::vector<Records*> KvStore::records_of_state() {
  std::vector<Records*> all = map_.records_of_state();
  all.push_back(&scripts_.records());
  return all;
}

void KvStore::mark_all_changed() {
  map_.mark_all_changed();
  senders_.mark_changed();
  scripts_.mark_changed();
}

PageChanges KvStore::collect() {
  PageChanges changes = map_.collect();
  if (scripts_.take_change()) changes[kScriptsPage] = scripts_.page();
  if (senders_.take_change()) changes[kSendersPage] = senders_.page();
  return changes;
}

bool KvStore::load(const std::map<PageKey, Bytes>& pages) {
  const auto page = [&pages](PageKey key) {
    return pages.contains(key) ? std::optional<BytesView>(pages.at(key)) : std::nullopt;
  };
  return pages.upper_bound(kSendersPage) == pages.end() && map_.load(pages) &&
         scripts_.load(page(kScriptsPage)) && senders_.load(page(kSendersPage));
}

bool KvStore::load_changes(const PageChanges& pages) {
  return pages.upper_bound(kSendersPage) == pages.end() && map_.load_changes(pages) &&
         (!pages.contains(kScriptsPage) || scripts_.load(pages.at(kScriptsPage))) &&
         (!pages.contains(kSendersPage) || senders_.load(pages.at(kSendersPage)));
}

}  // namespace steward::kv
