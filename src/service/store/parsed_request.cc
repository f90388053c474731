#include "service/store/parsed_request.h"

#include "service/commands/command_table.h"

namespace steward::kv {

ParsedRequest::ParsedRequest(BytesView payload) : bytes_(payload.size()) {
  if (bytes_ > kMaxKeptRequestBytes ||
      !request_.ParseFromArray(payload.data(), static_cast<int>(bytes_))) {
    error_ = kMalformedRequest;
  } else if (request_.commands_size() > kMaxRequestCommands) {
    error_ = "ERR too many commands in one request";
  }
  if (error_) request_.Clear();
}

const CheckedRequest& ParsedRequest::checked(Rules rules) const {
  if (!checked_ || !checked_->rules.is(rules)) checked_.emplace(check(request_, rules));
  return *checked_;
}

}  // namespace steward::kv
