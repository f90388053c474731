#include "service/exchange/load.h"

#include <algorithm>

namespace steward::kv {
namespace {

constexpr std::size_t kWholeWalk = 16'384;
constexpr std::size_t kPartOfWalk = 2048;
constexpr std::size_t kScript = 64;
constexpr std::size_t kArgumentsPerCommand = 4;

std::size_t weight_of(const CheckedCommand& command) {
  const CommandSpec& spec = command.spec();
  if (spec.work == Work::kSearchOfAllKeys || spec.work == Work::kFlush) return kWholeWalk;
  if (spec.work == Work::kSearchOfSomeKeys) return kPartOfWalk;
  if (spec.runs_script()) return kScript;
  const auto words = static_cast<std::size_t>(command.command().args_size());
  // The size of a collection is unknown here. The scheduler learns it from the size of the replies.
  if (spec.is_on_collections()) {
    return std::max({std::size_t{1}, command.count_keys(), words / kArgumentsPerCommand});
  }
  return spec.keys.last < 0 ? (words - 1) / static_cast<std::size_t>(spec.keys.step) : 1;
}

}  // namespace

void Load::add(const CheckedCommand& command) {
  commands += weight_of(command);
  const ReplySize::Kind reply = command.form().reply.kind;
  if (reply == ReplySize::Kind::kValueOfEachKey) values += command.count_keys();
  if (reply == ReplySize::Kind::kUnbounded) ++values;
}

}  // namespace steward::kv
