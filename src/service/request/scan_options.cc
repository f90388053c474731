#include "service/request/scan_options.h"

#include <cerrno>
#include <cstdlib>

#include "service/request/reply.h"
#include "service/request/words.h"
#include "wire/limits.h"

namespace steward::kv {

bool parse_scan_options(const Command& command, Scanned scanned, ScanOptions& options,
                        Value& reply) {
  const bool is_of_keys = scanned == Scanned::kKeys;
  for (int i = is_of_keys ? 2 : 3; i < command.args_size(); i += 2) {
    const std::string word = lower_case(command.args(i));
    if (i + 1 == command.args_size()) return set_error(reply, kSyntaxError), false;
    if (word == "count") {
      const auto count = parse_integer(command.args(i + 1));
      if (!count) return set_error(reply, kNotAnInteger), false;
      if (*count < 1) return set_error(reply, kSyntaxError), false;
      options.count = *count;
    } else if (word == "match") {
      options.pattern = command.args(i + 1);
      options.has_long_pattern = options.pattern.size() > limits::kMaxKeyBytes;
      if (options.has_long_pattern) return set_error(reply, kPatternTooLarge), false;
    } else if (word == "type" && is_of_keys) {
      options.type = lower_case(command.args(i + 1));
    } else {
      return set_error(reply, kSyntaxError), false;
    }
  }
  return true;
}

std::optional<std::uint64_t> parse_cursor(const std::string& text) {
  const bool blank =
      !text.empty() && std::string_view(" \t\n\v\f\r").find(text[0]) != std::string_view::npos;
  if (blank) return std::nullopt;
  char* end = nullptr;
  errno = 0;
  const std::uint64_t cursor = std::strtoull(text.c_str(), &end, 10);
  if (*end != '\0' || errno == ERANGE) return std::nullopt;
  return cursor;
}

}  // namespace steward::kv
