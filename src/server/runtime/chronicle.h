// What a server's log says of the protocol: who leads, whether this server votes, whether it
// fetches the state of others, whether its records are damaged. Compares how it stands with how it
// stood at the last look, so that however fast things change there are a few lines a look. Not
// thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "crypto/key_directory.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"

namespace steward::runtime {

class Chronicle {
 public:
  // `config` and `keys` outlive it. A new epoch can end a quarantine, so the flag comes from the
  // last run.
  Chronicle(const ClusterConfig& config, const crypto::KeyDirectory& keys,
            bool was_in_quarantine = false);

  // A line for each thing that is not as it was; at first, for what a healthy server would not say.
  // `not_voting` is for how long the server or its site has not voted for its present reason.
  std::vector<std::string> look(const wire::StatusReply& status, Duration not_voting = {});
  // Returns a warning for each holder that was replaced for being slow since the last call.
  std::vector<std::string> new_replacements(const wire::StatusReply& status);
  // Returns a warning for each server or site against which there is evidence since the last call.
  std::vector<std::string> new_evidence(const wire::StatusReply& status);

  // The server's name, number and address. Any thread may call this.
  std::string label(ServerId server) const;

 private:
  static constexpr const char* kNoWait = "this server no longer waits for silent peers";
  static constexpr const char* kNoFork = "no other site is known to hold another state";
  static constexpr const char* kNoQuarantine = "this server is no longer in quarantine";
  static constexpr const char* kNoBacklog = "this site no longer has a backlog";
  static constexpr std::size_t kSubjects = 10;

  static std::string backlog(const wire::StatusReply& status);
  static std::string damage(const wire::StatusReply& status);
  std::string wait(const wire::StatusReply& status, Duration not_voting) const;
  std::string awaited_quorum(const wire::StatusReply& status) const;
  std::string fork(const wire::StatusReply& status) const;
  std::string quarantine(const wire::StatusReply& status, Duration not_voting) const;
  std::string local_leader(const wire::StatusReply& status) const;
  std::string leader_site(const wire::StatusReply& status) const;

  const ClusterConfig& config_;
  const crypto::KeyDirectory& keys_;
  std::array<std::string, kSubjects> last_ = {"",
                                              "",
                                              "this server votes",
                                              "this server has the state",
                                              "this site votes",
                                              "no stored records are known to be damaged",
                                              kNoWait,
                                              kNoFork,
                                              kNoBacklog,
                                              kNoQuarantine};
  std::map<std::tuple<wire::Role, SiteId, ServerIndex, ServerIndex>, std::uint64_t> replaced_;
  std::set<std::string> accused_;
};

}  // namespace steward::runtime
