#include "cli/client/value_text.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "common/readable.h"

namespace steward::cli {
namespace {

std::string word_text(const Bytes& word) {
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '\'' && c != '\\'; };
  return !word.empty() && std::ranges::all_of(word, is_plain) ? word : in_quotes(word);
}

std::string list_text(const kv::Values& list) {
  return fmt::format("[{}]", fmt::join(list.values() | std::views::transform(value_text), ", "));
}

}  // namespace

std::string in_quotes(BytesView bytes) {
  Bytes text = "'";
  for (const char byte : bytes) {
    if (byte == '\'' || byte == '\\') text += '\\';
    text += byte;
  }
  return escape_unreadable(text + "'");
}

std::string words_text(const ByteList& words) {
  return fmt::format("{}", fmt::join(words | std::views::transform(word_text), " "));
}

std::string value_text(const kv::Value& value) {
  if (value.has_simple()) return escape_unreadable(value.simple());
  if (value.has_error()) return "(error) " + escape_unreadable(value.error());
  if (value.has_integer()) return std::to_string(value.integer());
  if (value.has_bulk()) return in_quotes(value.bulk());
  if (value.has_verbatim()) return in_quotes(value.verbatim().text());
  if (value.has_real()) return in_quotes(value.real());
  if (value.has_array()) return list_text(value.array());
  if (value.has_map()) return list_text(value.map());
  if (value.has_set()) return list_text(value.set());
  if (value.has_pairs()) return list_text(value.pairs());
  return value.has_listed_map() ? list_text(value.listed_map()) : "(nil)";
}

}  // namespace steward::cli
