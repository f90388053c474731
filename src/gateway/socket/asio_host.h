// The host environment of real gateways and of the client library. `context` outlives it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <optional>

#include "common/wall_clock.h"
#include "gateway/host.h"

namespace steward::gateway {

class AsioHost final : public Host {
 public:
  explicit AsioHost(boost::asio::io_context& context) : context_(context) {}

  Instant now() const override { return std::chrono::steady_clock::now(); }
  UnixMs wall_clock() const override { return steward::wall_clock(); }
  std::uint64_t random() override;
  void post(Task task) override;  // Other threads may call this one too.
  Timer after(Duration delay, Task task) override;
  void find_hash(Bytes password, std::vector<Bytes> hashes,
                 std::function<void(const Bytes&)> done) override;

 private:
  boost::asio::io_context& context_;
  std::optional<boost::asio::thread_pool> worker_;  // It starts with the first password.
};

}  // namespace steward::gateway
