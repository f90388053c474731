#include "service/request/blocking.h"

#include <cmath>

#include "service/request/checked_command.h"
#include "service/request/reply.h"
#include "service/request/scores.h"
#include "service/request/stream_read.h"
#include "service/request/words.h"

namespace steward::kv {
namespace {

// It is in lower case, and empty if it is missing.
std::string pop_option(const Command& command, int position) {
  if (position >= command.args_size()) return {};
  return lower_case(BytesView(command.args(position)).substr(0, 8));
}

bool names_an_end(const CommandSpec& spec, const Command& command, int position) {
  const std::string word = pop_option(command, position);
  if (spec.type == KeyType::kList) return word == "left" || word == "right";
  return word == "min" || word == "max";
}

int position_after_keys(const CommandSpec& spec, const Command& command) {
  return spec.keys.count_at + 1 + declared_keys(command, spec.keys.count_at);
}

}  // namespace

bool waits(const CommandSpec& spec, const Command& command) {
  if (!spec.blocks() || spec.type != KeyType::kStream) return spec.blocks();
  const StreamRead read = StreamRead::parse(spec, command);
  return read.error.empty() && read.timeout_ms;
}

Result<std::uint64_t> timeout_of(const CommandSpec& spec, const Command& command) {
  if (spec.type == KeyType::kStream) return StreamRead::parse(spec, command).timeout_ms.value();
  const int position = spec.keys.count_at != 0 ? 1 : command.args_size() - 1;
  const auto seconds = parse_score(command.args(position));
  if (!seconds) return bad_input("ERR timeout is not a float or out of range");
  const double ms = std::ceil(*seconds * 1000);
  if (ms < 0) return bad_input("ERR timeout is negative");
  if (ms >= 0x1p63) return bad_input("ERR timeout is out of range");
  return static_cast<std::uint64_t>(ms);
}

bool has_valid_options(const CommandSpec& spec, const Command& command) {
  if (spec.moves() && !spec.keys.of_first.end)
    return names_an_end(spec, command, 3) && names_an_end(spec, command, 4);
  if (spec.keys.count_at == 0) return true;
  const int end = position_after_keys(spec, command);
  if (end == spec.keys.count_at + 1 || !names_an_end(spec, command, end)) return false;
  if (command.args_size() == end + 1) return true;
  return command.args_size() == end + 3 && pop_option(command, end + 1) == "count" &&
         parse_integer(command.args(end + 2)).value_or(0) > 0;
}

std::set<Bytes> sources_of(const CommandSpec& spec, const Command& command) {
  if (spec.moves()) return {command.args(1)};
  std::set<Bytes> keys;
  CheckedCommand(spec, command).for_each_key([&keys](const Bytes& key, const Use& /*use*/) {
    keys.insert(key);
  });
  return keys;
}

bool takes_upper_end(const CommandSpec& spec, const Command& command) {
  if (const auto fixed = spec.keys.of_first.end) return fixed == End::kUpper;
  const std::string end = pop_option(command, position_after_keys(spec, command));
  return end == "right" || end == "max";
}

}  // namespace steward::kv
