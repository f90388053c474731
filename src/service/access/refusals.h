// Counts the refusals of one request, and tells its sender of the first ones, for ACL LOG.
#pragma once

#include <cstdint>
#include <string>

#include "common/probe.h"
#include "service/access/permit.h"
#include "service/request/kv.pb.h"

namespace steward::kv {

class Refusals {
 public:
  static constexpr int kMostTold = 16;

  // Both arguments outlive it.
  Refusals(Response& response, std::uint64_t& count) : response_(response), count_(count) {}

  // Returns the error.
  std::string add(const Refusal& refusal) {
    probe<"command refused by a rule">();
    ++count_;
    if (response_.refusals_size() < kMostTold) response_.add_refusals(refusal.SerializeAsString());
    return error_of(refusal);
  }

 private:
  Response& response_;
  std::uint64_t& count_;
};

}  // namespace steward::kv
