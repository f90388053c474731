// Recognises and reports a stored format that only a newer release reads. Such data is not damaged,
// so nobody may advise a repair of it.
#pragma once

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/result.h"

namespace steward {

// `newest` is the name of a format with a number, such as "steward-archive-1". This fails with
// kBadInput if `found` begins with the same name and a higher number. `subject` names the data in
// the message. If the data has a checksum, verify that first, because damage can change a number.
inline Status check_format_is_not_newer(const std::string& subject, std::string_view found,
                                        std::string_view newest) {
  const std::string_view name = newest.substr(0, newest.find_first_of("0123456789"));
  const auto number_in = [start = name.size()](std::string_view text) {
    std::uint32_t number = 0;
    std::from_chars(text.data() + start, text.data() + text.size(), number);
    return number;
  };
  if (!found.starts_with(name) || number_in(found) <= number_in(newest)) return {};
  return bad_input(subject + " has a newer format than this program reads (" + std::string(name) +
                   std::to_string(number_in(found)) + "): use a newer release of steward");
}

}  // namespace steward
