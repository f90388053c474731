#include "service/request/stream_read.h"

#include <algorithm>

#include "common/bytes.h"
#include "service/request/reply.h"
#include "service/request/words.h"

namespace steward::kv {
namespace {

// Each of these three returns an error, or nothing.

std::string_view take_block(BytesView text, StreamRead& read) {
  const auto ms = parse_integer(text);
  read.timeout_ms = static_cast<std::uint64_t>(ms.value_or(0));
  if (!ms) return "ERR timeout is not an integer or out of range";
  return *ms < 0 ? "ERR timeout is negative" : "";
}

std::string_view take_streams(int position, int words_left, StreamRead& read) {
  if (words_left % 2 != 0) {
    return "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be "
           "specified.";
  }
  read.first_key = position + 1;
  read.keys = words_left / 2;
  return {};
}

// It moves `position` to the last word of the option.
std::string_view take_read_option(const Command& command, bool has_group, int& position,
                                  StreamRead& read) {
  constexpr std::size_t kLongestOption = 7;
  const std::string word =
      lower_case(BytesView(command.args(position)).substr(0, kLongestOption + 1));
  const int words_left = command.args_size() - position - 1;
  if (word == "block" && words_left > 0) return take_block(command.args(++position), read);
  if (word == "streams" && words_left > 0) return take_streams(position, words_left, read);
  if (word == "count" && words_left > 0) {
    const auto count = parse_integer(command.args(++position));
    read.count = static_cast<std::uint64_t>(std::max<std::int64_t>(count.value_or(0), 0));
    return count ? "" : kNotAnInteger;
  }
  if (word == "group" && words_left > 1) {
    read.group_at = position + 1;
    position += 2;
    if (has_group) return {};
    return "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.";
  }
  if (word != "noack") return kSyntaxError;
  read.needs_acknowledgement = false;
  if (has_group) return {};
  return "ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.";
}

}  // namespace

StreamRead StreamRead::parse(const CommandSpec& spec, const Command& command) {
  StreamRead read;
  for (int i = 1; read.keys == 0 && read.error.empty(); ++i) {
    read.error =
        i < command.args_size() ? take_read_option(command, spec.writes(), i, read) : kSyntaxError;
  }
  if (read.keys > 0 && spec.writes() && read.group_at == 0) {
    read.error = "ERR Missing GROUP option for XREADGROUP";
    read.keys = 0;
  }
  return read;
}

}  // namespace steward::kv
