#include "sim/checks/history_check.h"

#include <algorithm>
#include <cstddef>

#include "common/check.h"
#include "common/probe.h"
#include "service/request/history_stream.h"
#include "sim/cluster/wall_clocks.h"

namespace steward::sim {
namespace {

// The servers may leave entries for the next batch only after so many.
constexpr std::size_t kLeastTrimmedAtOnce = 256;
// This is the promise of docs/protocols/history.md, for clocks that are not quite right.
constexpr UnixMs kMostEarlyMs = 7000 + WallClocks::kMostSkew / 1ms;

bool writes_naive_strings(const kv::Request& request) {
  if (request.commands().empty() || request.commands(0).args_size() < 2) return false;
  const Bytes& name = request.commands(0).args(0);
  return request.commands(0).args(1).starts_with('%') && !name.starts_with("KEY") &&
         name != "HISTORY" && name != "REVISION";
}

kv::Value ask_store(const kv::KvStore& store, const CommandWords& command) {
  kv::Request request;
  request.add_commands()->mutable_args()->Add(command.begin(), command.end());
  kv::Response response;
  const bool is_parsed = response.ParseFromString(store.query(request.SerializeAsString()));
  STEWARD_CHECK(is_parsed && response.values_size() == 1);
  return response.values(0);
}

std::string joined_words(const FlatReply& words) {
  std::string text;
  for (const Bytes& word : words) text += (text.empty() ? "" : " ") + word;
  return "'" + text + "'";
}

}  // namespace

bool reads_history_stream(const kv::Request& request) {
  return request.commands_size() == 1 &&
         std::ranges::any_of(request.commands(0).args(), [](const Bytes& word) {
           return word.starts_with(kv::kHistoryStream);
         });
}

void HistoryCheck::executed(BytesView client, BytesView payload, const Bytes& result) {
  reads_.clear();
  writes_.clear();
  kv::Request request;
  kv::Response response;
  if (!request.ParseFromString(Bytes(payload)) || !response.ParseFromString(result)) return;
  kv::HistoryOrder order;
  if (response.has_history() && order.ParseFromString(request.history_order())) {
    check_order(order, response, names_.at(Bytes(client)));
  } else if (writes_naive_strings(request)) {
    check_writes(request, response, names_.at(Bytes(client)));
  }
}

void HistoryCheck::check_order(const kv::HistoryOrder& order, const kv::Response& response,
                               const Bytes& client) {
  has_changed_ = awaits_index_ = true;
  kv::HistoryReport report;
  const bool is_parsed = report.ParseFromString(response.history());
  STEWARD_CHECK(is_parsed);
  for (const auto& [name, prefix] : model_.prefixes()) used_numbers_[name] = prefix.last.second;
  kv::KeptPrefix kept;
  for (const kv::PrefixReport& one : report.prefixes()) {
    if (order.name().starts_with(one.kept().prefix())) kept = one.kept();
  }
  const bool is_new = order.has_add() && !model_.prefixes().contains(order.name());
  if (is_new && kept.base_number() <= used_numbers_[order.name()]) {
    violation("a new history of " + order.name() + " uses the numbers of an earlier one");
  }
  if (order.name().starts_with('%')) model_.follow(order, kept, client);
  for (const kv::PrefixReport& one : report.prefixes()) {
    const Bytes& name = one.kept().prefix();
    if (name.starts_with('%') && !model_.trim_to(name, one.entries())) {
      violation("an operator is told of another number of entries of " + name);
    }
  }
}

// Other workloads spend the work of the same client key. Such a command must leave no trace.
void HistoryCheck::check_writes(const kv::Request& request, const kv::Response& response,
                                const Bytes& client) {
  has_changed_ = true;
  const NaiveHistory before = model_;
  const NaiveHistory::Sender sender{client, request.client_time_ms()};
  bool is_refused = false;
  for (int i = 0; i < request.commands_size(); ++i) {
    const CommandWords command(request.commands(i).args().begin(),
                               request.commands(i).args().end());
    const bool is_answered = !response.discarded() && i < response.values_size() &&
                             !response.values(i).error().starts_with("ERR too much work");
    note_keys(command, is_answered ? flatten(response.values(i)) : FlatReply());
    if (!is_answered && !response.discarded()) continue;
    const FlatReply expected = model_.write(command, sender);
    is_refused |= expected == FlatReply{"OOM"};
    if (!is_answered || flatten(response.values(i)) == expected) continue;
    violation(joined_words(command) + " returns " + joined_words(flatten(response.values(i))) +
              " and not " + joined_words(expected));
  }
  if (request.atomic() && is_refused && !response.discarded()) {
    violation("a full share has not undone its transaction");
  }
  if (!response.discarded()) return;
  probe<"transaction on keys with a history is undone">();
  model_ = before;
  if (!is_refused && response.values(0).error().starts_with("OOM")) {
    violation("a transaction is refused, although its shares have room");
  }
}

void HistoryCheck::note_keys(const CommandWords& command, const FlatReply& reply) {
  const Bytes& name = command[0];
  const bool is_blind =
      name == "MSET" || name == "PSETEX" || (name == "SET" && command.size() == 3);
  const bool has_written =
      !reply.empty() && reply[0] != "0" && reply[0] != "ERR" && reply[0] != "OOM";
  for (const Bytes& word : command) {
    if (word.starts_with('%') && !is_blind) reads_.insert(word);
    if (word.starts_with('%') && has_written) writes_.insert(word);
  }
}

void HistoryCheck::add_keys(std::set<Bytes>& reads, std::set<Bytes>& writes) const {
  reads.insert(reads_.begin(), reads_.end());
  writes.insert(writes_.begin(), writes_.end());
}

void HistoryCheck::expired(const Bytes& key) {
  if (!key.starts_with('%')) return;
  has_changed_ = true;
  model_.expire(key);
}

// Servers answer queries only between batches.
void HistoryCheck::end_batch(const kv::KvStore& store) {
  if (const UnixMs early = model_.end_batch(true_time_()); early > kMostEarlyMs) {
    violation("an entry could leave " + std::to_string(early) + " ms early");
  }
  for (const auto& [name, prefix] : model_.prefixes()) {
    if (has_changed_ || model_.is_due(prefix)) compare_entries(store, name);
  }
  has_changed_ = false;
  if (awaits_index_) {
    compare_indexes(store);
    awaits_index_ = !std::ranges::all_of(store.keys().history().table().prefixes(), kv::is_indexed);
  }
  std::erase_if(queries_, [](const auto& one) { return one.expired(); });
  for (const auto& one : queries_) one.lock()->replies.insert(model_.read(one.lock()->command));
}

void HistoryCheck::compare_entries(const kv::KvStore& store, const Bytes& prefix) {
  probe<"entries of a history checked">();
  const NaiveHistory::Prefix& own = model_.prefixes().at(prefix);
  const kv::Value reply =
      ask_store(store, {"XRANGE", Bytes(kv::kHistoryStream) + prefix, "-", "+"});
  const auto& real = reply.array().values();
  const std::size_t before = own.entries.size();
  if (!model_.trim_to(prefix, static_cast<std::size_t>(real.size()))) {
    return violation(prefix + " has " + std::to_string(real.size()) + " entries and not " +
                     std::to_string(own.entries.size()));
  }
  if (model_.is_due(own) && before - own.entries.size() < kLeastTrimmedAtOnce) {
    violation("an entry of " + prefix + " outlasts its time");
  }
  for (int i = 0; i < real.size(); ++i) {
    const NaiveHistory::Entry& entry = own.entries[static_cast<std::size_t>(i)];
    FlatReply expected{NaiveHistory::text_of(entry.id)};
    expected.append_range(entry.fields);
    if (flatten(real[i]) == expected) continue;
    return violation("an entry is " + joined_words(flatten(real[i])) + " and not " +
                     joined_words(expected));
  }
}

// This covers the prefixes of other workloads too.
void HistoryCheck::compare_indexes(const kv::KvStore& store) const {
  const kv::Keyspace& keys = store.keys();
  for (const kv::KeptPrefix& kept : keys.history().table().prefixes()) {
    if (!kv::is_indexed(kept)) continue;
    FlatReply names;
    keys.scan(0, [&](RecordKey key) {
      if (key.name.starts_with(kept.prefix()) && keys.length(key.name))
        names.emplace_back(key.name);
      return true;
    });
    std::ranges::sort(names);
    if (flatten(ask_store(store, {"KEYRANGE", kept.prefix()})) != names) {
      violation("the index of " + kept.prefix() + " differs from its keys");
    }
  }
}

std::shared_ptr<const HistoryCheck::Query> HistoryCheck::begin_query(CommandWords command) {
  auto query = std::make_shared<Query>(Query{std::move(command)});
  query->replies.insert(model_.read(query->command));
  queries_.push_back(query);
  return query;
}

bool HistoryCheck::holds_all_after(const Bytes& prefix, NaiveHistory::Id seen) const {
  const NaiveHistory::Prefix* const kept = model_.prefix_of(prefix);
  return kept != nullptr && seen >= kept->start &&
         kept->last.second - kept->entries.size() <= seen.second;
}

}  // namespace steward::sim
