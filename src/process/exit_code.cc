#include "process/exit_code.h"

#include "common/journal.h"
#include "common/process_limits.h"
#include "process/output.h"
#include "process/supervisor.h"

namespace steward::process {
namespace {

int code_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kBadInput:
    case ErrorCode::kNotFound:
    case ErrorCode::kPermission:
    case ErrorCode::kTooLarge:
      return kExitBadInput;
    case ErrorCode::kUnavailable:
    case ErrorCode::kUnknown:
    case ErrorCode::kOutsideWindow:
      return kExitNoConnection;
    case ErrorCode::kUnhealthy:
      return kExitUnhealthy;
    case ErrorCode::kCorrupt:
    case ErrorCode::kIo:
      return kExitError;
  }
  return kExitError;
}

}  // namespace

int report(const Error& error) {
  const auto limit = explain_file_limit(error.message);
  const std::string message = limit ? error.message + "; " + *limit : error.message;
  remark("{}", log::for_standard_error(log::Level::kError, "steward: " + message + "\n"));
  say_exit_reason(message);
  return code_of(error.code);
}

}  // namespace steward::process
