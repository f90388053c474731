#include "cli/import/server_facts.h"

#include <algorithm>
#include <charconv>
#include <sstream>

namespace steward::cli::importing {
namespace {

std::optional<std::uint64_t> number_after(BytesView text, BytesView label) {
  const std::size_t at = text.find(label);
  if (at == BytesView::npos) return std::nullopt;
  text.remove_prefix(at + label.size());
  std::uint64_t number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  return parsed.ec == std::errc() ? std::optional(number) : std::nullopt;
}

}  // namespace

ServerFacts::ServerFacts(BytesView info) {
  std::istringstream lines{std::string(info)};
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with('\r')) line.pop_back();
    const std::size_t colon = line.find(':');
    if (colon == std::string::npos) continue;
    fields_[line.substr(0, colon)] = line.substr(colon + 1);
    if (line.starts_with("db") && number_after(line, ":keys=").value_or(0) > 0) {
      databases_[number_after(line, "db").value_or(0)] = {
          std::max(number_after(line, "subexpiry=").value_or(0),
                   number_after(line, "keys_with_volatile_items=").value_or(0))};
    }
  }
}

BytesView ServerFacts::text(BytesView field) const {
  const auto found = fields_.find(field);
  return found == fields_.end() ? BytesView() : found->second;
}

std::optional<std::uint64_t> ServerFacts::number(BytesView field) const {
  return number_after(text(field), "");
}

bool ServerFacts::may_evict() const {
  return text("maxmemory") != "0" && text("maxmemory_policy") != "noeviction";
}

std::optional<std::uint64_t> ServerFacts::free_memory() const {
  const std::uint64_t limit = number("maxmemory").value_or(0);
  const auto used = number("used_memory");
  if (limit == 0 || !used) return std::nullopt;
  const std::uint64_t exempt = std::min(*used, number("mem_not_counted_for_evict").value_or(0));
  return limit - std::min(limit, *used - exempt);
}

}  // namespace steward::cli::importing
