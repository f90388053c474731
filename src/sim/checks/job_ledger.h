// Follows each job from the blocking pop that takes it out of its queue. It must either be written
// to one user or go back, unless its gateway may have lost it. A gateway is named by the number in
// its requests, which differs after a restart. One thread uses it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "common/bytes.h"
#include "service/request/kv.pb.h"

namespace steward::sim {

class JobLedger {
 public:
  using Excuse = std::function<void()>;

  explicit JobLedger(std::function<void(std::string)> violation)
      : violation_(std::move(violation)) {}

  // These two follow the agreed order.
  void popped(const Bytes& job, const kv::Request& pop);
  void returned(const Bytes& job);
  void written(const Bytes& job);
  void received(const Bytes& job);

  // Call it when a pop or a return leaves, and call its result if the gateway will never learn the
  // outcome. That excuses the loss of this request's job, and of no other.
  Excuse excuse_for(const kv::Request& request);
  // Call it only while the gateway holds no pop, return or unwritten reply.
  void check_losses(std::uint64_t gateway);
  void gateway_stopped(std::uint64_t gateway);

  std::size_t jobs_received() const { return received_.size(); }

 private:
  // It consists of the gateway, its time and the command. Equal pops of one millisecond share it.
  using PopName = std::tuple<std::uint64_t, std::uint64_t, Bytes>;
  struct Holder {
    PopName pop;
    std::uint64_t serial = 0;  // A job that has gone back can be taken again.
    bool is_settled = false;   // Its loss is excused, or has been reported.
  };

  static PopName name_of(const kv::Request& pop);

  std::function<void(std::string)> violation_;
  std::map<Bytes, Holder> holders_;
  std::uint64_t pops_ = 0;
  std::multiset<PopName> unknown_pops_;
  std::set<std::uint64_t> stopped_;
  std::set<Bytes> received_;
};

}  // namespace steward::sim
