#include "cli/dashboard/taint_watcher.h"

#include <fmt/core.h>

#include <utility>

#include "accountability/classification.h"
#include "cli/client/presentable.h"
#include "common/readable.h"

namespace steward::cli::dashboard {
namespace {

constexpr Duration kAskInterval = 2s;
constexpr std::size_t kMaxListed = 100;

std::string describe_mark(const LiveGraph& graph, const audit::GraphMark& mark) {
  switch (static_cast<int>(mark.kind())) {
    case audit::MARK_CORRUPT_UPDATE:
      return fmt::format("Update {} and all later ones of its client are bad", mark.update());
    case audit::MARK_CLIENT_FROM:
      return fmt::format("Client {} is malicious from update {} on",
                         graph.client_name(mark.client()), mark.from());
    case audit::MARK_HONEST_BAD:
      return fmt::format("Update {} is bad", mark.update());
    case audit::MARK_CLEARED:
      return fmt::format("Update {} was inspected and is correct", mark.update());
    case audit::MARK_RESTARTED:
      return fmt::format("Client {} was restarted before update {}",
                         graph.client_name(mark.client()), mark.from());
    default:
      return "A kind of mark that this program does not know";
  }
}

TaintedUpdate describe_update(const LiveGraph& graph, const audit::Answer& answer,
                              const audit::UpdateInfo& info) {
  TaintedUpdate out;
  out.update = info.update();
  out.label = accountability::to_string(static_cast<accountability::Label>(info.label()));
  out.title = info.title().empty() ? "(not kept any more)" : escape_unreadable(info.title());
  if (info.gate()) {
    out.title = "(a part of what the next one read)";
  } else if (std::cmp_less(info.client(), answer.clients_size())) {
    out.client = graph.client_name(answer.clients(static_cast<int>(info.client())));
  }
  if (info.has_because()) out.cause = fmt::format("rests on {}", info.because());
  if (info.has_had_seen()) out.cause = fmt::format("had seen taint by {}", info.had_seen());
  return out;
}

Result<std::vector<TaintedUpdate>> list_tainted(LiveGraph& graph) {
  audit::Question question;
  question.set_affected_from(0);
  const auto answer = graph.ask(question);
  if (!answer) return answer.error();
  std::vector<TaintedUpdate> tainted;
  for (const audit::UpdateInfo& info : answer->updates()) {
    if (tainted.size() < kMaxListed) tainted.push_back(describe_update(graph, *answer, info));
  }
  return tainted;
}

// Servers scan their graph to list the tainted updates, so the list is fetched only when this text
// changes. A full list does not change with further tainted updates.
std::string version_of_list(const audit::Overview& overview) {
  const std::uint64_t tainted = overview.corrupt() + overview.suspect() + overview.exposed();
  if (tainted == 0) return "";
  std::string version = fmt::format("{} {} {}", overview.first(), overview.unbounded(),
                                    std::min<std::uint64_t>(tainted, kMaxListed));
  for (const audit::GraphMark& mark : overview.marks()) version += " " + mark.SerializeAsString();
  return version;
}

}  // namespace

TaintWatcher::TaintWatcher(connect::ClusterBackendOptions client)
    : client_(std::move(client)), thread_([this] { run(); }) {}

TaintWatcher::~TaintWatcher() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  stop_requested_.notify_one();
  thread_.join();
}

void TaintWatcher::set_working_sites(std::set<SiteId> sites) {
  const std::lock_guard lock(mutex_);
  working_sites_ = std::move(sites);
}

TaintReport TaintWatcher::report() const {
  const std::lock_guard lock(mutex_);
  return report_;
}

void TaintWatcher::run() {
  while (true) {
    turn_to_working_site();
    Result<Taint> taint = ask();
    if (!taint) {
      graph_.reset();
      client_.site = static_cast<SiteId>((client_.site + 1) % client_.config.sites.size());
    }
    std::unique_lock lock(mutex_);
    report_.error = taint ? "" : presentable(taint.error().message);
    if (taint) report_.taint = std::move(*taint);
    if (stop_requested_.wait_for(lock, kAskInterval, [this] { return is_stopping_; })) return;
  }
}

void TaintWatcher::turn_to_working_site() {
  {
    const std::lock_guard lock(mutex_);
    if (working_sites_.empty() || working_sites_.contains(client_.site)) return;
    const auto next = working_sites_.upper_bound(client_.site);
    client_.site = next == working_sites_.end() ? *working_sites_.begin() : *next;
  }
  graph_.reset();
}

Result<Taint> TaintWatcher::ask() {
  if (!graph_) {
    auto opened = LiveGraph::open(client_);
    if (!opened) return opened.error();
    graph_ = std::move(*opened);
  }
  const auto overview = graph_->overview();
  if (!overview) return overview.error();
  if (std::string version = version_of_list(*overview); version != listed_for_) {
    auto listed = version.empty() ? std::vector<TaintedUpdate>() : list_tainted(*graph_);
    if (!listed) return listed.error();
    listed_ = std::move(*listed);
    listed_for_ = std::move(version);
  }
  const auto adoptions = graph_->adoptions();
  if (!adoptions) return adoptions.error();
  Taint taint;
  taint.adoptions = *adoptions;
  taint.site = client_.site;
  taint.updates = overview->updates();
  taint.start_epoch = overview->start_epoch();
  taint.corrupt = overview->corrupt();
  taint.suspect = overview->suspect();
  taint.exposed = overview->exposed();
  taint.mark_count = static_cast<std::uint64_t>(overview->marks_size());
  for (const audit::GraphMark& mark : overview->marks()) {
    if (taint.marks.size() < kMaxListed) taint.marks.push_back(describe_mark(*graph_, mark));
  }
  taint.tainted = listed_;
  return taint;
}

}  // namespace steward::cli::dashboard
