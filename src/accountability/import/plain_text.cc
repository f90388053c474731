#include "accountability/import/plain_text.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "common/text.h"

namespace steward::accountability {
namespace {

using namespace std::string_view_literals;

constexpr std::uint32_t kNoCharacter = 0xfffd;

// From 0x80 to 0x9f; beyond them it is Latin-1.
constexpr std::u16string_view kWindows1252 = u"€?‚ƒ„…†‡ˆ‰Š‹Œ?Ž??‘’“”•–—˜™š›œ?žŸ";

struct Units {
  std::size_t bytes = 2;
  bool is_big_endian = false;
};

void append_utf8(Bytes& out, std::uint32_t code) {
  if (code > 0x10ffff || (code >= 0xd800 && code < 0xe000)) code = kNoCharacter;
  const unsigned more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  constexpr std::uint32_t kFirst[] = {0, 0xc0, 0xe0, 0xf0};
  out += static_cast<char>(kFirst[more] | code >> 6 * more);
  for (unsigned i = more; i-- > 0;) out += static_cast<char>(0x80 | (code >> 6 * i & 0x3f));
}

// Without a mark, by the zeros beside the first letter, which is ASCII in all formats.
std::optional<Units> wide_units(BytesView file) {
  if (file.size() < 4) return std::nullopt;
  if (file.substr(2, 2) == "\0\0"sv) return Units{4, false};
  if (file.starts_with("\0\0"sv)) return Units{4, true};
  if (file.starts_with("\xff\xfe") || file[1] == '\0') return Units{2, false};
  if (file.starts_with("\xfe\xff") || file[0] == '\0') return Units{2, true};
  return std::nullopt;
}

Bytes from_wide(BytesView file, Units units) {
  const auto unit_at = [&](std::size_t at) {
    std::uint32_t unit = 0;
    for (std::size_t i = 0; i < units.bytes && at + units.bytes <= file.size(); ++i) {
      const std::size_t byte = units.is_big_endian ? i : units.bytes - 1 - i;
      unit = unit << 8 | static_cast<unsigned char>(file[at + byte]);
    }
    return unit;
  };
  Bytes out;
  out.reserve(file.size() / units.bytes);
  for (std::size_t at = 0; at + units.bytes <= file.size(); at += units.bytes) {
    std::uint32_t code = unit_at(at);
    if (code >> 10 == 0xd800 >> 10 && unit_at(at + units.bytes) >> 10 == 0xdc00 >> 10) {
      code = 0x10000 + ((code & 0x3ff) << 10 | (unit_at(at += units.bytes) & 0x3ff));
    }
    append_utf8(out, code);
  }
  return out;
}

// Byte by byte: lists that many have written are in both.
Bytes from_narrow(Bytes file) {
  Bytes out;
  std::size_t copied = 0;
  for (std::size_t at = 0; at < file.size(); ++at) {
    const auto byte = static_cast<unsigned char>(file[at]);
    if (byte < 0x80) continue;
    if (const std::size_t size = character_bytes(BytesView(file).substr(at)); size > 0) {
      at += size - 1;
      continue;
    }
    out.append(file, copied, at - copied);
    append_utf8(out, byte < 0xa0 ? kWindows1252[byte - 0x80U] : byte);
    copied = at + 1;
  }
  if (copied == 0) return file;
  out.append(file, copied);
  return out;
}

char lower_letter(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 'a' - 'A') : c; }

}  // namespace

Bytes plain_text(Bytes file) {
  const std::optional<Units> units = wide_units(file);
  Bytes text = units ? from_wide(file, *units) : from_narrow(std::move(file));
  if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
  if (text.ends_with('\x1a')) text.pop_back();  // as `copy` of Windows ends a file
  std::size_t kept = std::min(text.find('\r'), text.size());
  for (std::size_t at = kept; at < text.size(); ++at) {
    const bool is_return = text[at] == '\r';
    // Twice, where a program that wrote CRLF had its output translated.
    if (is_return && BytesView(text).substr(at).starts_with("\r\r\n")) continue;
    if (!is_return || text[at + 1] != '\n') text[kept++] = is_return ? '\n' : text[at];
  }
  text.resize(kept);
  return text;
}

std::string_view trim(std::string_view text) {
  constexpr std::string_view kNoBreak = "\xc2\xa0";
  const auto is_blank = [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; };
  while (!text.empty() && (is_blank(text.front()) || text.starts_with(kNoBreak))) {
    text.remove_prefix(is_blank(text.front()) ? 1 : kNoBreak.size());
  }
  while (!text.empty() && (is_blank(text.back()) || text.ends_with(kNoBreak))) {
    text.remove_suffix(is_blank(text.back()) ? 1 : kNoBreak.size());
  }
  return text;
}

std::string lower(std::string_view text) {
  std::string out(text);
  std::ranges::transform(out, out.begin(), lower_letter);
  return out;
}

bool is_same_word(std::string_view a, std::string_view b) {
  return a.size() == b.size() && std::ranges::equal(a, b, {}, lower_letter, lower_letter);
}

std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), taken.size() + 1));
  return taken;
}

std::vector<std::string_view> parts_of(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const std::size_t end =
        separators.size() == 1 ? text.find(separators[0]) : text.find_first_of(separators);
    if (const auto part = trim(text.substr(0, end)); !part.empty()) parts.push_back(part);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return parts;
}

Result<std::vector<std::string>> fields_of(std::string_view row, char separator) {
  std::vector<std::string> out(1);
  bool quoted = false;
  for (std::size_t i = 0; i < row.size(); ++i) {
    const char c = row[i];
    if (quoted && c == '"' && i + 1 < row.size() && row[i + 1] == '"') {
      out.back() += '"';
      ++i;
    } else if (c == '"') {
      quoted = !quoted;
    } else if (c == separator && !quoted) {
      out.emplace_back();
    } else {
      out.back() += c;
    }
  }
  if (quoted) return bad_input("a quotation mark is not closed");
  for (std::string& field : out) field = std::string(trim(field));
  return out;
}

}  // namespace steward::accountability
