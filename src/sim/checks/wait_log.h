// Explains a long wait. It notes in the current phase how the servers' roles change meanwhile, and
// which of their counters grow. The report of the run prints those notes.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "sim/checks/bound.h"
#include "sim/world.h"

namespace steward::sim {

// Describes a server's views, its links, and whatever keeps it from voting.
std::string roles_in(const wire::StatusReply& status);

class WaitLog {
 public:
  explicit WaitLog(World& world) : world_(world) {}  // `world` outlives this object.

  void look();                                      // Call it regularly while somebody waits.
  void miss(Bound bound, const std::string& what);  // See Checker::miss.

 private:
  World& world_;
  std::map<ServerId, std::string> roles_;
  std::map<ServerId, std::map<std::string, std::uint64_t>> first_counts_;
};

}  // namespace steward::sim
