#include "sim/workloads/bulk_writers.h"

#include <string>
#include <utility>

#include "service/exchange/exchange.h"
#include "service/request/kv.pb.h"

namespace steward::sim {
namespace {

constexpr int kWritersOfSite = 3;
constexpr std::uint64_t kLastBulkKeys = 2 << 10;
constexpr Duration kWaitForUsers = 500ms;

}  // namespace

void BulkWriters::start(Duration pause) {
  pause_ = pause;
  for (SiteId site = 0; site < world_.config().sites.size(); ++site) {
    for (int i = 0; i < kWritersOfSite; ++i) write(site);
  }
}

void BulkWriters::limit_volume() {
  if (!limit_) limit_ = written_ + kLastBulkKeys;
}

// The writers end with the first load, so that later phases have only their own.
void BulkWriters::write(SiteId site) {
  const auto again = [this, site] { write(site); };
  if (world_.client_pool().is_restoring()) return world_.after(kWaitForUsers, again);
  if (!world_.clients(site).are_asking() || (limit_ && written_ >= *limit_)) return;
  Bytes payload = next_payload(kUpdateBytes / kValueBytes, kValueBytes, kKeys);
  world_.clients(site).submit(std::move(payload), [this, again](const Result<Bytes>& result) {
    world_.after(result ? pause_ : kWaitForUsers, again);
  });
}

// It overwrites one key, so the state stays small.
void BulkWriters::burst_after(Duration time) {
  world_.after(time, [this] {
    if (world_.client_pool().is_restoring()) return burst_after(kWaitForUsers);
    for (std::uint32_t i = 0; i < kBurstUpdates; ++i) {
      SiteClients& clients = world_.clients(static_cast<SiteId>(i % world_.config().sites.size()));
      if (!clients.are_asking()) continue;
      clients.submit(next_payload(1, kBurstUpdateBytes, 1), [](const Result<Bytes>&) {});
    }
  });
}

Bytes BulkWriters::next_payload(std::size_t values, std::size_t value_bytes, std::uint64_t keys) {
  kv::Request request;
  for (std::size_t i = 0; i < values; ++i, ++written_) {
    kv::Command& command = *request.add_commands();
    command.add_args("SET");
    command.add_args("bulk" + std::to_string(written_ % keys));
    Bytes value = std::to_string(written_);
    value.resize(value_bytes, '.');
    command.add_args(std::move(value));
  }
  return kv::payload_of(request,
                        {.is_tracked = world_.config().accountability.enabled, .user = "bulk"});
}

}  // namespace steward::sim
