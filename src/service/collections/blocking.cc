#include "service/collections/blocking.h"

#include <cmath>

#include "service/collections/scores.h"

namespace steward::kv {

Result<std::uint64_t> timeout_of(const CommandSpec& spec, const Command& command) {
  const int position = spec.key_count_at != 0 ? 1 : command.args_size() - 1;
  const auto seconds = parse_score(command.args(position));
  if (!seconds) return bad_input("ERR timeout is not a float or out of range");
  const double ms = std::ceil(*seconds * 1000);
  if (ms < 0) return bad_input("ERR timeout is negative");
  if (ms >= 0x1p63) return bad_input("ERR timeout is out of range");
  return static_cast<std::uint64_t>(ms);
}

}  // namespace steward::kv
