#include "service/commands/collection_call.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "common/probe.h"
#include "common/split_mix.h"
#include "service/commands/request_trace.h"
#include "service/commands/revisions.h"
#include "service/commands/set_options.h"
#include "service/data/keyspace.h"
#include "service/request/blocking.h"
#include "service/request/history_stream.h"
#include "service/request/reply.h"
#include "service/request/request_limits.h"
#include "service/request/scores.h"
#include "service/request/words.h"

namespace steward::kv {
namespace {

// All of these are part of Feature::kCollections.
constexpr std::uint64_t kMaxAllowedWork = 512'000'000;  // It bounds the memory of a draft.
constexpr std::uint64_t kAllowedPerByte = 3 * Draft::kPricePerWrittenByte;
// Allowed work fails no command, but its request or script then pays one unit for so many.
constexpr std::uint64_t kAllowedPerPaidUnit = 8;
constexpr std::uint64_t kFreedForEachAdded = 2;
constexpr std::uint64_t kPricePerOpenedKey = 2048;
constexpr std::uint64_t kPricePerReplyPart = 192;
// These two are part of Feature::kLargeRangeRemovals, and bound the work of a whole request.
constexpr std::uint64_t kMaxErasingWork = 64'000'000;
constexpr std::uint64_t kMaxErasingWorkInScripts = 16'000'000;

std::uint64_t paid_for(Draft::Work work) {
  return work.budgeted + work.allowed / kAllowedPerPaidUnit;
}

bool is_allowed_descents(const CommandSpec& spec) {
  return spec.is_on_collections() && spec.work != Work::kWholeCollections;
}

Draft::Work most_work_of(const Call& call) {
  const std::uint64_t budget = call.collection_budget;
  return {budget, call.is_in_script ? kAllowedPerPaidUnit * budget
                                    : kMaxAllowedWork * call.setting.work_factor};
}

// A removal can write the remaining names of a sorted set again, while the old ones still count as
// garbage. Freeing as much garbage at once keeps the store from growing, so that no transaction or
// script is refused for a removal. The work is not charged, because a replay has other garbage.
void shrink_to(Keyspace& map, std::uint64_t bytes) {
  constexpr std::uint64_t kRecordsAtOnce = 8;
  while (map.memory().used > bytes && map.nodes().has_garbage()) {
    probe<"removal frees garbage at once">();
    map.nodes().free_garbage(kRecordsAtOnce);
  }
  // A new branch between two long names with a common beginning can outweigh all the old names.
  if (map.memory().used > bytes) map.grant_reserve(kReserveForWorkers);
}

}  // namespace

CollectionCall::CollectionCall(const Keyspace& map, const Call& call)
    : map_(map), call_(call), spec_(call.checked.spec()), draft_(map.nodes(), most_work_of(call)) {
  if (is_allowed_descents(spec_)) draft_.allow(2 * kPricePerOpenedKey);
}

void CollectionCall::read(CollectionHandler handler, const Keyspace& map, const Call& call,
                          Value& reply) {
  CollectionCall running(map, call);
  handler(running, reply);
  running.finish(reply);
}

void CollectionCall::write(CollectionHandler handler, Keyspace& map, const Call& call,
                           Value& reply) {
  if (map.unmoved_bytes() > 0) return call.meet(Limit::kStillMoving, reply);
  CollectionCall running(map, call);
  handler(running, reply);
  const bool has_succeeded = running.finish(reply);
  (has_succeeded ? call.setting.trace->erasing_work : call.work) += running.erasing_work_;
  if (!has_succeeded || running.changes_.empty()) return;
  if (reply.ByteSizeLong() > call.reply_budget) return;
  running.sweep();
  running.has_room() ? running.commit(map) : call.meet(Limit::kOutOfMemory, reply);
}

// Returns false if the reply has become an error.
bool CollectionCall::finish(Value& reply) {
  call_.work += paid_for(draft_.work()) + (past_ ? paid_for(past_->work()) : 0);
  if (!error_.empty()) return set_error(reply, error_), false;
  if (!limit_ && is_over_budget()) limit_ = Limit::kTooManyMembers;
  if (limit_) call_.meet(*limit_, reply);
  return !limit_;
}

// A write sweeps for as long as it has worked itself, so that stale names do not pile up. It pays
// only for a large excess, which very long names with a common beginning can cause.
void CollectionCall::sweep() {
  Collection& collection = changes_.front().open->collection;
  if (!collection.has_stale_names()) return;
  const std::uint64_t own = draft_.work().total();
  const std::uint64_t swept =
      draft_.run_aside([&] { collection.sweep(std::min(own, kMaxCollectionWork)); }).total();
  call_.work += swept - std::min(swept, 2 * own);
}

bool CollectionCall::has_room() const {
  if (map_.memory().limit == 0 || only_removes()) return true;
  std::int64_t added = draft_.added_bytes();
  for (const Change& change : changes_) {
    if (change.is_repeated) continue;
    const Collection& now = change.open->collection;
    added -= static_cast<std::int64_t>(change.open->stored_bytes);
    if (!now.empty()) added += std::ssize(change.key) + std::ssize(now.head());
  }
  if (added <= 0 || map_.has_room(static_cast<std::uint64_t>(added))) return true;
  const auto [used, limit] = map_.memory();
  const bool drains = spec_.moves() && rules().has(Feature::kDrainableStore);
  const std::uint64_t reserve =
      delivery_reserve_.value_or(drains ? kReserveForMoves : call_.memory_reserve);
  return used + static_cast<std::uint64_t>(added) - limit <= reserve;
}

void CollectionCall::commit(Keyspace& map) const {
  const std::uint64_t used_before = map.memory().used;
  const std::uint64_t made_before = map.nodes().counters().records_made;
  draft_.commit(map.nodes());
  // No client can thus make garbage faster than it is freed.
  map.nodes().free_garbage(kFreedForEachAdded *
                           (map.nodes().counters().records_made - made_before));
  for (const Change& change : changes_) {
    const Collection& now = change.open->collection;
    const auto old_nodes = change.open->is_replacement ? OldNodes::kDiscard : OldNodes::kKeep;
    if (!now.empty() && !change.is_repeated) {
      map.put_collection(change.key, now.type(), now.head(), old_nodes);
      if (change.open->is_replacement) map.set_deadline(change.key, std::nullopt);
    }
    if (!change.event.empty()) map.announce(change.key, now.type(), change.event);
    if (now.empty()) map.erase(change.key, old_nodes);
    if (now.size() < change.open->stored_members && !is_trim_ &&
        rules().has(Feature::kDrainableStore)) {
      map.grant_reserve(kReserveForWorkers);
    }
  }
  if (delivery_reserve_) map.grant_reserve(kReserveForWorkers);
  if (wakes_readers_) map.wake_readers(changes_.front().key);
  if (only_removes() && rules().has(Feature::kUnchargedRebuilds)) shrink_to(map, used_before);
}

// What follows a passed limit rests on incomplete results, and so does its error.
void CollectionCall::fail(std::string_view error) {
  if (goes_on()) error_ = error;
}

void CollectionCall::fail(Limit limit) {
  if (goes_on()) limit_ = limit;
}

bool CollectionCall::is_over_budget() const {
  return draft_.is_over_budget() || (past_ && past_->is_over_budget());
}

bool CollectionCall::goes_on() const {
  return error_.empty() && !limit_ && !is_over_budget() && reply_bytes_ <= call_.reply_budget;
}

UnixMs CollectionCall::now() const { return time_of(map_, call_); }

// A new score changes three places of its sorted set.
void CollectionCall::allow_descent(const Collection& collection, std::size_t bytes) {
  allow_paths(collection.type() == KeyType::kSortedSet ? 3 : 1, collection.levels(), bytes);
}

// A pending entry has two places beside its entry, and an append may trim the other end.
void CollectionCall::allow_descent(const SortedMap& of_stream, std::size_t bytes) {
  allow_paths(3, of_stream.levels(), bytes);
}

// A write may split or merge a node.
void CollectionCall::allow_paths(std::uint64_t paths, std::uint64_t levels, std::size_t bytes) {
  const bool writes = spec_.writes();
  const std::uint64_t per_node =
      Draft::kPricePerRead + 2 * Draft::kPricePerStep + (writes ? Draft::kPricePerWrite : 0);
  const std::uint64_t nodes = paths * (levels - 1) + (writes ? 3 : 1);
  draft_.allow(nodes * per_node + kAllowedPerByte * bytes);
}

BytesView CollectionCall::member_of(const Collection& collection, int position) {
  allow_descent(collection, text(position).size());
  return text(position);
}

// It must not depend on overwritten updates, which the graph does not count.
std::uint64_t CollectionCall::random_seed(const Collection& collection) const {
  const std::uint64_t of_key = mix(map_.hash(command().args(1)) + collection.size());
  return mix(mix(of_key + call_.setting.client_time) + call_.ordinal);
}

// --- arguments

BytesView CollectionCall::text(int position) {
  if (position < words()) return command().args(position);
  fail(kSyntaxError);
  return {};
}

bool CollectionCall::says(int position, std::string_view lower_case_word) const {
  return position < words() && command().args(position).size() == lower_case_word.size() &&
         lower_case(command().args(position)) == lower_case_word;
}

bool CollectionCall::choice(int position, std::string_view first, std::string_view second) {
  if (says(position, second)) return true;
  if (!says(position, first)) fail(kSyntaxError);
  return false;
}

std::int64_t CollectionCall::integer(int position) {
  const auto number = parse_integer(text(position));
  if (!number) fail(kNotAnInteger);
  return number.value_or(0);
}

std::int64_t CollectionCall::negatable_integer(int position) {
  const std::int64_t number = integer(position);
  if (number != std::numeric_limits<std::int64_t>::min()) return number;
  fail(
      "ERR value is out of range, value must between -9223372036854775807 and "
      "9223372036854775807");
  return 0;
}

std::uint64_t CollectionCall::count(int position, std::int64_t least, std::string_view error) {
  const auto number = parse_integer(text(position));
  if (number && *number >= least) return static_cast<std::uint64_t>(*number);
  fail(error);
  return 0;
}

void CollectionCall::check_timeout() {
  if (!spec_.blocks()) return;
  if (const auto timeout = timeout_of(spec_, command()); !timeout) fail(timeout.error().message);
}

// --- keys

std::optional<KeyType> CollectionCall::type_of(int position) {
  const BytesView key = text(position);
  return goes_on() ? map_.type(key) : std::nullopt;
}

Collection& CollectionCall::open(int position, KeyType type) {
  charge(kPricePerOpenedKey);
  const BytesView key = text(position);
  if (type == KeyType::kStream && prefix_of_history_stream(key)) return open_history(key);
  const auto stored = type_of(position);
  if (stored && stored != type) fail(kWrongType);
  if (!goes_on()) return placeholder(type);
  if (const auto known = keys_.find(key); known != keys_.end()) return known->second.collection;
  const Bytes head = stored ? map_.get(key).value() : Bytes();
  OpenKey opened{{draft_, map_.hash_key(), type, head}, stored ? key.size() + head.size() : 0};
  if (is_allowed_descents(spec_) && keys_.size() < 2) allow_descent(opened.collection, 0);
  return keys_.emplace(key, std::move(opened)).first->second.collection;
}

Collection& CollectionCall::placeholder(KeyType type) {
  return placeholders_.try_emplace(type, draft_, map_.hash_key(), type, "").first->second;
}

Collection& CollectionCall::open_history(BytesView name) {
  if (spec_.writes()) fail(kNameOfHistory);
  const KeptPrefix* const kept = map_.history().find(prefix_of_history_stream(name).value());
  if (kept == nullptr) fail(kNoHistory);
  if (!goes_on()) return placeholder(KeyType::kStream);
  Draft& past = draft_of_history();
  OpenKey opened{{past, map_.hash_key(), KeyType::kStream, past.read(kept->root()).encoded()}};
  return keys_.emplace(name, std::move(opened)).first->second.collection;
}

const KeptPrefix* CollectionCall::history_of(int position) {
  const KeptPrefix* const kept = map_.history_of(text(position));
  if (kept == nullptr) fail(kNoHistory);
  return kept;
}

Draft& CollectionCall::draft_of_history() {
  return past_ ? *past_ : past_.emplace(map_.history().nodes(), most_work_of(call_));
}

Collection& CollectionCall::replace(int position, KeyType type) {
  const BytesView key = text(position);
  const auto length = map_.length(key);
  replacement_.emplace(
      OpenKey{{draft_, map_.hash_key(), type, ""}, length ? key.size() + *length : 0, true});
  return replacement_->collection;
}

void CollectionCall::changed(int position, std::string_view event) {
  charge(kPricePerOpenedKey);
  if (!goes_on()) return;
  const BytesView key = text(position);
  // Redis only tells of the deletion if an empty result replaces a key.
  if (replacement_ && replacement_->collection.empty()) event = {};
  OpenKey& open = replacement_ ? *replacement_ : keys_.at(key);
  changes_.push_back({key, &open, event, std::exchange(open.has_changed, true)});
}

void CollectionCall::changed() {
  STEWARD_CHECK(spec_.event.kind == Event::Kind::kNamed);
  changed(1, spec_.event.name);
}

void CollectionCall::trimmed() {
  is_trim_ = true;
  changed();
}

void CollectionCall::remove_range(Collection& sorted_set, Ranks ranks) {
  if (!rules().has(Feature::kLargeRangeRemovals)) return sorted_set.erase(ranks);
  if (!goes_on()) return;
  const std::uint64_t most = call_.is_in_script ? kMaxErasingWorkInScripts : kMaxErasingWork;
  const std::uint64_t left = most - std::min(most, call_.setting.trace->erasing_work);
  erasing_work_ = paid_for(draft_.run_aside([&] { ranks = sorted_set.erase_within(ranks, left); }));
  sorted_set.drop(ranks);
}

// --- replies

void CollectionCall::set_bulk(Value& part, BytesView text) {
  charge(kPricePerReplyPart);
  reply_bytes_ += 2 + text.size();
  part.set_bulk(text.data(), text.size());
}

void CollectionCall::set_score(Value& part, double score) {
  charge(2 * kPricePerReplyPart);
  part.set_real(format_score(score));
  reply_bytes_ += 2 + part.real().size();
}

void CollectionCall::set_value_of(Value& part, const Member& member) {
  if (spec_.type == KeyType::kSortedSet) return set_score(part, member.score());
  set_bulk(part, member.value());
}

Ranks ranks_between(std::int64_t start, std::int64_t stop, std::uint64_t size) {
  const auto length = static_cast<std::int64_t>(size);
  start = start < 0 ? std::max<std::int64_t>(start + length, 0) : start;
  stop = stop < 0 ? stop + length : std::min(stop, length - 1);
  if (start > stop) return {};
  return {static_cast<std::uint64_t>(start), static_cast<std::uint64_t>(stop - start + 1)};
}

void add_members(CollectionCall& call, const Collection& collection, Ranks ranks, Parts parts,
                 Values& out) {
  if (!call.goes_on()) return;
  collection.walk(ranks, [&](const Member& member) {
    if (parts != Parts::kValues) call.set_bulk(*out.add_values(), member.name());
    if (parts != Parts::kNames) call.set_value_of(*out.add_values(), member);
    return call.goes_on();
  });
}

}  // namespace steward::kv
