#include "accountability/import/alias.h"

#include <sodium.h>

#include <algorithm>
#include <vector>

#include "accountability/catalogue.h"
#include "accountability/import/plain_text.h"
#include "common/escapes.h"
#include "common/text.h"

namespace steward::accountability {
namespace {

constexpr std::size_t kLeastChecksumDigits = 32;

// Empty if the text is not Base64. The padding is optional.
Bytes from_base64(std::string_view text) {
  text = text.substr(0, text.find('='));
  Bytes out(text.size(), '\0');
  std::size_t size = 0;
  const int failed = sodium_base642bin(reinterpret_cast<unsigned char*>(out.data()), out.size(),
                                       text.data(), text.size(), nullptr, &size, nullptr,
                                       sodium_base64_VARIANT_ORIGINAL_NO_PADDING);
  out.resize(failed == 0 ? size : 0);
  return out;
}

constexpr std::string_view kDecimals = "0123456789";

// The position of the first colon before a version, as in org.x:log:1.0, and not in org.x:3d.
std::size_t colon_before_version(std::string_view word, std::size_t begin) {
  for (std::size_t colon = word.find(':', begin); colon != std::string_view::npos;
       colon = word.find(':', colon + 1)) {
    const std::size_t first = colon + (word.substr(colon).starts_with(":v") ? 2 : 1);
    const std::size_t end = word.find_first_not_of(kDecimals, first);
    if (end == std::string_view::npos) return colon;
    const std::string_view next = end > first ? ".:+-" : "=<>~^![(*";
    if (next.find(word[end]) != std::string_view::npos) return colon;
  }
  return std::string_view::npos;
}

}  // namespace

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
  if (out.type == "golang") {  // Scanners differ on the standard library.
    if (out.package == "std") out.package = "stdlib";
    if (out.version.starts_with("go")) out.version.erase(0, 2);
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
    digits = to_hex(from_base64(text.substr(text.find('-') + 1)));
  }
  const bool is_hex = digits.find_first_not_of("0123456789abcdef") == std::string::npos;
  const bool is_made_up = digits.find_first_not_of('0') == std::string::npos;
  if (digits.size() < kLeastChecksumDigits || !is_hex || is_made_up) return std::nullopt;
  return Alias{"sum:" + digits, ""};
}

void add_alias(std::string& aliases, const Alias& alias) {
  // One byte beyond the limit stays, so that limit_names() sees what is too long.
  const auto clean = [](std::string_view text) {
    return only_characters(text.substr(0, kMaxNameBytes + 1));
  };
  if (!alias.name.empty()) aliases += clean(alias.name) + "\t" + clean(alias.version) + "\n";
}

AliasView take_alias(std::string_view& aliases) {
  std::string_view line = take_until(aliases, '\n');
  const std::string_view name = take_until(line, '\t');
  return {name, line};
}

std::string_view bare_name(std::string_view name) {
  const std::size_t digits = name.find_last_not_of(kDecimals) + 1;
  const std::string_view before = name.substr(0, digits);
  if (digits < name.size() && (before.ends_with("/v") || before.ends_with(".v"))) {
    name = name.substr(0, digits - 2);
  }
  return name.substr(name.find_last_of("/:") + 1);
}

std::string_view ecosystem_called(std::string_view word) {
  static constexpr std::string_view kEcosystems[] = {"npm", "pypi",   "pip",   "maven", "cargo",
                                                     "go",  "golang", "nuget", "gem",   "rubygems",
                                                     "deb", "debian", "rpm",   "apk",   "composer"};
  const auto* const found = std::ranges::find(kEcosystems, lower(word));
  if (found == std::end(kEcosystems)) return {};
  return *found == "pip" ? "pypi" : *found;
}

bool is_ecosystem(std::string_view word) { return !ecosystem_called(word).empty(); }

std::string ecosystem_named_by(std::string_view text) {
  if (const auto url = parse_purl(text)) return url->type;
  const bool has_prefix = split_version(text).name.data() != text.data();
  return std::string(has_prefix ? ecosystem_called(take_until(text, ':')) : "");
}

AliasView split_version(std::string_view word) {
  if (parse_cpe(word) || parse_checksum(word)) return {word, {}};
  const bool is_purl = parse_purl(word).has_value();
  if (is_purl) word = word.substr(0, word.find_first_of("?#"));
  const std::size_t first_colon = word.find(':');
  // The names of npm may begin as versions do: npm:v8-compile-cache is no version of npm itself.
  const std::size_t after_digits = word.find_first_not_of("v0123456789", first_colon + 1);
  const bool is_npm_name = word.starts_with("npm:") && word.find('-') == after_digits &&
                           after_digits != std::string_view::npos;
  if ((is_npm_name || first_colon != colon_before_version(word, 0)) &&
      is_ecosystem(word.substr(0, first_colon))) {
    word.remove_prefix(first_colon + 1);
  }
  const std::size_t begin = is_purl ? word.rfind('/') + 2 : word.starts_with("src:") ? 5 : 1;
  const std::size_t end = std::min(
      {word.size(), word.find_first_of("@=<>~^![", begin), colon_before_version(word, begin)});
  std::string_view version = word.substr(end);
  version.remove_prefix(std::min(version.size(), version.find_first_not_of("@=:")));
  // Maven's scope may follow, as in org.x:log:jar:1.0:compile.
  const std::size_t scope = version.rfind(':');
  if (version.find_first_of(kDecimals, scope) == std::string_view::npos) {
    version = version.substr(0, scope);
  }
  return {word.substr(0, end), version};
}

}  // namespace steward::accountability
