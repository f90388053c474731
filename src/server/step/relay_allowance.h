// Bounds what a trusted node passes between one of its executors and other sites
// (docs/protocols/trusted-nodes.md). Not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "steward/cluster_config.h"

namespace steward::step {

class RelayAllowance {
 public:
  static constexpr std::int64_t kRequestBytesInSecond = 64 << 10;

  // Answers may take twice the rate that a correct source keeps to, which may be unlimited.
  explicit RelayAllowance(const OrderingConfig& ordering)
      : answer_bytes_in_second_(
            static_cast<std::int64_t>(ordering.transfer_rate_bits_per_s / 8 * 2)) {}

  // These two return whether the executor may send so much now, and then charge it.
  bool take_request(std::size_t bytes) {
    if (request_debt_ >= kRequestBytesInSecond) return false;
    request_debt_ += kFramingBytes + static_cast<std::int64_t>(bytes);
    return true;
  }
  // The requests do not bound the answers, because the asker may be faulty as well.
  bool take_answer(std::size_t bytes) {
    if (answer_bytes_in_second_ == 0 || bytes <= kFreeAnswerBytes) return true;
    if (answer_debt_ >= answer_bytes_in_second_) return false;
    answer_debt_ += static_cast<std::int64_t>(bytes);
    return true;
  }

  // What the executor receives pays for further requests.
  void on_received(std::size_t bytes) { pay(request_debt_, static_cast<std::int64_t>(bytes)); }
  void on_second() {
    pay(request_debt_, kRequestBytesInSecond);
    pay(answer_debt_, answer_bytes_in_second_);
  }
  bool has_debt() const { return request_debt_ > 0 || answer_debt_ > 0; }

 private:
  static constexpr std::int64_t kFramingBytes = 64;
  // A correct source does not pace its refusals, so they must not use up its allowance.
  static constexpr std::size_t kFreeAnswerBytes = 128;

  static void pay(std::int64_t& debt, std::int64_t bytes) {
    debt = std::max<std::int64_t>(debt - bytes, 0);
  }

  std::int64_t answer_bytes_in_second_;
  std::int64_t request_debt_ = 0;
  std::int64_t answer_debt_ = 0;
};

}  // namespace steward::step
