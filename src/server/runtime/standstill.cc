#include "server/runtime/standstill.h"

#include <algorithm>
#include <utility>

#include "wire/status_counters.h"

namespace steward::runtime {
namespace {

// Clients that have repeated nothing for this long have given up.
constexpr Duration kClientsGoneAfter = 60s;
// A fetch that fails is abandoned and soon begun again, which is still the same transfer.
constexpr Duration kTransferGoneAfter = 10s;
// Each new attempt fetches the pages that have changed, so a few bytes are no sign of progress.
constexpr std::uint64_t kProgressBytes = 1 << 20;

}  // namespace

void Standstill::look(const wire::StatusReply& status, Clock::time_point now) {
  now_ = now;
  const bool moved = status.updates_executed() != executed_;
  const bool waited = std::exchange(waits_, status.updates_wait());
  executed_ = status.updates_executed();
  if (moved) executed_at_ = now;
  if (moved || !waited) waits_since_ = now;
  look_at_clients(status);
  look_at_transfer(status);
}

void Standstill::look_at_clients(const wire::StatusReply& status) {
  const std::uint64_t asked = wire::counter_of(status, wire::counters::kUpdatesAsked);
  const std::uint64_t ended = wire::counter_of(status, wire::counters::kWaitsEnded);
  if (std::exchange(clients_.asked, asked) != asked) clients_.asked_at = now_;
  const bool answered = std::exchange(clients_.waits_ended, ended) != ended;
  if (wire::counter_of(status, wire::counters::kClientsWaiting) == 0 ||
      now_ - clients_.asked_at > kClientsGoneAfter) {
    clients_.unanswered_since.reset();
  } else if (answered || !clients_.unanswered_since) {
    clients_.unanswered_since = now_;
  }
}

void Standstill::look_at_transfer(const wire::StatusReply& status) {
  const wire::TransferStatus& fetch = status.transfer();
  if (transfer_ && transfer_->sequence != status.sequence()) transfer_.reset();
  if (fetch.sequence() == 0) {
    if (transfer_ && now_ - transfer_->seen_at > kTransferGoneAfter) transfer_.reset();
    return;
  }
  const std::uint64_t pages = fetch.pages() - std::min(fetch.pages(), fetch.missing());
  if (!transfer_ || pages > transfer_->most_pages ||
      fetch.fetched_bytes() >= transfer_->bytes + kProgressBytes) {
    const std::uint64_t most = std::max(pages, transfer_ ? transfer_->most_pages : 0);
    transfer_ = Transfer{status.sequence(), most, fetch.fetched_bytes(), now_, now_};
  }
  transfer_->seen_at = now_;
}

void Standstill::fill(wire::StatusReply& status) const {
  const auto since = [this](Clock::time_point then) {
    return static_cast<std::uint64_t>(std::chrono::duration_cast<Duration>(now_ - then).count());
  };
  status.set_idle_us(since(executed_at_));
  status.set_standstill_us(waits_ ? since(waits_since_) : 0);
  const auto ms_since = [&since](Clock::time_point then) { return since(then) / 1000; };
  wire::add_counter(status, wire::counters::kUnansweredMs,
                    ms_since(clients_.unanswered_since.value_or(now_)));
  wire::add_counter(status, wire::counters::kTransferStalledMs,
                    ms_since(transfer_ ? transfer_->moved_at : now_));
}

}  // namespace steward::runtime
