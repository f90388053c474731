#include "cli/status/store_loss.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

#include "cli/client/presentable.h"
#include "cli/status/reach.h"

namespace steward::cli {

Problems find_store_losses(const epochs::Epoch& epoch, const Statuses& statuses) {
  constexpr Duration kDay = std::chrono::hours(24);
  constexpr std::uint64_t kMostMicroseconds = 1ULL << 50;
  Problems problems;
  for (const auto& [id, status] : statuses) {
    const wire::StoreLoss& loss = status.store_loss();
    const Duration since(std::min<std::uint64_t>(loss.since_us(), kMostMicroseconds));
    if (!status.has_store_loss() || (loss.is_repaired() && since > kDay)) continue;
    const std::string server = epoch.member(id).label();
    const std::string file = loss.files().empty() ? "one" : presentable(loss.files(0));
    problems.push_back(
        loss.is_repaired()
            ? make_problem("files_restored", {.servers = {id}}, server, file, words(since))
            : make_problem("files_lost", {.servers = {id}}, server, file, words(since)));
  }
  return problems;
}

}  // namespace steward::cli
