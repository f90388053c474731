// A payload that is parsed and checked once, however many ask about it. One thread.
#pragma once

#include <google/protobuf/arena.h>

#include <cstddef>
#include <optional>
#include <string_view>

#include "service/request/checked_command.h"
#include "service/request/request_limits.h"

namespace steward::kv {

inline constexpr std::string_view kMalformedRequest = "ERR malformed request";

class ParsedRequest {
 public:
  // A payload that is malformed, or too large even for the history, gives an empty request.
  explicit ParsedRequest(BytesView payload);

  // The only reply to a payload that cannot run.
  std::optional<std::string_view> error(std::size_t most_bytes = kMaxKeptRequestBytes) const {
    return bytes_ > most_bytes ? kMalformedRequest : error_;
  }
  const Request& request() const { return request_; }
  // The result is valid until the next call with other rules, which only older versions need.
  const CheckedRequest& checked(Rules rules) const;
  // The response lives as long as this object.
  Response& new_response() const { return *Response::default_instance().New(&arena_); }

 private:
  // With this room, most requests allocate nothing but their long strings.
  alignas(8) mutable char room_[8 << 10];
  mutable google::protobuf::Arena arena_{room_, sizeof room_};
  Request& request_ = *Request::default_instance().New(&arena_);
  std::size_t bytes_;
  std::optional<std::string_view> error_;
  mutable std::optional<CheckedRequest> checked_;
};

}  // namespace steward::kv
