#include "service/script/matcher.h"

#include <algorithm>

#include "service/script/lua_hooks.h"

namespace steward::script {
namespace {

constexpr int kMostDepth = 200;
constexpr int kPredictedDepth = 8;  // Processors mispredict the returns from deeper calls.

bool is_between(char byte, char first, char last) {
  const auto value = static_cast<unsigned char>(byte);
  return value >= static_cast<unsigned char>(first) && value <= static_cast<unsigned char>(last);
}

// The class "%name", as in the C locale. An upper-case name means the complement.
bool is_in_class(char byte, char name) {
  const bool is_digit = is_between(byte, '0', '9');
  const char folded = static_cast<char>(byte | ' ');
  const bool is_letter = is_between(folded, 'a', 'z');
  const bool wanted = !is_between(name, 'A', 'Z');
  switch (wanted ? name : name | ' ') {
    case 'a':
      return is_letter == wanted;
    case 'c':
      return (is_between(byte, '\0', '\x1f') || byte == '\x7f') == wanted;
    case 'd':
      return is_digit == wanted;
    case 'l':
      return is_between(byte, 'a', 'z') == wanted;
    case 'p':
      return (is_between(byte, '!', '~') && !is_letter && !is_digit) == wanted;
    case 's':
      return (is_between(byte, '\t', '\r') || byte == ' ') == wanted;
    case 'u':
      return is_between(byte, 'A', 'Z') == wanted;
    case 'w':
      return (is_letter || is_digit) == wanted;
    case 'x':
      return (is_digit || is_between(folded, 'a', 'f')) == wanted;
    case 'z':
      return (byte == '\0') == wanted;
    default:
      return byte == name;
  }
}

// `set` is what stands between the brackets.
bool is_in_set(char byte, std::string_view set) {
  const bool is_complement = set.starts_with('^');
  for (std::size_t i = is_complement ? 1 : 0; i < set.size(); ++i) {
    bool is_found = false;
    if (set[i] == '%') {
      is_found = is_in_class(byte, ++i < set.size() ? set[i] : ']');
    } else if (i + 2 < set.size() && set[i + 1] == '-') {
      is_found = is_between(byte, set[i], set[i + 2]);
      i += 2;
    } else {
      is_found = set[i] == byte;
    }
    if (is_found) return !is_complement;
  }
  return is_complement;
}

// "%b", "%f" or "%1", and not a class such as "%a".
bool is_escape(char first, char second) {
  return first == '%' && (second == 'b' || second == 'f' || is_between(second, '0', '9'));
}

// Anywhere but at the end of a pattern, "$" stands for itself.
bool is_final_anchor(char first, char second) { return first == '$' && second == '\0'; }

}  // namespace

std::optional<std::size_t> Matcher::match_at(std::size_t begin, std::uint64_t most_steps) {
  count_ = 0;
  steps_ = 0;
  most_steps_ = most_steps;
  const End end = match({begin, 0});
  return has_stopped() ? std::nullopt : end;
}

Matcher::End Matcher::fail(const char* error) {
  if (error_ == nullptr) error_ = error;
  return std::nullopt;
}

// NOLINTBEGIN(misc-no-recursion): backtracking recurses, to a depth of kMostDepth.

Matcher::End Matcher::match(Place place) {
  if (depth_ == kMostDepth) return fail("pattern too complex");
  hooks::count(depth_ < kPredictedDepth ? hooks::kCall : 3 * hooks::kCall);
  most_steps_ =
      std::min(most_steps_, static_cast<std::uint64_t>(hooks::host.work_left) / kPricePerStep);
  ++depth_;
  const End end = match_items(place);
  --depth_;
  return end;
}

Matcher::End Matcher::match_items(Place place) {
  for (++steps_; !has_stopped(); ++steps_) {
    const char first = symbol(place.item);
    const char second = symbol(place.item + 1);
    if (first == '\0') return place.at;
    if (first == '(') return open_capture(place);
    if (first == ')') return close_capture(place);
    if (is_final_anchor(first, second)) return end_of_subject(place);
    if (is_escape(first, second)) {
      if (!pass_escape(place)) return std::nullopt;
      continue;
    }
    const End class_end = end_of_class(place.item);
    if (!class_end) return std::nullopt;
    if (std::string_view("?*+-").find(symbol(*class_end)) != std::string_view::npos) {
      return repeat(place, *class_end);
    }
    if (!accepts_at(place, *class_end)) return std::nullopt;
    place = {place.at + 1, *class_end};
  }
  return std::nullopt;
}

Matcher::End Matcher::repeat(Place place, std::size_t class_end) {
  const char quantifier = pattern_[class_end];
  const std::size_t rest = class_end + 1;
  if (quantifier == '-') {
    for (; !has_stopped(); ++place.at) {
      if (const End end = match({place.at, rest})) return end;
      if (!accepts_at(place, class_end)) break;
    }
    return std::nullopt;
  }
  const std::size_t shortest = place.at + (quantifier == '+' ? 1 : 0);
  const std::size_t longest = quantifier == '?' ? place.at + 1 : subject_.size();
  while (place.at < longest && !has_stopped() && accepts_at(place, class_end)) ++place.at;
  for (std::size_t after = place.at + 1; after > shortest && !has_stopped(); --after) {
    if (const End end = match({after - 1, rest})) return end;
  }
  return std::nullopt;
}

Matcher::End Matcher::open_capture(Place place) {
  if (count_ == captures_.size()) return fail("too many captures");
  const bool is_position = symbol(place.item + 1) == ')';
  captures_.at(count_++) = {is_position ? Capture::Kind::kPosition : Capture::Kind::kOpen,
                            place.at};
  const End end = match({place.at, place.item + (is_position ? 2 : 1)});
  if (!end) --count_;
  return end;
}

Matcher::End Matcher::close_capture(Place place) {
  for (std::size_t i = count_; i > 0; --i) {
    Capture& capture = captures_.at(i - 1);
    if (capture.kind != Capture::Kind::kOpen) continue;
    capture = {Capture::Kind::kText, capture.begin, place.at};
    const End end = match({place.at, place.item + 1});
    if (!end) capture.kind = Capture::Kind::kOpen;
    return end;
  }
  return fail("invalid pattern capture");
}

// NOLINTEND(misc-no-recursion)

// Passes "%bxy", "%f[set]" or "%1". False means that it does not match here.
bool Matcher::pass_escape(Place& place) {
  const char name = pattern_[place.item + 1];
  const std::size_t operand = place.item + 2;
  if (name != 'f') {
    const End end = name == 'b' ? balanced({place.at, operand}) : same_as_capture(place.at, name);
    place = {end.value_or(0), name == 'b' ? operand + 2 : operand};
    return end.has_value();
  }
  const End set_end =
      symbol(operand) == '[' ? end_of_class(operand) : fail("missing '[' after '%f' in pattern");
  if (!set_end) return false;
  const char before = place.at > 0 ? subject_[place.at - 1] : '\0';
  const char here = place.at < subject_.size() ? subject_[place.at] : '\0';
  place.item = *set_end;
  return !accepts(before, operand, *set_end) && accepts(here, operand, *set_end);
}

Matcher::End Matcher::end_of_subject(Place place) const {
  return place.at == subject_.size() ? End(place.at) : End();
}

Matcher::End Matcher::balanced(Place place) {
  if (place.item + 2 > pattern_.size()) return fail("unbalanced pattern");
  const char opening = pattern_[place.item];
  const char closing = pattern_[place.item + 1];
  if (!subject_.substr(place.at).starts_with(opening)) return std::nullopt;
  std::size_t open = 1;
  for (std::size_t at = place.at + 1; at < subject_.size(); ++at, ++steps_) {
    if (subject_[at] == closing && --open == 0) return at + 1;
    if (subject_[at] == opening && opening != closing) ++open;
  }
  return std::nullopt;
}

Matcher::End Matcher::same_as_capture(std::size_t at, char digit) {
  const auto number = static_cast<std::size_t>(digit - '0');
  if (number == 0 || number > count_ || captures_.at(number - 1).kind == Capture::Kind::kOpen) {
    return fail("invalid capture index");
  }
  const Capture& capture = captures_.at(number - 1);
  if (capture.kind == Capture::Kind::kPosition) return std::nullopt;
  const std::string_view text = subject_.substr(capture.begin, capture.end - capture.begin);
  steps_ += text.size();
  return subject_.substr(at).starts_with(text) ? End(at + text.size()) : End();
}

// The first byte of a set never closes it.
Matcher::End Matcher::end_of_class(std::size_t item) {
  if (pattern_[item] == '%') {
    return item + 1 < pattern_.size() ? item + 2 : fail("malformed pattern (ends with '%')");
  }
  if (pattern_[item] != '[') return item + 1;
  std::size_t at = item + (symbol(item + 1) == '^' ? 2 : 1);
  while (at < pattern_.size()) {
    ++steps_;
    at += pattern_[at] == '%' ? 2U : 1U;
    if (symbol(at) == ']') return at + 1;
  }
  return fail("malformed pattern (missing ']')");
}

bool Matcher::accepts(char byte, std::size_t item, std::size_t class_end) {
  steps_ += class_end - item;
  const char first = pattern_[item];
  if (first == '[') return is_in_set(byte, pattern_.substr(item + 1, class_end - item - 2));
  return first == '%' ? is_in_class(byte, pattern_[item + 1]) : first == '.' || first == byte;
}

bool Matcher::accepts_at(Place place, std::size_t class_end) {
  return place.at < subject_.size() && accepts(subject_[place.at], place.item, class_end);
}

}  // namespace steward::script
