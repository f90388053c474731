// What the servers of a site say about their shares of its key.
#pragma once

#include <set>
#include <string>

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Do the shares of these two come from different runs of `keys redeal`?
bool dealt_apart(const wire::StatusReply& one, const wire::StatusReply& other);

// Sites whose servers hold such shares, with the remedy; a line each.
Problems find_dealt_apart(const epochs::Epoch& epoch, const Statuses& statuses);

// Numbers are those that f+1 servers have reached, so that one correct server has.
struct Renewals {
  std::uint64_t epoch = 0;
  std::uint64_t renewed = 0;   // the last epoch that a renewal led to
  std::string phase = "idle";  // unless f+1 are in another
};
// `statuses`: of one site, and more than `faults`.
Renewals renewals_of(const Statuses& statuses, std::uint32_t faults);

// Those who say themselves that they took part in a renewal after this epoch, and hold a share.
std::set<ServerId> renewed_after(const Statuses& statuses, std::uint64_t epoch);

}  // namespace steward::cli
