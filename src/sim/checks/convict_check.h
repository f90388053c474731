// ConvictCheck follows one run of one correct server, and demands what
// docs/protocols/site-keys.md#convicted-servers promises. The server ignores exactly those peers
// that it holds proof against. Their messages have no effect, and it asks to replace a convicted
// leader, forwarder or peer of a link without waiting for a timeout.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "server/replica/server.h"
#include "sim/checks/checker.h"

namespace steward::sim {

class ConvictCheck {
 public:
  // `checker` outlives this object.
  ConvictCheck(const replica::Server::Options& options, Checker& checker);

  void before_step(const replica::Input& input, bool is_unmarked);
  void after_step(const step::Output& output, replica::Server& server);

 private:
  struct Link {
    std::pair<ServerIndex, ServerIndex> pair = {};
    std::uint64_t pair_since = 0;  // The look with this number still saw another pair.
    std::optional<std::uint64_t> voted_after = {};
    bool was_due = false;
  };

  void note_sent(const step::Outgoing& sent);
  // A fact must hold in two successive looks, because it may arise late in a step.
  void look(replica::Server& server);
  void check_ignored(const wire::StatusReply& status);
  void check_leader(const wire::StatusReply& status, bool votes);
  void check_link(const wire::LinkStatus& status, bool votes);
  bool is_named_by_correct_server(ServerId server) const;
  void violation(const std::string& what);

  const ClusterConfig config_;
  const ServerId self_;
  const bool hears_convicted_;
  Checker& checker_;
  std::optional<ServerId> sender_;  // of the present step's message
  std::uint64_t steps_ = 0;
  std::uint64_t looks_ = 0;
  std::set<ServerIndex> ignored_;
  bool takes_lists_ = false;  // The server has started, and its version has the feature.
  bool was_wrong_ = false;
  std::optional<View> convict_leads_;
  std::set<View> complained_of_;
  bool has_promised_ = false;  // since the last look
  std::map<SiteId, Link> links_;
  std::map<ServerId, std::set<ServerIndex>> lists_;
  std::map<ServerId, std::set<ServerIndex>> ever_named_;
};

}  // namespace steward::sim
