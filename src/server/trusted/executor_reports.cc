#include "server/trusted/executor_reports.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "server/ordering/executor/catch_up.h"

namespace steward::trusted {

template <class Predicate>
std::vector<ServerIndex> ExecutorReports::executors_where(Predicate holds) const {
  std::vector<ServerIndex> executors;
  for (const auto& [executor, report] : reports_) {
    if (holds(report)) executors.push_back(executor);
  }
  return executors;
}

// An offer comes only as an answer, so it outlasts the reports that follow it.
void ExecutorReports::on_report(ServerIndex from, const wire::ExecutorReport& report) {
  wire::ExecutorReport& last = reports_[from];
  wire::SessionsOffer offer = report.has_sessions() ? report.sessions() : last.sessions();
  last = report;
  *last.mutable_sessions() = std::move(offer);
  for (const wire::StateAt& checkpoint : report.checkpoints()) {
    if (agreed_.contains(checkpoint.sequence())) continue;
    const auto is_same = [&checkpoint](const wire::StateAt& other) {
      return other.sequence() == checkpoint.sequence() && other.digest() == checkpoint.digest();
    };
    const auto agrees = [&is_same](const wire::ExecutorReport& other) {
      return std::ranges::any_of(other.checkpoints(), is_same);
    };
    if (are_enough(executors_where(agrees))) agreed_[checkpoint.sequence()] = checkpoint.digest();
  }
  while (agreed_.size() > kKeptCheckpoints) agreed_.erase(agreed_.begin());
  find_dissenters();
}

void ExecutorReports::find_dissenters() {
  const auto is_wrong = [this](const wire::StateAt& checkpoint) {
    const auto agreed = agreed_.find(checkpoint.sequence());
    return agreed != agreed_.end() && agreed->second != checkpoint.digest();
  };
  for (const auto& [executor, report] : reports_) {
    if (std::ranges::any_of(report.checkpoints(), is_wrong) &&
        dissenters_.insert(executor).second) {
      probe<"executor reports a wrong state">();
    }
  }
}

std::vector<ServerIndex> ExecutorReports::fed_by(ServerIndex node) const {
  std::vector<ServerIndex> executors;
  for (ServerIndex executor = site_.first_holder(); executor < site_.members(); ++executor) {
    const auto report = reports_.find(executor);
    const ServerIndex source = report == reports_.end() ? delivery::first_source(site_, executor)
                                                        : report->second.source();
    if (source == node) executors.push_back(executor);
  }
  return executors;
}

std::optional<Sequence> ExecutorReports::executed() const {
  const std::uint32_t needed = site_.holders().one_correct();
  if (reports_.size() < needed) return std::nullopt;
  std::vector<Sequence> positions;
  positions.reserve(reports_.size());
  for (const auto& [executor, report] : reports_) positions.push_back(report.executed());
  std::ranges::sort(positions, std::greater());
  return positions[needed - 1];
}

// A node that no longer hears the executors would otherwise repeat their last wish for ever.
bool ExecutorReports::want_checkpoint(Sequence last) const {
  return are_enough(executors_where([last](const wire::ExecutorReport& report) {
    return report.wants_checkpoint() && report.executed() >= last;
  }));
}

std::optional<ExecutorReports::Sessions> ExecutorReports::sessions_at(Sequence checkpoint) const {
  for (const auto& entry : reports_) {
    const wire::SessionsOffer& offer = entry.second.sessions();
    if (offer.sequence() != checkpoint || offer.digest().empty()) continue;
    auto sources = executors_where([&offer](const wire::ExecutorReport& report) {
      const wire::SessionsOffer& other = report.sessions();
      return other.sequence() == offer.sequence() && other.digest() == offer.digest() &&
             other.bytes() == offer.bytes();
    });
    if (are_enough(sources)) return Sessions{offer, std::move(sources)};
  }
  return std::nullopt;
}

bool ExecutorReports::have_moved_on_from(Sequence checkpoint) const {
  return are_enough(executors_where([checkpoint](const wire::ExecutorReport& report) {
    return report.sessions().sequence() == checkpoint && report.sessions().moved_on();
  }));
}

void ExecutorReports::check_invariants() const {
  STEWARD_CHECK(agreed_.size() <= kKeptCheckpoints);
  for (const auto& [executor, report] : reports_) STEWARD_CHECK(site_.is_executor(executor));
}

}  // namespace steward::trusted
