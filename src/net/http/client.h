// One GET request, for asking a probe of http::Server.
#pragma once

#include <cstdint>
#include <string>

#include "common/result.h"
#include "common/time.h"
#include "net/http/server.h"

namespace steward::http {

// Returns the status and the body, which is untrusted and has at most 16 KiB. The error is
// kUnavailable if no HTTP response is complete within `timeout`. It blocks the calling thread.
Result<Response> get(const std::string& host, std::uint16_t port, const std::string& path,
                     Duration timeout);

}  // namespace steward::http
