#include "cli/status/catch_up_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <tuple>
#include <utility>
#include <vector>

#include "cli/status/reach.h"
#include "server/runtime/counters.h"
#include "wire/catch_up.h"

namespace steward::cli {
namespace {

constexpr Duration kCatchUpStalledAfter = 10s;

double fraction_fetched(const wire::TransferStatus& transfer) {
  if (transfer.missing() >= transfer.pages()) return 0;
  return 1 - static_cast<double>(transfer.missing()) / static_cast<double>(transfer.pages());
}

// Returns null if the site has no trusted node that has answered.
const wire::StatusReply* furthest_node(const ClusterConfig& config, const Statuses& statuses,
                                       SiteId site) {
  const wire::StatusReply* furthest = nullptr;
  for (const auto& [id, status] : statuses) {
    if (id.site != site || config.sites[site].holds_state(id.server)) continue;
    const bool is_further =
        furthest == nullptr || std::pair(status.epoch(), status.local_committed()) >
                                   std::pair(furthest->epoch(), furthest->local_committed());
    if (is_further) furthest = &status;
  }
  return furthest;
}

// The trusted nodes keep the backlog, and the executors fetch the state.
wire::StatusReply with_backlog_of(const wire::StatusReply* node, wire::StatusReply holder) {
  if (node == nullptr || !node->has_backlog()) return holder;
  if (!node->backlog().is_fetching()) return *node;
  *holder.mutable_backlog() = node->backlog();
  return holder;
}

// The holders of the site's state that report a catch-up, those that are furthest first.
std::vector<wire::StatusReply> reports_of_catch_up(const ClusterConfig& config,
                                                   const Statuses& statuses, SiteId site) {
  const wire::StatusReply* node = furthest_node(config, statuses, site);
  std::vector<wire::StatusReply> reports;
  for (const auto& [id, status] : statuses) {
    if (id.site != site || !config.sites[site].holds_state(id.server)) continue;
    wire::StatusReply report = with_backlog_of(node, status);
    if (wire::is_catching_up(report)) reports.push_back(std::move(report));
  }
  // A server that is not fetching has finished, or has not begun, and so shows no progress.
  std::ranges::sort(reports, std::greater(), [](const wire::StatusReply& status) {
    return std::tuple(wire::executes_backlog(status), status.backlog().executed(),
                      status.transfer().sequence() != 0, fraction_fetched(status.transfer()));
  });
  return reports;
}

std::string describe_progress(const wire::StatusReply& status) {
  const std::string backlog =
      fmt::format("{} batches ({:.1f} MB)", wire::batches_in_backlog(status),
                  static_cast<double>(status.backlog().bytes()) / 1e6);
  if (wire::executes_backlog(status)) {
    return "it executes a backlog of " + backlog + describe_time_left(time_left_of_backlog(status));
  }
  const wire::TransferStatus& transfer = status.transfer();
  std::string text = "it fetches the state";
  if (transfer.sequence() != 0) {
    text += fmt::format(" ({}{}%{})", transfer.all_known() ? "" : "at most ",
                        static_cast<int>(100 * fraction_fetched(transfer)),
                        describe_time_left(time_left_of_fetch(status)));
  }
  return status.has_backlog() ? text + ", and has kept " + backlog + " since" : text;
}

}  // namespace

std::optional<Duration> time_left_of_fetch(const wire::StatusReply& status) {
  const wire::TransferStatus& transfer = status.transfer();
  if (transfer.sequence() == 0 || transfer.bytes_per_s() == 0) return std::nullopt;
  constexpr std::uint64_t kMostPages = 1ULL << 40;  // The server may be faulty.
  constexpr std::uint64_t kMostSeconds = 1ULL << 30;
  const std::uint64_t bytes = std::min(transfer.missing(), kMostPages) * wire::kBytesOfShownPage;
  return std::chrono::seconds(std::min(bytes / transfer.bytes_per_s() + 1, kMostSeconds));
}

std::optional<Duration> time_left_of_backlog(const wire::StatusReply& status) {
  const Duration left = duration_of(status, runtime::counters::kBacklogLeftMs);
  if (left == Duration(0)) return std::nullopt;
  return std::chrono::ceil<std::chrono::seconds>(left);
}

std::string describe_time_left(std::optional<Duration> left) {
  return left ? ", about " + words(*left) + " left" : "";
}

bool catches_up(const ClusterConfig& config, const Statuses& statuses, SiteId site) {
  return reports_of_catch_up(config, statuses, site).size() >=
         config.sites[site].holders().one_correct();
}

// A server that has fetched its state waits for the others, so the site advances while any does.
Problem describe_catch_up(const ClusterConfig& config, const Statuses& statuses, SiteId site) {
  const auto reports = reports_of_catch_up(config, statuses, site);
  const wire::StatusReply& believed = reports.at(config.sites[site].holders().one_correct() - 1);
  Problem progress = make_problem("site_catching_up", {.sites = {site}}, config.sites[site].name,
                                  describe_progress(believed));
  Duration stalled = Duration::max();
  for (const wire::StatusReply& status : reports) {
    stalled = std::min(stalled, duration_of(status, runtime::counters::kCatchUpStalledMs));
  }
  if (stalled < kCatchUpStalledAfter) return progress;
  if (wire::executes_backlog(believed)) {
    return make_problem("site_backlog_stalled", {.sites = {site}}, progress.text, words(stalled));
  }
  return make_problem("site_fetch_stalled", {.sites = {site}}, progress.text, words(stalled));
}

}  // namespace steward::cli
