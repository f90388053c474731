#include "process/monitor/pages.h"

#include <ctime>
#include <utility>

#include "process/monitor/counters.h"
#include "process/monitor/exposition.h"

namespace steward::monitor {
namespace {

constexpr const char* kStarting = "is starting";
constexpr const char* kStopping = "is stopping";
constexpr const char* kStuck = "is stuck: its main thread has stopped reporting";

http::Response plain(unsigned status, std::string body) {
  http::Response response;
  response.status = status;
  response.body = std::move(body);
  return response;
}

std::uint64_t cpu_time_us() {
  timespec used{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return static_cast<std::uint64_t>(used.tv_sec * 1'000'000 + used.tv_nsec / 1000);
}

}  // namespace

Pages::Pages(metrics::Labels identity)
    : start_unix_s_(static_cast<std::uint64_t>(std::time(nullptr))),
      identity_(std::move(identity)) {
  render({{}, kStarting}, true);
}

void Pages::set_identity(metrics::Labels identity) {
  const std::lock_guard lock(mutex_);
  identity_ = std::move(identity);
}

void Pages::publish(Source source, Clock::time_point now) {
  replace(std::make_shared<const Publication>(Publication{std::move(source), now}),
          Change::kPublish);
}

void Pages::withdraw() {
  report_stuck(Duration(0));
  replace(nullptr, Change::kWithdraw);
}

void Pages::announce_stop(Clock::time_point now) {
  const auto source = [] { return Report{{}, kStopping}; };
  replace(std::make_shared<const Publication>(Publication{source, now}), Change::kStop);
}

void Pages::report_stuck(Duration lasted, std::string_view other_work) {
  const std::lock_guard lock(mutex_);
  stuck_ = {lasted, other_work};
}

void Pages::replace(std::shared_ptr<const Publication> publication, Change change) {
  const std::lock_guard lock(mutex_);
  if (is_stopping_ && change == Change::kPublish) return;
  is_stopping_ = change == Change::kStop;
  latest_.swap(publication);
}

http::Response Pages::answer(const std::string& path, Clock::time_point now) {
  refresh(now);
  if (path == "/metrics") return {200, kExpositionType, text_};
  if (path == "/health") {
    return is_healthy_ ? plain(200, "healthy\n")
                       : plain(503, "not healthy: it " + why_not_ready_ + "\n");
  }
  if (path == "/ready") {
    return why_not_ready_.empty() ? plain(200, "ready\n")
                                  : plain(503, "not ready: it " + why_not_ready_ + "\n");
  }
  return plain(404, "The pages here are /metrics, /health and /ready.\n");
}

void Pages::refresh(Clock::time_point now) {
  std::shared_ptr<const Publication> latest;
  Stuck stuck;
  {
    const std::lock_guard lock(mutex_);
    latest = latest_;
    stuck = stuck_;
  }
  const bool is_stale = latest && now - latest->time > kStaleAfter;
  const bool is_alike = std::exchange(shown_stuck_, stuck) == stuck;
  // Without a current publication the page is short, and is made anew for its processor time.
  if (latest && latest == shown_ && !is_stale && is_alike) return;
  shown_ = std::move(latest);
  // Old figures are left out, because they would pass for current ones.
  if (!stuck.other_work.empty()) {
    return render({{}, "is stuck in " + std::string(stuck.other_work)},
                  !is_stale && stuck.lasted < kStaleAfter);
  }
  if (is_stale) return render({{}, kStuck}, false);
  if (stuck.lasted > Duration(0)) return render({{}, "is stuck in one step"}, true);
  render(shown_ ? shown_->source() : Report{{}, kStarting}, true);
}

void Pages::render(Report report, bool is_healthy) {
  is_healthy_ = is_healthy;
  why_not_ready_ = std::move(report.why_not_ready);
  {
    const std::lock_guard lock(mutex_);
    report.samples.add(counters::kInfo, 1, identity_);
  }
  report.samples.add_flag(counters::kHealthy, is_healthy_);
  report.samples.add_flag(counters::kReady, why_not_ready_.empty());
  report.samples.add(counters::kStuckStep, static_cast<std::uint64_t>(shown_stuck_.lasted.count()));
  report.samples.add(counters::kStartTime, start_unix_s_);
  report.samples.add(counters::kCpu, cpu_time_us());
  text_ = exposition(report.samples);
}

}  // namespace steward::monitor
