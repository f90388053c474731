#include "cli/graph/time_of_day.h"

#include <algorithm>
#include <cstring>
#include <ctime>
#include <optional>

namespace steward::cli {
namespace {

struct GivenTime {
  std::tm fields{};
  bool has_date = false;
  bool is_end = false;
  std::optional<long> offset;  // east of UTC

  // Without a date: so many days after that of `near`.
  std::time_t second(std::time_t near = 0, int days = 0) const {
    std::tm all = fields;
    if (!has_date) {
      const std::time_t shifted = near + offset.value_or(0);
      std::tm day{};
      offset ? gmtime_r(&shifted, &day) : localtime_r(&shifted, &day);
      all.tm_year = day.tm_year;
      all.tm_mon = day.tm_mon;
      all.tm_mday = day.tm_mday + days;
    }
    if (offset) return timegm(&all) - *offset;
    // In autumn an hour comes twice: the span takes in both.
    for (const int is_summer : {is_end ? 0 : 1, -1}) {
      std::tm tried = all;
      tried.tm_isdst = is_summer;
      const std::time_t found = std::mktime(&tried);
      if (is_summer < 0 || tried.tm_isdst == is_summer) return found;
    }
    return 0;
  }

  std::time_t last_until(std::time_t end) const {
    return second(end) <= end ? second(end) : second(end, -1);
  }
};

// Null if `text` does not begin with one of them.
const char* take_time(const char* text, std::initializer_list<const char*> formats, std::tm& to) {
  for (const char* format : formats) {
    std::tm read = to;
    if (const char* rest = strptime(text, format, &read)) return to = read, rest;
  }
  return nullptr;
}

Result<GivenTime> parse_given(const std::string& text, bool is_end) {
  GivenTime out;
  out.is_end = is_end;
  const char* rest = take_time(text.c_str(), {"%Y-%m-%d"}, out.fields);
  std::tm day = out.fields;
  out.has_date = rest != nullptr && timegm(&day) >= 0 && day.tm_mday == out.fields.tm_mday;
  if (!out.has_date) rest = text.c_str();
  if (out.has_date && *rest == '\0') rest = is_end ? "23:59:59" : "00:00";
  if (out.has_date && (*rest == 'T' || *rest == 't')) ++rest;
  rest = take_time(rest, {"%I:%M:%S %p", "%I:%M %p", "%I %p", "%H:%M:%S", "%H:%M"}, out.fields);
  if (rest != nullptr && *rest == '.') rest += 1 + std::strspn(rest + 1, "0123456789");
  if (std::tm zone{}; rest != nullptr && *rest != '\0') {
    rest = take_time(rest, {" %z", " UTC"}, zone);
    out.offset = zone.tm_gmtoff;
  }
  const bool may_be_span = !out.has_date && out.offset.value_or(0) < 0;  // 09:00-10:00
  if (rest != nullptr && *rest == '\0' && !may_be_span) return out;
  return bad_input("\"" + text +
                   "\" is no time, or not one for certain: write 09:30, 2026-03-29 or "
                   "2026-03-29T09:30:00Z");
}

}  // namespace

Result<TimeSpan> parse_time_span(const std::string& from, const std::string& to,
                                 std::uint64_t now) {
  const auto first = from.empty() ? GivenTime() : parse_given(from, false);
  const auto last = to.empty() ? GivenTime() : parse_given(to, true);
  if (!first || !last) return (first ? last : first).error();
  const auto present = static_cast<std::time_t>(now);
  std::time_t end = last->has_date ? last->second() : present;
  const std::time_t begin = from.empty()      ? 0
                            : first->has_date ? first->second()
                                              : first->last_until(end);
  if (!to.empty() && !last->has_date) {
    end = from.empty() ? last->last_until(present) : last->second(begin);
    if (end < begin) end = last->second(begin, 1);
  }
  if (begin > end)
    return bad_input("--from is later than " + std::string(to.empty() ? "now" : "--to"));
  return TimeSpan{
      static_cast<std::uint64_t>(std::max<std::time_t>(begin, 0)),
      to.empty() ? ~std::uint64_t{0} : static_cast<std::uint64_t>(std::max<std::time_t>(end, 0))};
}

std::string local_time(std::uint64_t second) {
  const auto time = static_cast<std::time_t>(second);
  std::tm fields{};
  char text[64];
  if (localtime_r(&time, &fields) == nullptr) return "?";
  std::string out(text, std::strftime(text, sizeof text, "%FT%T%z", &fields));
  return out.insert(out.size() - 2, ":");
}

}  // namespace steward::cli
