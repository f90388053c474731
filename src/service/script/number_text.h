// Converts between the numbers of scripts, text and integers, without the C library or its locale.
// The results are those of the GNU C library on x86-64, except that NaN has no sign, because
// processors disagree about it. The conversions of text count their work (lua_hooks.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace steward::script {

// What does not fit becomes the smallest integer, as it does in Redis on x86-64.
std::int64_t truncated(double number);

// As "%.14g" for 14 digits, which is the least that is allowed.
std::string number_to_text(double number, int digits);

// As strtod and strtoul, but only white space may follow the number.
std::optional<double> text_to_number(std::string_view text);
std::optional<double> text_to_number(std::string_view text, int base);

// As sprintf with one valid item, whose width and precision have at most two digits.
std::string format_item(std::string_view item, double number);
std::string format_item(std::string_view item, std::string_view text);

}  // namespace steward::script
