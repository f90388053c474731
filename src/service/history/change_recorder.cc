#include "service/history/change_recorder.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "service/data/head.h"
#include "service/request/history_limits.h"

namespace steward::kv {
namespace {

// A removal passes a full share, so its entry is paid for by whoever has added the member. That
// much is reserved beside the key's length. Both are part of Feature::kKeyHistory.
constexpr std::uint64_t kReservedForRemoval = 128;
constexpr std::size_t kArgumentBytesBeyondQuota = 256;

// A command that may add something does not count, even if it leaves fewer members behind. The flag
// of a command with subcommands says nothing about one of them.
bool can_only_take_members(const CommandSpec& spec) {
  return spec.is_on_collections() &&
         (!spec.flags.has(Flag::kDenyOom) || spec.moves() || !spec.subcommands.empty());
}

}  // namespace

ChangeRecorder::ChangeRecorder(Keyspace& map, const Writer& writer, const CheckedCommand* command)
    : map_(map), writer_(writer), command_(command), edit_(map) {
  map.record_with(this);
}

// --- observing

void ChangeRecorder::before_change(BytesView key, bool is_of_value) {
  const auto [found, is_new] = changes_.try_emplace(Bytes(key));
  Change& change = found->second;
  if (is_new) {
    change.old = state_of(key);
    if (change.old.type) work_ += kPricePerKey;
    change.had_expired = map_.has_expired(key);
  }
  if (is_of_value && !std::exchange(change.is_of_value, true)) read_value(key, change.old);
}

// It ignores expiry.
ChangeRecorder::KeyState ChangeRecorder::state_of(BytesView key) const {
  const auto length = map_.stored_length(key);
  if (!length) return {};
  KeyState state{map_.stored_type(key), *length, map_.deadline(key)};
  if (state.type == KeyType::kString) return state;
  const Head head = Head::decode(map_.stored_value(key).value());
  state.size = head.root.entries() - head.stale.count;
  return state;
}

// Without a retention, nobody could read the value in the entry.
void ChangeRecorder::read_value(BytesView key, KeyState& state) {
  if (state.type != KeyType::kString || state.size > kMaxKeptValueBytes) return;
  if (map_.history_of(key)->keep_ms() == 0) return;
  state.value = map_.stored_value(key);
  work_ += kPricePerKeptByte * state.size;
}

// --- quotas

bool ChangeRecorder::is_share_full(BytesView key, std::uint64_t reserve) {
  const KeptPrefix* const kept = map_.history_of(key);
  if (kept == nullptr || writer_.is_operator) return false;
  const std::uint64_t used = edit_.open(*kept).share_of(writer_);
  return used >= kept->quota() && used - kept->quota() >= reserve;
}

bool ChangeRecorder::adds_to_full_share(std::uint64_t reserve) {
  return std::ranges::any_of(changes_, [&](const auto& one) {
    return is_share_full(one.first, reserve) && !only_removes(one.first, one.second);
  });
}

// Each such change uses up something that is stored, so nobody can repeat it without end.
bool ChangeRecorder::only_removes(BytesView key, const Change& change) const {
  const KeyState now = state_of(key);
  if (!now.type) return true;
  if (change.had_expired || now.type != change.old.type) return false;
  if (change.is_of_value) {
    return can_only_take_members(command_->spec()) && now.size < change.old.size;
  }
  return !change.old.deadline || now.deadline == change.old.deadline;
}

// --- entries

void ChangeRecorder::commit() {
  if (changes_.empty()) return;
  for (auto& [key, change] : changes_) record(key, change);
  edit_.commit();
}

void ChangeRecorder::record(BytesView key, Change& change) {
  PrefixHistory& history = edit_.open(*map_.history_of(key));
  if (change.had_expired) {
    probe<"expiry recorded">();
    HistoryEntry expiry(entry_event::kExpiry, {});
    expiry.add(entry_field::kKey, key);
    describe(std::exchange(change.old, {}), entry_field::kOld, expiry);
    history.add_change(key, false, std::move(expiry), map_.time());
  }
  KeyState now = state_of(key);
  if (!now.type && !change.old.type) return;
  if (!change.is_of_value && now.deadline == change.old.deadline) return;
  STEWARD_CHECK(command_ != nullptr);
  if (!change.old.type) work_ += kPricePerKey;
  const BytesView change_of_value = now.type ? entry_event::kWrite : entry_event::kDeletion;
  HistoryEntry entry(change.is_of_value ? change_of_value : entry_event::kDeadline, writer_);
  entry.add(entry_field::kCommand, command_->spec().name);
  entry.add(entry_field::kKey, key);
  if (change.is_of_value) read_value(key, now);
  describe(change.old, entry_field::kOld, entry);
  describe(now, entry_field::kNew, entry);
  add_arguments(key, entry);
  const std::uint64_t old_size = change.old.type == now.type ? change.old.size : 0;
  if (now.type != KeyType::kString && now.size > old_size) {
    const std::uint64_t reserved = (now.size - old_size) * (kReservedForRemoval + key.size());
    entry.add(entry_field::kReserved, std::to_string(reserved));
  }
  history.add_change(key, now.type.has_value(), std::move(entry), map_.time());
}

void ChangeRecorder::describe(const KeyState& state, const entry_field::Side& side,
                              HistoryEntry& entry) {
  if (state.value) {
    entry.add(side.value, *state.value);
  } else if (state.type == KeyType::kString) {
    entry.add(side.length, std::to_string(state.size));
  } else if (state.type) {
    entry.add(side.type, type_name(*state.type));
  }
  if (state.deadline) entry.add(side.deadline, std::to_string(*state.deadline));
}

// The readers of one key may have no right to the others. So an entry names no other key, and has
// the arguments of a command with several keys only if it moves a member between two.
void ChangeRecorder::add_arguments(BytesView changed, HistoryEntry& entry) {
  const CommandSpec& spec = command_->spec();
  if (!spec.is_on_collections() || (command_->count_keys() > 1 && !spec.moves())) return;
  std::set<const Bytes*> keys;
  command_->for_each_key([&keys](const Bytes& key, const Use& /*use*/) { keys.insert(&key); });
  const auto& words = command_->command().args();
  const std::size_t end =
      entry.encoded().size() +
      (is_share_full(changed, 0) ? kArgumentBytesBeyondQuota : kMaxKeptArgumentBytes);
  std::size_t kept = 0;
  for (int i = 1; i < words.size(); ++i) {
    if (keys.contains(&words[i])) continue;
    const Bytes name = Bytes(entry_field::kArgument) + std::to_string(kept + 1);
    if (entry.encoded().size() + name.size() + words[i].size() > end) break;
    entry.add(name, words[i]);
    ++kept;
  }
  const std::size_t omitted = static_cast<std::size_t>(words.size()) - 1 - keys.size() - kept;
  if (omitted > 0) entry.add(entry_field::kOmittedArguments, std::to_string(omitted));
}

}  // namespace steward::kv
