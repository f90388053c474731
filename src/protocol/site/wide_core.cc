#include "protocol/site/wide_core.h"

namespace steward::site {
namespace {

// The timeout of wide-area views is divided by this to give the interval of a Status.
constexpr int kStatusPart = 4;

}  // namespace

std::unique_ptr<agreement::Core> fresh_wide_core(const ClusterConfig& config, SiteId self) {
  agreement::Options options;
  options.self = self;
  options.quorums = config.quorums();
  options.window = config.ordering.wide_window;
  options.checkpoint_interval = config.ordering.wide_checkpoint_interval;
  options.view_change_timeout = wide_view_change(config);
  options.view_change_cap = config.timeouts.wide_view_change_cap;
  options.status_interval = options.view_change_timeout / kStatusPart;
  options.idle_status_interval = options.status_interval;
  // BLink delivers a message or reports its loss. A site that is alone keeps nothing for others.
  options.reliable = config.sites.size() > 1;
  options.asks_first = true;
  options.may_miss_checkpoints = options.reliable && config.sites[self].has_executors();
  const auto protocol =
      config.wide == WideProtocol::kPbft ? agreement::Protocol::kPbft : agreement::Protocol::kPaxos;
  return agreement::open_core(protocol, options, {}).value();
}

}  // namespace steward::site
