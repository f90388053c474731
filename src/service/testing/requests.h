// How tests make requests to the key-value service, and read what it has encoded.
#pragma once

#include <gtest/gtest.h>

#include <vector>

#include "common/bytes.h"
#include "common/time.h"
#include "service/request/kv.pb.h"

namespace steward::kv {

inline Request request_of_words(const std::vector<std::vector<Bytes>>& commands, UnixMs time = 0) {
  Request request;
  request.set_client_time_ms(time);
  for (const auto& words : commands) {
    request.add_commands()->mutable_args()->Add(words.begin(), words.end());
  }
  return request;
}

template <class Decoded>
Decoded decoded_as(const Bytes& encoded) {
  Decoded message;
  EXPECT_TRUE(message.ParseFromString(encoded));
  return message;
}

}  // namespace steward::kv
