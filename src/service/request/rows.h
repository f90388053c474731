// The terms in which the rows of commands are written. A table stands within this namespace.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "service/request/command_spec.h"

namespace steward::kv::row {

using enum Flag;

inline constexpr std::optional<Feature> kInEveryVersion;

inline constexpr Subject kOnKeys{"generic", Category::kKeyspace};
inline constexpr Subject kOnStrings{"string", Category::kString};
inline constexpr Subject kOnHashes{"hash", Category::kHash, KeyType::kHash};
inline constexpr Subject kOnSets{"set", Category::kSet, KeyType::kSet};
inline constexpr Subject kOnLists{"list", Category::kList, KeyType::kList};
inline constexpr Subject kOnSortedSets{"sorted-set", Category::kSortedSet, KeyType::kSortedSet};
inline constexpr Subject kOnStreams{"stream", Category::kStream, KeyType::kStream};
inline constexpr Subject kOnMessages{"pubsub", Category::kPubSub};
inline constexpr Subject kOnScripts{"scripting", Category::kScripting};
inline constexpr Subject kOnTransactions{"transactions", Category::kTransaction};
inline constexpr Subject kOnConnections{"connection", Category::kConnection};
inline constexpr Subject kOnServer{"server", {}};

inline constexpr KeyUse kReadAndWrite{.read = true, .write = true};
inline constexpr Use kInspects{Effect::kReads, {}, "RO"};
inline constexpr Use kReads{Effect::kReads, {.read = true}, "RO access"};
inline constexpr Use kInserts{Effect::kUpdates, {.write = true}, "RW insert"};
inline constexpr Use kUpdates{Effect::kUpdates, {.write = true}, "RW update"};
inline constexpr Use kRemovesFrom{Effect::kUpdates, {.write = true}, "RW delete"};
inline constexpr Use kReadsAndUpdates{Effect::kUpdates, kReadAndWrite, "RW access update"};
inline constexpr Use kPops{Effect::kUpdates, kReadAndWrite, "RW access delete"};
inline constexpr Use kOverwrites{Effect::kOverwrites, {.write = true}, "OW update"};
// The graph counts the target of a stored result as read.
inline constexpr Use kStores{Effect::kUpdates, {.write = true}, "OW update"};
inline constexpr Use kDeletes{Effect::kDeletes, {.write = true}, "RM delete"};
inline constexpr Use kDeletesOnCondition{Effect::kUpdates, kReadAndWrite, "RM delete"};

constexpr Use pops(End end) {
  return {kPops.effect, kPops.needs, kPops.shown, Declines::kNever, end};
}

constexpr Keys on(Target target) { return {target}; }
constexpr Keys one_key(Use use) { return {Target::kKeys, 1, 1, 1, 0, use, use}; }
constexpr Keys two_keys(Use first, Use second) {
  return {Target::kKeys, 1, 2, 1, 0, first, second};
}
constexpr Keys many_keys(Use use, Target target = Target::kKeys) {
  return {target, 1, -1, 1, 0, use, use};
}
constexpr Keys keys_with_values(Use use) { return {Target::kKeys, 1, -1, 2, 0, use, use}; }
constexpr Keys keys_before_timeout(Use use) { return {Target::kKeys, 1, -2, 1, 0, use, use}; }
constexpr Keys key_and_sources(Use use) { return {Target::kKeys, 1, -1, 1, 0, use, kReads}; }
constexpr Keys key_and_counted_sources(Use use) { return {Target::kKeys, 1, 1, 1, 2, use, kReads}; }
constexpr Keys keys_counted_at(int position, Use use, Target target = Target::kKeys) {
  return {target, 0, 0, 0, position, use, use};
}
constexpr Keys key_after_subcommand(Use use) { return {Target::kKeys, 2, 2, 1, 0, use, use}; }
constexpr Keys keys_after_streams(int from, Use use) {
  return {.target = Target::kKeys, .of_first = use, .of_others = use, .streams_from = from};
}
constexpr Keys members(Use of_key, Members which, Effect effect) {
  return {Target::kKeys, 1, 1, 1, 0, of_key, of_key, which, effect};
}
inline constexpr Keys kRemovesMembers = members(kRemovesFrom, Members::kAll, Effect::kDeletes);
inline constexpr Keys kSetsFields = members(kUpdates, Members::kBeforeValues, Effect::kOverwrites);
inline constexpr Keys kAddsToField = members(kReadsAndUpdates, Members::kOne, Effect::kUpdates);

inline constexpr ReplySize kShortReply{ReplySize::Kind::kShort};
inline constexpr ReplySize kValuesReply{ReplySize::Kind::kValueOfEachKey};
inline constexpr ReplySize kLongReply{ReplySize::Kind::kUnbounded};
constexpr ReplySize reply_per_argument(std::uint16_t bytes) { return {kShortReply.kind, bytes}; }

inline constexpr Event kNoEvent{Event::Kind::kNone};
inline constexpr Event kHandlersEvent{Event::Kind::kChosenByHandler};
inline constexpr Event kPersistEvent{Event::Kind::kPersist};
inline constexpr Event kCopyEvent{Event::Kind::kCopy};
inline constexpr Event kRenameEvents{Event::Kind::kRename};
constexpr Event event(std::string_view name) { return {Event::Kind::kNamed, name}; }

}  // namespace steward::kv::row
