#include "accountability/alias.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include "accountability/catalogue.h"
#include "accountability/plain_text.h"

namespace steward::accountability {
namespace {

constexpr std::size_t kLeastChecksumDigits = 32;

std::optional<Bytes> from_base64(std::string_view text) {
  constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  Bytes out;
  std::size_t bits = 0;
  unsigned count = 0;
  for (const char c : text.substr(0, text.find('='))) {
    const std::size_t digit = kDigits.find(c);
    if (digit == std::string_view::npos) return std::nullopt;
    bits = bits << 6 | digit;
    count += 6;
    if (count >= 8) out += static_cast<char>(bits >> (count -= 8));
  }
  return out;
}

}  // namespace

std::string percent_decoded(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned code = 0;
    const char* const digits = text.data() + i + 1;
    const bool is_encoded = text[i] == '%' && i + 2 < text.size() &&
                            std::from_chars(digits, digits + 2, code, 16).ptr == digits + 2;
    out += is_encoded ? static_cast<char>(code) : text[i];
    if (is_encoded) i += 2;
  }
  return out;
}

std::optional<PackageUrl> parse_purl(std::string_view text) {
  if (!is_same_word(take_until(text, ':'), "pkg")) return std::nullopt;
  std::string_view qualifiers = take_until(text, '#');
  text = take_until(qualifiers, '?');
  PackageUrl out;
  for (std::string_view value : parts_of(qualifiers, "&")) {
    if (take_until(value, '=') == "upstream") out.upstream = percent_decoded(value);
  }
  // npm's scopes are written with a bare '@', too.
  const std::size_t at = text.rfind('@');
  if (at != std::string_view::npos && at > 0 && text[at - 1] != '/') {
    out.version = percent_decoded(text.substr(at + 1));
    text = text.substr(0, at);
  }
  const std::vector<std::string_view> parts = parts_of(text, "/");
  if (parts.size() < 2) return std::nullopt;
  out.type = lower(parts[0]);
  for (std::size_t i = out.is_of_distribution() ? parts.size() - 1 : 1; i < parts.size(); ++i) {
    out.package += (out.package.empty() ? "" : "/") + lower(percent_decoded(parts[i]));
  }
  if (out.type == "pypi") {
    std::ranges::replace_if(
        out.package, [](char c) { return c == '_' || c == '.'; }, '-');
  }
  return out;
}

std::optional<Alias> parse_cpe(std::string_view text) {
  if (!is_same_word(take_until(text, ':'), "cpe")) return std::nullopt;
  if (text.starts_with("2.3:")) text.remove_prefix(4);
  std::vector<std::string> fields(1);  // part, vendor, product, version, …
  for (std::size_t i = 0; i < text.size() && fields.size() <= 4; ++i) {
    if (text[i] == ':') {
      fields.emplace_back();
    } else {
      fields.back() += text[text[i] == '\\' && i + 1 < text.size() ? ++i : i];
    }
  }
  if (fields.size() < 3) return std::nullopt;
  const bool has_version = fields.size() > 3 && fields[3] != "*" && fields[3] != "-";
  return Alias{lower(percent_decoded("cpe:" + fields[1] + ":" + fields[2])),
               has_version ? percent_decoded(fields[3]) : ""};
}

std::optional<Alias> parse_checksum(std::string_view text) {
  std::string digits = lower(trim(text.substr(text.rfind(':') + 1)));
  if (digits.starts_with("sha") && digits.find('-') != std::string::npos) {
    digits = to_hex(from_base64(text.substr(text.find('-') + 1)).value_or(""));
  }
  const bool is_hex = digits.find_first_not_of("0123456789abcdef") == std::string::npos;
  const bool is_made_up = digits.find_first_not_of('0') == std::string::npos;
  if (digits.size() < kLeastChecksumDigits || !is_hex || is_made_up) return std::nullopt;
  return Alias{"sum:" + digits, ""};
}

void add_alias(std::string& aliases, const Alias& alias) {
  if (!alias.name.empty())
    aliases += clean_name(alias.name) + "\t" + clean_name(alias.version) + "\n";
}

AliasView take_alias(std::string_view& aliases) {
  std::string_view line = take_until(aliases, '\n');
  const std::string_view name = take_until(line, '\t');
  return {name, line};
}

}  // namespace steward::accountability
