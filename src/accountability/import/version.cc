#include "accountability/import/version.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "accountability/import/debian_version.h"
#include "accountability/import/plain_text.h"

namespace steward::accountability {
namespace {

// A version is a row of these, and behind them the plain release without end.
struct Piece {
  int rank = 0;            // 0: the release itself
  std::size_t digits = 0;  // of a number, which is without leading zeros
  std::string text;

  auto operator<=>(const Piece&) const = default;
};
using Pieces = std::vector<Piece>;

constexpr int kNumberRank = 9;

bool is_decimal(char c) { return c >= '0' && c <= '9'; }
bool is_alphabetic(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool is_zero(const Piece& piece) { return piece.rank == kNumberRank && piece.digits == 0; }

Piece number_piece(std::string_view digits, int rank = kNumberRank) {
  digits.remove_prefix(std::min(digits.size(), digits.find_first_not_of('0')));
  return {rank, digits.size(), std::string(digits)};
}

// A run of digits, or of letters, or one other character.
std::string_view take_run(std::string_view& text) {
  const auto is_alike = is_decimal(text[0]) ? is_decimal : is_alphabetic;
  const auto size =
      std::max<std::ptrdiff_t>(1, std::ranges::find_if_not(text, is_alike) - text.begin());
  const std::string_view run = text.substr(0, static_cast<std::size_t>(size));
  text.remove_prefix(run.size());
  return run;
}

// The first piece; 0 where there is none.
Piece take_epoch(std::string_view& text) {
  const std::size_t end = text.find_first_not_of("0123456789");
  if (end == std::string_view::npos || (text[end] != ':' && text[end] != '!')) {
    return number_piece("");
  }
  return number_piece(take_until(text, text[end]));
}

Piece word_piece(std::string_view ecosystem, const std::string& word) {
  if (ecosystem == "gem") return {-1, 0, word};
  constexpr std::pair<std::string_view, int> kRanks[] = {
      {"dev", -6},       {"alpha", -5},   {"a", -5},   {"beta", -4},   {"b", -4},
      {"milestone", -3}, {"m", -3},       {"rc", -2},  {"c", -2},      {"cr", -2},
      {"pre", -2},       {"preview", -2}, {"ga", 0},   {"release", 0}, {"snapshot", -1},
      {"final", 0},      {"sp", 1},       {"post", 1}, {"rev", 1},     {"r", 1}};
  // Elsewhere a letter counts patches, as in OpenSSL's 1.1.1b.
  const bool knows_letters = ecosystem == "pypi" || ecosystem == "maven" || word == "r";
  for (const auto& [known, rank] : kRanks) {
    if (word == known && (word.size() > 1 || knows_letters)) return {rank, 0, {}};
  }
  return {2, 0, word};
}

// 1.0 is 1.0.0, and 1.0-rc is 1-rc.
Pieces common_pieces(std::string_view ecosystem, std::string_view text) {
  if (text.size() > 1 && (text[0] == 'v' || text[0] == 'V') && is_decimal(text[1])) {
    text.remove_prefix(1);
  }
  Pieces out = {take_epoch(text)};
  const auto drop_zeros = [&out] {
    while (out.size() > 1 && is_zero(out.back())) out.pop_back();
  };
  while (!text.empty()) {
    const std::string_view run = take_run(text);
    if (is_decimal(run[0])) out.push_back(number_piece(run));
    if (!is_alphabetic(run[0]) && run != "~") continue;
    drop_zeros();
    out.push_back(run == "~" ? Piece{-7, 0, {}} : word_piece(ecosystem, lower(run)));
  }
  drop_zeros();
  return out;
}

Pieces semantic_pieces(std::string_view text) {
  text = text.substr(0, text.find('+'));
  Pieces out = common_pieces("", take_until(text, '-'));
  if (!text.empty()) out.push_back({-1, 0, {}});
  for (const std::string_view part : parts_of(text, ".")) {
    const bool is_number = std::ranges::all_of(part, is_decimal);
    out.push_back(is_number ? number_piece(part, 1) : Piece{2, 0, std::string(part)});
  }
  return out;
}

Pieces rpm_pieces(std::string_view text) {
  Pieces out = {take_epoch(text)};
  while (!text.empty()) {
    const bool begins_release = text.rfind('-') == 0;
    const std::string_view run = take_run(text);
    if (begins_release) out.emplace_back();
    if (is_decimal(run[0])) out.push_back(number_piece(run));
    if (is_alphabetic(run[0])) out.push_back({2, 0, std::string(run)});
    if (run == "~" || run == "^") out.push_back({run == "~" ? -1 : 1, 0, {}});
  }
  return out;
}

Pieces pieces_of(std::string_view ecosystem, std::string_view text) {
  constexpr std::string_view kSemantic[] = {"npm", "cargo", "golang", "nuget", "hex", "pub"};
  if (ecosystem == "rpm") return rpm_pieces(text);
  if (std::ranges::count(kSemantic, ecosystem) > 0) return semantic_pieces(text);
  return common_pieces(ecosystem, text);
}

// Without the epoch. A distribution that goes back to an older version writes it behind "really".
std::string_view shipped_version(std::string_view version) {
  constexpr std::string_view kReally = "really";
  (void)take_epoch(version);
  const std::size_t really = version.rfind(kReally);
  if (really == std::string_view::npos) return version;
  version.remove_prefix(really + kReally.size());
  return version.substr(std::min(version.size(), version.find_first_not_of(".-+")));
}

// The numbers that a version begins with, and what follows them.
std::pair<std::string_view, std::string_view> numbers_and_rest(std::string_view version) {
  version = shipped_version(version);
  if (version.starts_with('v')) version.remove_prefix(1);
  const std::size_t end = std::min(version.size(), version.find_first_not_of("0123456789."));
  return {version.substr(0, end), version.substr(end)};
}

}  // namespace

int compare_versions(std::string_view ecosystem, std::string_view a, std::string_view b) {
  if (ecosystem == "deb") return compare_debian_versions(a, b);
  Pieces left = pieces_of(ecosystem, a);
  Pieces right = pieces_of(ecosystem, b);
  left.resize(std::max(left.size(), right.size()));
  right.resize(left.size());
  return left < right ? -1 : left == right ? 0 : 1;
}

bool is_plain_version(std::string_view text) {
  if (text.starts_with('v')) text.remove_prefix(1);
  return !text.empty() && is_decimal(text[0]) &&
         text.find_first_of(" *,|<>[]") == std::string_view::npos &&
         text.find("–") == std::string_view::npos && !text.ends_with('+') &&
         !lower(text).ends_with(".x");
}

bool is_range(std::string_view text) {
  if (text.starts_with('v')) text.remove_prefix(1);
  return !text.empty() && !is_alphabetic(text[0]) && !is_plain_version(text);
}

bool is_commit(std::string_view text) {
  constexpr std::size_t kShortDigits = 7;
  constexpr std::size_t kFullDigits = 40;
  // Other lengths of decimal digits are dates and build numbers.
  const bool is_counter = std::ranges::all_of(text, is_decimal) && text.size() != kShortDigits &&
                          text.size() != kFullDigits;
  return text.size() >= kShortDigits && !is_counter &&
         text.find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos;
}

bool is_moving_tag_of(std::string_view ecosystem, std::string_view tag, std::string_view version) {
  constexpr std::string_view kWithTags[] = {"github", "githubactions", "docker", "oci", "npm"};
  const bool has_tags =
      ecosystem.empty() ? tag.starts_with('v') : std::ranges::count(kWithTags, ecosystem) > 0;
  const std::string_view numbers = numbers_and_rest(tag).first;
  return has_tags && !numbers.empty() &&
         numbers_and_rest(version).first.starts_with(std::string(numbers) + ".");
}

bool is_between(std::string_view ecosystem, std::string_view version, std::string_view first,
                std::string_view last) {
  version = shipped_version(version);
  return compare_versions(ecosystem, shipped_version(first), version) < 0 &&
         compare_versions(ecosystem, version, shipped_version(last)) < 0;
}

bool are_builds_of_one_version(std::string_view a, std::string_view b) {
  const auto [numbers_of_a, rest_of_a] = numbers_and_rest(a);
  const auto [numbers_of_b, rest_of_b] = numbers_and_rest(b);
  if (numbers_of_a.empty() || compare_versions("", numbers_of_a, numbers_of_b) != 0) return false;
  const auto label_of = [](std::string_view rest) {
    return rest.substr(0, rest.find_first_of("0123456789"));
  };
  if (label_of(rest_of_a) != label_of(rest_of_b)) return true;
  const auto extends = [](std::string_view longer, std::string_view shorter) {
    return longer.starts_with(shorter) &&
           (longer.size() == shorter.size() || !is_decimal(longer[shorter.size()]));
  };
  return extends(rest_of_a, rest_of_b) || extends(rest_of_b, rest_of_a);
}

bool is_packaging_of(std::string_view ecosystem, std::string_view version,
                     std::string_view upstream) {
  if (!ecosystem.empty() && ecosystem != "deb" && ecosystem != "rpm" && ecosystem != "apk")
    return false;
  version = shipped_version(version);
  upstream = shipped_version(upstream);
  if (!version.starts_with(upstream)) return false;
  version.remove_prefix(upstream.size());
  // Beyond a revision, all but a new build may be the repair.
  if (version.empty() || version.starts_with("+b")) return true;
  return upstream.find('-') == std::string_view::npos && (version[0] == '-' || version[0] == '+');
}

}  // namespace steward::accountability
