#include "accountability/import/debian_paragraph.h"

#include <algorithm>
#include <utility>

#include "accountability/catalogue.h"
#include "accountability/import/plain_text.h"

namespace steward::accountability {
namespace {

constexpr std::pair<std::string_view, std::string_view Paragraph::*> kFields[] = {
    {"Package", &Paragraph::package},
    {"Version", &Paragraph::version},
    {"Maintainer", &Paragraph::maintainer},
    {"Uploaders", &Paragraph::uploaders},
    {"Status", &Paragraph::status},
    {"Essential", &Paragraph::essential},
    {"SHA256", &Paragraph::sha256},
    {"Architecture", &Paragraph::architecture},
    {"Source", &Paragraph::source},
    {"Binary", &Paragraph::binary},
    {"Provides", &Paragraph::provides},
    {"Pre-Depends", &Paragraph::pre_depends},
    {"Depends", &Paragraph::depends},
    {"Built-Using", &Paragraph::built_using},
    {"Static-Built-Using", &Paragraph::static_built_using},
    {"Build-Depends", &Paragraph::build_depends},
    {"Build-Depends-Arch", &Paragraph::build_depends_arch},
    {"Build-Depends-Indep", &Paragraph::build_depends_indep}};

// With the lines that go on from it, which begin with a blank.
std::string_view take_field(std::string_view& text) {
  const std::string_view all = text;
  do {
    (void)take_until(text, '\n');
  } while (text.starts_with(' ') || text.starts_with('\t'));
  return all.substr(0, all.size() - text.size());
}

}  // namespace

bool Paragraph::is_source() const {
  return !binary.empty() || !build_depends.empty() || !build_depends_arch.empty() ||
         !build_depends_indep.empty();
}

bool Paragraph::is_removed() const {
  return status.ends_with("not-installed") || status.ends_with("config-files");
}

std::string_view take_paragraph(std::string_view& text) {
  std::string_view rest = text;
  std::size_t size = 0;
  while (!rest.empty()) {
    const std::string_view line = trim(take_until(rest, '\n'));
    if (line.empty() && size > 0) break;
    if (size == 0 && (line.empty() || line[0] == '#')) text = rest;
    size = text.size() - rest.size();
  }
  return trim(std::exchange(text, rest).substr(0, size));
}

std::optional<Paragraph> parse_paragraph(std::string_view text) {
  Paragraph out;
  while (!text.empty()) {
    std::string_view value = take_field(text);
    const std::string_view name = trim(take_until(value, ':'));
    for (const auto& [known, place] : kFields) {
      if (!is_same_word(name, known)) continue;
      if ((out.*place).data() != nullptr) return std::nullopt;
      out.*place = trim(value);
    }
    for (std::size_t i = 0; i < out.skipped.size(); ++i) {
      if (!is_same_word(name, kSkippedFields[i])) continue;
      out.skipped[i] += static_cast<std::uint32_t>(parts_of(value, ",").size());
    }
  }
  return out;
}

std::optional<Relation> parse_relation(std::string_view text) {
  Relation out;
  const std::size_t open = text.find('(');
  std::string_view name = trim(text.substr(0, std::min(open, text.find_first_of("[<"))));
  if (open != std::string_view::npos) {
    const std::size_t close = text.find(')', open);
    if (close == std::string_view::npos) return std::nullopt;
    const std::string_view inside = trim(text.substr(open + 1, close - open - 1));
    const std::size_t version = inside.find_first_not_of("<>=");
    if (version == std::string_view::npos || version == 0) return std::nullopt;
    out.relation = inside.substr(0, version);
    out.version = trim(inside.substr(version));
    name = trim(text.substr(0, open));
  }
  if (out.version.size() > kMaxNameBytes) return std::nullopt;
  out.name = name.substr(0, name.find(':'));
  if (out.name.empty() || out.name.find_first_of(" \t\n") != std::string_view::npos) {
    return std::nullopt;
  }
  return out;
}

}  // namespace steward::accountability
