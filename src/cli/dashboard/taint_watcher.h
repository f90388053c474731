// Follows the marks of the Accountability Graph and the updates that they taint. Like `steward
// graph affected`, it believes what enough servers of one site answer. Such a question can take
// seconds, so the watcher owns a thread. When a site fails to answer, it asks the next one.
// It also leaves a site outside the working quorum, whose answers may be old.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "cli/graph/live_graph.h"

namespace steward::cli::dashboard {

struct TaintedUpdate {
  std::uint64_t update = 0;
  std::string label;
  std::string client;
  std::string title;
  std::string cause;  // empty for a marked update
};

// Texts are presentable (presentable.h), and clients have chosen parts of them.
struct Taint {
  SiteId site = 0;  // that answered
  std::uint64_t updates = 0;
  std::uint64_t corrupt = 0;
  std::uint64_t suspect = 0;
  std::uint64_t exposed = 0;
  std::uint64_t mark_count = 0;
  std::uint64_t adoptions = 0;
  std::vector<std::string> marks;      // the first ones
  std::vector<TaintedUpdate> tainted;  // the first ones
  std::uint32_t start_epoch = 0;       // as in audit::Overview
};

struct TaintReport {
  std::optional<Taint> taint;  // the last answer
  std::string error;           // of the last question
};

class TaintWatcher {
 public:
  explicit TaintWatcher(connect::ClusterBackendOptions client);
  ~TaintWatcher();  // waits for a running question, at most until the client's deadline
  TaintWatcher(const TaintWatcher&) = delete;
  TaintWatcher& operator=(const TaintWatcher&) = delete;

  // Any thread may call these two. With no working sites, the watcher asks any site.
  void set_working_sites(std::set<SiteId> sites);
  TaintReport report() const;

 private:
  void run();
  void turn_to_working_site();
  Result<Taint> ask();

  // Of the watcher's thread.
  connect::ClusterBackendOptions client_;
  std::unique_ptr<LiveGraph> graph_;
  std::string listed_for_;  // the marks and counts at the time of `listed_`
  std::vector<TaintedUpdate> listed_;

  mutable std::mutex mutex_;  // guards what follows
  std::condition_variable stop_requested_;
  bool is_stopping_ = false;
  std::set<SiteId> working_sites_;
  TaintReport report_;

  std::thread thread_;
};

}  // namespace steward::cli::dashboard
