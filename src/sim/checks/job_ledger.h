// Follows each job from the blocking pop that takes it out of its queue. It must either be written
// to one user or go back, unless its gateway may have lost it. A gateway is named by the number in
// its requests, which differs after a restart. One thread uses it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "common/bytes.h"

namespace steward::sim {

class JobLedger {
 public:
  explicit JobLedger(std::function<void(std::string)> violation)
      : violation_(std::move(violation)) {}

  // These two follow the agreed order.
  void popped(const Bytes& job, std::uint64_t gateway);
  void returned(const Bytes& job);
  void written(const Bytes& job);
  void received(const Bytes& job);
  // After a crash there is no bound.
  void gateway_ended(std::uint64_t gateway, std::optional<std::size_t> most_lost);

  std::size_t jobs_received() const { return received_.size(); }

 private:
  void check_losses(std::uint64_t gateway) const;

  std::function<void(std::string)> violation_;
  std::map<Bytes, std::uint64_t> holders_;
  std::map<std::uint64_t, std::size_t> most_lost_;
  std::set<Bytes> received_;
};

}  // namespace steward::sim
