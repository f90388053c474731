#include "cli/import/resp_reader.h"

#include <algorithm>

#include "cli/import/findings.h"
#include "common/text.h"
#include "service/request/reply.h"

namespace steward::cli::importing {
namespace {

constexpr std::size_t kLongestLine = 4 << 10;
constexpr std::size_t kMostHeldBytes = 1 << 30;
constexpr std::size_t kHeldBytesPerElement = 64;
constexpr int kDeepestReply = 8;

}  // namespace

void RespReader::fail(Error error) {
  if (ok()) status_ = std::move(error);
}

void RespReader::seek(std::uint64_t offset) {
  if (offset < start_ || offset > start_ + filled_) {
    start_ = offset;
    filled_ = 0;
  }
  next_ = offset - start_;
  has_met_end_ = false;
}

std::optional<char> RespReader::peek() {
  if (ok() && next_ == filled_) {
    start_ += std::exchange(next_, 0);
    const auto read = input_(start_, buffer_);
    filled_ = read ? *read : 0;
    has_met_end_ = read && *read == 0;
    if (!read) fail(read.error());
  }
  return ok() && next_ < filled_ ? std::optional(buffer_[next_]) : std::nullopt;
}

BytesView RespReader::available() {
  if (peek()) return BytesView(buffer_).substr(next_, filled_ - next_);
  fail(bad_input("the data ends too early, so it is incomplete"));
  return {};
}

std::string RespReader::raw_line() {
  std::string text;
  while (ok()) {
    const BytesView rest = available();
    const BytesView part = rest.substr(0, rest.find('\n'));
    text += part;
    next_ += part.size();
    if (text.size() > kLongestLine) {
      fail(bad_input("a line is too long for the Redis protocol"));
    } else if (part.size() < rest.size()) {
      ++next_;
      return text;
    }
  }
  return {};
}

std::string RespReader::line() {
  std::string text = raw_line();
  if (text.ends_with('\r')) text.pop_back();
  return text;
}

std::string RespReader::header(char type) {
  const std::string text = raw_line();
  if (!ok()) return {};
  if (text.starts_with(type) && text.ends_with('\r')) return text.substr(1, text.size() - 2);
  const BytesView shown = BytesView(text).substr(0, text.find('\r'));
  if (text.starts_with('-')) {
    fail(bad_input("it answers: " + only_characters(shown.substr(1))));
  } else if (text.starts_with(type)) {
    fail(bad_input("its line ends were converted, which also changes values; copy it as binary"));
  } else {
    fail(bad_input(std::string("the Redis protocol needs '") + type + "' in place of " +
                   in_quotes(shown)));
  }
  return {};
}

std::int64_t RespReader::number(char type) {
  const std::string text = header(type);
  const auto value = kv::parse_integer(text);
  if (!value) fail(bad_input(in_quotes(text) + " is no number"));
  return value.value_or(0);
}

std::uint64_t RespReader::array() {
  const std::int64_t size = number('*');
  if (size < 0) fail(bad_input("an array has a negative length"));
  return ok() ? static_cast<std::uint64_t>(size) : 0;
}

std::optional<Bytes> RespReader::bulk_or_null(std::size_t limit) {
  const std::int64_t size = number('$');
  if (size < 0) return std::nullopt;
  Bytes kept;
  for (auto left = static_cast<std::uint64_t>(size); left > 0 && ok();) {
    const BytesView part = available().substr(0, left);
    kept += part.substr(0, limit + 1 - kept.size());
    next_ += part.size();
    left -= part.size();
  }
  if (raw_line() != "\r") fail(bad_input("a string does not have its announced length"));
  return ok() ? std::optional(std::move(kept)) : std::nullopt;
}

Bytes RespReader::bulk(std::size_t limit) {
  auto text = bulk_or_null(limit);
  if (!text) fail(bad_input("a string has a negative length"));
  return std::move(text).value_or("");
}

kv::Value RespReader::value() {
  kv::Value whole;
  std::size_t room = kMostHeldBytes;
  fill(whole, 0, room);
  return whole;
}

// NOLINTNEXTLINE(misc-no-recursion): the depth is limited.
void RespReader::fill(kv::Value& value, int depth, std::size_t& room) {
  const std::optional<char> type = peek();
  if (type == '$') {
    if (auto text = bulk_or_null()) value.set_bulk(*std::move(text));
  } else if (type == ':') {
    value.set_integer(integer());
  } else if (type == '+') {
    value.set_simple(simple());
  } else if (type == '-' && depth == 0) {
    value.set_error(header('-'));
  } else {
    std::int64_t left = number('*');
    if (left >= 0) value.mutable_array();
    if (depth == kDeepestReply) fail(bad_input("a reply is nested too deeply"));
    for (; left > 0 && ok(); --left) fill(*value.mutable_array()->add_values(), depth + 1, room);
  }
  const std::size_t bytes = kHeldBytesPerElement + value.bulk().size();
  if (bytes > room) fail(bad_input("a reply exceeds 1 GiB"));
  room -= std::min(bytes, room);
}

}  // namespace steward::cli::importing
