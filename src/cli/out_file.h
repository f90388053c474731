// Where --out leads. No verb writes through a symbolic link, or over what it did not make. Links
// among the folders above are followed.
#pragma once

#include <cstdio>
#include <functional>
#include <string>

#include "common/bytes.h"
#include "common/result.h"

namespace steward::cli {

// Whether a file that begins so is an earlier output of the verb. Is shown up to 1 KiB.
using IsOwnOutput = bool (*)(BytesView start);

// To a file that is new, empty or the verb's own; to a pipe or a device such as a terminal; or to
// what the process was given: /dev/stdout, /dev/stderr, /dev/fd/N. kBadInput for all else, which
// stays as it is. `write` may throw what fmt::print throws.
Status write_file(const std::string& path, IsOwnOutput is_own,
                  const std::function<void(std::FILE*)>& write);
Status write_file(const std::string& path, IsOwnOutput is_own, BytesView content);

// Puts a file of mode 0600 at `path` at once, and durably, if `write` succeeds. Otherwise it leaves
// nothing behind. It replaces only a regular file that is empty or the verb's own.
Status write_whole_file(const std::string& path, IsOwnOutput is_own,
                        const std::function<Status(std::FILE*)>& write);

// Gives mode 0600 to an empty regular file of this user, such as one that the shell has just made.
void make_private_if_new(int descriptor);

// Whether what is written there mixes with what is printed.
bool is_standard_output(const std::string& path);

// Of a file or a folder, which need not exist.
Status check_no_link(const std::string& path);

}  // namespace steward::cli
