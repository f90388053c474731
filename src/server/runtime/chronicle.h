// What a server's log says of the protocol: who leads, whether this server votes, whether it
// fetches the state of others, whether its records are damaged. Compares how it stands with how it
// stood at the last look, so that however fast things change there are a few lines a look. Not
// thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "common/ids.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"

namespace steward::runtime {

class Chronicle {
 public:
  // `config` outlives it.
  explicit Chronicle(const ClusterConfig& config) : config_(config) {}

  // A line for each thing that is not as it was; at first, for what a healthy server would not say.
  std::vector<std::string> look(const wire::StatusReply& status);
  // Returns a warning for each holder that was replaced for being slow since the last call.
  std::vector<std::string> new_replacements(const wire::StatusReply& status);

 private:
  static constexpr const char* kNoWait = "this server no longer waits for silent peers";
  static constexpr const char* kNoFork = "no other site is known to hold another state";

  static std::string damage(const wire::StatusReply& status);
  static std::string wait(const wire::StatusReply& status);
  static std::string fork(const wire::StatusReply& status);
  std::string local_leader(const wire::StatusReply& status) const;
  std::string leader_site(const wire::StatusReply& status) const;

  const ClusterConfig& config_;
  std::array<std::string, 8> last_ = {"",
                                      "",
                                      "this server votes",
                                      "this server has the state",
                                      "this site votes",
                                      "no stored records are known to be damaged",
                                      kNoWait,
                                      kNoFork};
  std::map<std::tuple<wire::Role, SiteId, ServerIndex, ServerIndex>, std::uint64_t> replaced_;
};

}  // namespace steward::runtime
