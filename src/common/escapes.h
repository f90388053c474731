// The escapes of URLs and of the shell.
#pragma once

#include <string>
#include <string_view>

namespace steward {

// Replaces each %XX by its byte. A percent sign that begins no escape stands for itself.
std::string percent_decoded(std::string_view text);

// The text as one word of a POSIX shell. It is quoted only if it has to be.
std::string shell_word(const std::string& text);

}  // namespace steward
