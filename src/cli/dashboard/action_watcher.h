// Follows the pending actions and the end of their log. Each read is an ordered update, so the
// watcher reads only at its start and after a confirmed change, and pauses after each attempt. It
// serves one epoch, and owns a thread, because a read can take seconds.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "cli/client/site_client.h"
#include "cli/client/witnesses.h"
#include "wire/action.pb.h"

namespace steward::cli::dashboard {

// Each `what` comes from action_outline.h.
struct PendingOutline {
  std::string what;
  std::vector<std::string> signers;
};

struct LoggedOutline {
  std::uint64_t number = 0;
  UnixMs time_ms = 0;  // 0 if agreed time had not begun
  std::string what;
  std::vector<std::string> signers;
  bool has_failed = false;
};

struct Actions {
  std::vector<PendingOutline> pending;
  std::vector<LoggedOutline> logged;  // the last ones, newest first
};

struct ActionReport {
  std::optional<Actions> actions;  // the last answer
  std::string error;               // why that may be out of date
};

class ActionWatcher {
 public:
  // The client is an operator or an auditor. The destructor waits for a running read, at most until
  // the client's deadline.
  explicit ActionWatcher(connect::ClusterBackendOptions client);

  // Any thread may call these two. With no working sites, the watcher reads nothing.
  void observe(const epochs::Epoch& epoch, Statuses statuses, std::set<SiteId> working_sites);
  ActionReport report() const;

 private:
  void run(const std::stop_token& stop);
  void turn_to_working_site();
  Result<Actions> read(const std::stop_token& stop);
  Result<std::string> outline_of(const Bytes& digest);
  std::string name_of(const Bytes& key) const;

  // Of the watcher's thread.
  connect::ClusterBackendOptions options_;
  std::unique_ptr<SiteClient> client_;
  std::map<Bytes, std::string> outlines_;  // of the pending actions, by digest

  mutable std::mutex mutex_;  // guards what follows
  std::condition_variable_any observed_;
  std::set<SiteId> working_sites_;
  std::uint64_t steps_ = 0;                  // StatusReply.action_steps, as confirmed
  std::optional<std::uint64_t> read_steps_;  // `steps_` before the last successful read
  ActionReport report_;

  std::jthread thread_;
};

}  // namespace steward::cli::dashboard
