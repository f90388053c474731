// Short ways to fill a Value.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "service/request/kv.pb.h"

namespace steward::kv {

inline void set_ok(Value& reply) { reply.set_simple("OK"); }
inline void set_integer(Value& reply, std::int64_t value) { reply.set_integer(value); }
inline void set_null(Value& reply) { reply.mutable_null(); }
void set_error(Value& reply, std::string_view message);  // `message` starts with its code

// The reply to a lookup: a bulk string, or null.
void set_bulk_or_null(Value& reply, const std::string* value);

// Decimal exactly as Redis writes it: no blanks, plus sign, leading zeros or "-0".
std::optional<std::int64_t> parse_integer(std::string_view text);

// Unlike the errors that Redis also has, these can end a request, or undo a transaction or a
// script. They precede their texts, because g++ would otherwise warn that they shadow them.
enum class Limit : std::uint8_t {
  kOutOfMemory,
  kPageFull,
  kStillMoving,
  kValueTooLarge,
  kPatternTooLarge,
  kReplyTooLarge,
  kSearchTooLong,
  kTooManyMembers,
  kFullShareOfHistory,
  kHistoryIsKept,
  kTooMuchToRecord
};

inline constexpr std::string_view kSyntaxError = "ERR syntax error";
inline constexpr std::string_view kNotAnInteger = "ERR value is not an integer or out of range";
inline constexpr std::string_view kKeyTooLarge = "ERR key exceeds 1024 bytes";
inline constexpr std::string_view kPatternTooLarge = "ERR pattern exceeds 1024 bytes";
inline constexpr std::string_view kValueTooLarge = "ERR value exceeds 524288 bytes";
inline constexpr std::string_view kPageFull =
    "ERR the bucket that this key falls into is full (7340032 bytes)";
inline constexpr std::string_view kReplyTooLarge = "ERR reply would exceed the result limit";
inline constexpr std::string_view kSearchTooLong =
    "ERR too many keys to search at once: use SCAN, or KEYS outside a transaction";
inline constexpr std::string_view kTooManyMembers =
    "ERR too many members for one command: use smaller ranges, fewer arguments, or a scan";
inline constexpr std::string_view kStillMoving =
    "ERR the state is still moving to disk: finish that with `steward rules --raise`";
inline constexpr std::string_view kWrongType =
    "WRONGTYPE Operation against a key holding the wrong kind of value";
inline constexpr std::string_view kNotAFloat = "ERR value is not a valid float";
inline constexpr std::string_view kTooManyWatched = "ERR a connection can watch at most 1024 keys";
inline constexpr std::string_view kOutOfMemory =
    "OOM command not allowed when used memory > 'maxmemory'.";
inline constexpr std::string_view kFullShareOfHistory =
    "OOM this user has filled its quota in the history of this key, and can only remove data until "
    "old entries leave or an operator raises the quota with `steward history set`";
inline constexpr std::string_view kHistoryIsKept =
    "ERR some keys have a history, which could not record a flush: delete them by name, or have an "
    "operator run `steward history remove`";
inline constexpr std::string_view kTooMuchToRecord =
    "ERR too much to record in the history at once: change fewer keys with one command or script";

}  // namespace steward::kv
