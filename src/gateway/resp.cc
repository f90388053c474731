#include "gateway/resp.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include "service/request/reply.h"
#include "wire/limits.h"

namespace steward::gateway {
namespace {

constexpr std::size_t kMaxLine = 64 << 10;  // of an inline request or a header
constexpr std::int64_t kMaxAnnouncedBulk = 512 << 20;
constexpr std::size_t kFieldOverhead = 6;     // tag and length of a field of up to 2^28 bytes
constexpr std::size_t kMinArgumentCost = 32;  // because a short one takes more memory than bytes
constexpr std::string_view kCommandTooLarge = "ERR command exceeds 2031616 bytes";
static_assert(kMaxRequestCost == 2031616);
// Of strangers. The first two are Redis' own.
constexpr std::int64_t kMaxStrangerArguments = 10;
constexpr std::size_t kMaxStrangerBulk = 16 << 10;
constexpr std::size_t kMaxStrangerCost = 40 << 10;  // a user's name and password, with room
constexpr std::string_view kStrangerTooLarge = "NOAUTH Authentication required.";

bool is_blank(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

char take_char(std::string_view& text) {
  const char first = text.front();
  text.remove_prefix(1);
  return first;
}

// Takes what follows a backslash within "…" off `text`, which is not empty.
char take_escaped(std::string_view& text) {
  if (text.size() >= 3 && text.front() == 'x') {
    unsigned char byte = 0;
    if (std::from_chars(text.data() + 1, text.data() + 3, byte, 16).ptr == text.data() + 3) {
      text.remove_prefix(3);
      return static_cast<char>(byte);
    }
  }
  const char letter = take_char(text);
  const std::size_t control = std::string_view("nrtba").find(letter);
  return control == std::string_view::npos ? letter : "\n\r\t\b\a"[control];
}

// Takes the rest of "…" or '…' off `text`. False when the quote does not close before a blank.
bool take_quoted(char quote, std::string_view& text, Bytes& out) {
  while (!text.empty()) {
    char c = take_char(text);
    if (c == quote) return text.empty() || is_blank(text.front());
    if (c == '\\' && quote == '"' && !text.empty()) {
      c = take_escaped(text);
    } else if (c == '\\' && text.starts_with(quote)) {
      c = take_char(text);
    }
    out += c;
  }
  return false;
}

}  // namespace

std::optional<std::vector<Bytes>> split_inline(std::string_view line) {
  std::vector<Bytes> words;
  while (true) {
    while (!line.empty() && is_blank(line.front())) line.remove_prefix(1);
    if (line.empty()) return words;
    Bytes& word = words.emplace_back();
    while (!line.empty() && !is_blank(line.front())) {
      const char c = take_char(line);
      if (c != '"' && c != '\'') {
        word += c;
      } else if (!take_quoted(c, line, word)) {
        return std::nullopt;
      }
    }
  }
}

std::optional<ParsedCommand> RequestParser::next(BytesView& input) {
  while (error_.empty()) {
    const std::size_t skipped = std::min(skip_, input.size());
    input.remove_prefix(skipped);
    skip_ -= skipped;
    if (skip_ > 0) return std::nullopt;
    if (state_ == State::kStart && arguments_left_ == 0 && parsed_.command.args_size() > 0) {
      return std::exchange(parsed_, {});
    }
    if (input.empty()) return std::nullopt;
    switch (state_) {
      case State::kStart:
        if (!std::exchange(opened_, true) && refuse(foreign_opening(input.front()))) break;
        state_ = input.front() == '*' ? State::kCount : State::kInline;
        break;
      case State::kInline:
        if (!take_line(input, '\n', "too big inline request")) return std::nullopt;
        if (is_http_request(partial_)) {
          refuse(&kHttp);
        } else if (!parse_inline()) {
          fail("unbalanced quotes in request");
        }
        break;
      case State::kCount:
        if (!take_line(input, '\r', "too big mbulk count string")) return std::nullopt;
        start_multibulk();
        break;
      case State::kLength:
        if (!take_line(input, '\r', "too big bulk count string")) return std::nullopt;
        start_argument();
        break;
      case State::kData:
        if (!take_data(input)) return std::nullopt;
        break;
    }
  }
  return std::nullopt;
}

std::size_t RequestParser::held() const {
  const auto arguments = static_cast<std::size_t>(parsed_.command.args_size());
  return partial_.capacity() + std::min(parsed_.cost, kMaxRequestCost) + arguments * sizeof(Bytes);
}

bool RequestParser::refuse(const Foreign* foreign) {
  if (foreign == nullptr) return false;
  foreign_ = foreign;
  error_ = "ERR this is " + std::string(foreign->name);
  return true;
}

// Collects a line in partial_, without its end. A header's end is two bytes, "\r" and one that
// Redis does not look at.
bool RequestParser::take_line(BytesView& input, char end, std::string_view too_long) {
  const std::size_t found = input.find(end);
  const std::size_t taken = std::min(found, input.size());
  if (partial_.size() + taken > (stranger_ ? kMaxStrangerBulk : kMaxLine)) {
    fail(std::string(too_long));
    return false;
  }
  partial_.append(input.substr(0, taken));
  input.remove_prefix(taken);
  if (found == BytesView::npos) return false;
  input.remove_prefix(1);
  if (end == '\r') skip_ = 1;
  return true;
}

bool RequestParser::take_data(BytesView& input) {
  const std::size_t taken = std::min(data_left_, input.size());
  if (parsed_.refusal.empty()) partial_.append(input.substr(0, taken));
  input.remove_prefix(taken);
  data_left_ -= taken;
  if (data_left_ > 0) return false;
  skip_ = 2;
  add_argument(std::exchange(partial_, {}), argument_size_);
  --arguments_left_;
  start_next();
  return true;
}

void RequestParser::start_next() { state_ = arguments_left_ > 0 ? State::kLength : State::kStart; }

void RequestParser::start_multibulk() {
  const auto count = kv::parse_integer(std::exchange(partial_, {}).substr(1));
  if (!count || *count > std::numeric_limits<std::int32_t>::max()) {
    return fail("invalid multibulk length");
  }
  if (stranger_ && *count > kMaxStrangerArguments) {
    return fail("unauthenticated multibulk length");
  }
  arguments_left_ = std::max<std::int64_t>(*count, 0);
  parsed_.cost = kFieldOverhead;
  start_next();
}

void RequestParser::start_argument() {
  const Bytes header = std::exchange(partial_, {});
  if (header.empty() || header.front() != '$') {
    return fail(std::string("expected '$', got '") + (header.empty() ? '\r' : header.front()) +
                "'");
  }
  const auto size = kv::parse_integer(std::string_view(header).substr(1));
  if (!size || *size < 0 || *size > kMaxAnnouncedBulk) return fail("invalid bulk length");
  if (stranger_ && static_cast<std::size_t>(*size) > kMaxStrangerBulk)
    return fail("unauthenticated bulk length");
  argument_size_ = data_left_ = static_cast<std::size_t>(*size);
  if (argument_size_ > limits::kMaxValueBytes && parsed_.refusal.empty()) {
    parsed_.refusal = kv::kValueTooLarge;
  }
  state_ = State::kData;
}

void RequestParser::add_argument(Bytes argument, std::size_t size) {
  parsed_.cost += std::max(size + kFieldOverhead, kMinArgumentCost);
  if (parsed_.cost > (stranger_ ? kMaxStrangerCost : kMaxRequestCost) && parsed_.refusal.empty()) {
    parsed_.refusal = stranger_ ? kStrangerTooLarge : kCommandTooLarge;
  }
  if (!parsed_.refusal.empty()) argument.clear();
  // Nobody counts the arguments of a command that is refused beyond this many.
  constexpr int kMaxArguments = kMaxRequestCost / kMinArgumentCost;
  if (parsed_.command.args_size() < kMaxArguments) {
    parsed_.command.add_args(std::move(argument));
  }
}

bool RequestParser::parse_inline() {
  const Bytes line = std::exchange(partial_, {});
  state_ = State::kStart;
  auto words = split_inline(line);
  if (!words) return false;
  parsed_.cost = kFieldOverhead;
  for (Bytes& word : *words) {
    const std::size_t size = word.size();
    add_argument(std::move(word), size);
  }
  return true;
}

}  // namespace steward::gateway
