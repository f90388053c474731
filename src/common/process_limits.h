// The operating system's limits on the open files and the tasks of this process. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace steward {

// Raises the soft limits on open files and on tasks as far as the hard limits allow, and returns
// open_files_limit(). Every program calls it before it opens a store or a socket.
std::uint64_t raise_process_limits();

// The soft limit on open files.
std::uint64_t open_files_limit();

// If the text of an error says that no more files can be opened, this returns a sentence that
// names the limit and its remedy. It takes text because RocksDB and Asio keep no more of an error.
std::optional<std::string> explain_file_limit(std::string_view error);

// The same for the text of an exception, which can also say that a thread could not be started.
std::optional<std::string> explain_limit(std::string_view exception);

}  // namespace steward
