// What verbs print: the answer to standard output, of which nothing may be missing when the exit
// code is 0, and remarks to standard error for whoever looks on.
#pragma once

#include <fmt/format.h>

#include <cstdio>
#include <string>
#include <utility>

#include "common/result.h"

namespace steward::process {

// Standard input, output and error that were closed when the program was started would be the next
// files that it opens, which what is printed would then go into. Call it first.
void occupy_standard_files();

// Never fails, unlike fmt::print: where nobody listens the work goes on.
template <class... Args>
void remark(fmt::format_string<Args...> format, Args&&... args) {
  (void)std::fputs(fmt::format(format, std::forward<Args>(args)...).c_str(), stderr);
}

// What was printed so far has left the process when it returns. Throws what fmt::print throws: main
// ends the verb then.
void flush_answer();

// Main's last call. The verb's exit code; or 1, with a message, when not all of its answer could be
// written.
int finish_answer(int exit_code);

// Where fmt::print ended the verb with this error; 0 where it is not known. Ends the process as
// SIGPIPE does when the reader has gone.
int report_unwritten(int error);

// With `errno`.
Error cannot_write(const std::string& path, int error);

}  // namespace steward::process
