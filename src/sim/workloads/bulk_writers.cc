#include "sim/workloads/bulk_writers.h"

#include <string>
#include <utility>

#include "service/audit/provenance.h"
#include "service/kv/kv.pb.h"

namespace steward::sim {
namespace {

constexpr int kWritersOfSite = 3;
constexpr Duration kWaitForUsers = 500ms;

}  // namespace

void BulkWriters::start(Duration pause) {
  pause_ = pause;
  for (SiteId site = 0; site < world_.config().sites.size(); ++site) {
    for (int i = 0; i < kWritersOfSite; ++i) write(site);
  }
}

// The writers end with the first load, so that later phases have only their own.
void BulkWriters::write(SiteId site) {
  const auto again = [this, site] { write(site); };
  if (world_.client_pool().is_restoring()) return world_.after(kWaitForUsers, again);
  if (!world_.clients(site).are_asking()) return;
  world_.clients(site).submit(next_payload(), [this, again](const Result<Bytes>& result) {
    world_.after(result ? pause_ : kWaitForUsers, again);
  });
}

Bytes BulkWriters::next_payload() {
  kv::Request request;
  for (std::size_t bytes = 0; bytes < kUpdateBytes; bytes += kValueBytes, ++written_) {
    kv::Command& command = *request.add_commands();
    command.add_args("SET");
    command.add_args("bulk" + std::to_string(written_ % kKeys));
    Bytes value = std::to_string(written_);
    value.resize(kValueBytes, '.');
    command.add_args(std::move(value));
  }
  if (!world_.config().accountability.enabled) return request.SerializeAsString();
  return audit::Provenance().request(request.SerializeAsString(), true, audit::VIEW_LIVE, "bulk");
}

}  // namespace steward::sim
