#include "sim/workloads/client_setup.h"

#include "client/cluster_options.h"
#include "wire/sessions.h"

namespace steward::sim {
namespace {

constexpr std::size_t kMostOperators = 8;

}  // namespace

std::uint32_t users_of(SiteId site, std::size_t sites, const Workload& workload) {
  if (!workload.total_users) return workload.users;
  return static_cast<std::uint32_t>((*workload.total_users + sites - 1 - site) / sites);
}

client::Options client_options(SiteId site, const Environment& env, const Workload& workload) {
  client::Options options = client::options_for(env.config, site);
  options.client = env.keys.clients[site]->public_key();
  options.read_receipt = client::receipt_reader(env.config, site, env.keys.directory);
  options.claim_signer = client::claim_checker(env.config, site, env.keys.directory);
  options.max_outstanding =
      users_of(site, env.config.sites.size(), workload) + kMostOperators + workload.other_requests;
  if (!workload.as_gateway) options.few_timeout = Duration(0);
  if (!workload.has_windows) options.margin = Duration(0);
  return options;
}

Bytes origin_of(const Workload& workload, std::size_t process) {
  if (workload.processes == 1 && !workload.first_process) return {};
  return Bytes(wire::kOriginBytes, static_cast<char>(workload.first_process.value_or(0) + process));
}

}  // namespace steward::sim
