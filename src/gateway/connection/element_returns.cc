#include "gateway/connection/element_returns.h"

#include <algorithm>
#include <utility>

#include "gateway/host.h"
#include "service/request/shown_key.h"

namespace steward::gateway {
namespace {

// Refusals can last, so they must not fill the room without which no pop is sent.
constexpr std::size_t kMaxRefusedBytes = ElementReturns::kMaxBytes / 2;

}  // namespace

void ElementReturns::add(PoppedElements elements) {
  return_log_.info("returning what a blocking pop took from " + kv::shown_key(elements.key()) +
                   ", because its client no longer waits");
  bytes_ += elements.held_bytes();
  held_ += elements.size();
  waiting_.push_back(std::move(elements));
  send_waiting();
}

void ElementReturns::retry() {
  while (!refused_.empty() && waiting_.size() < kMaxRequests) {
    refused_bytes_ -= refused_.front().held_bytes();
    waiting_.splice(waiting_.end(), refused_, refused_.begin());
  }
  send_waiting();
}

void ElementReturns::note_loss(std::size_t count, std::string_view why) {
  lost_ += count;
  loss_log_.warning(fmt::format("a blocking pop may have lost {} element{}: {}", count,
                                count == 1 ? "" : "s", why));
}

void ElementReturns::send_waiting() {
  while (!waiting_.empty() && sent_.size() < kMaxRequests) {
    const auto one = waiting_.begin();
    sent_.splice(sent_.end(), waiting_, one);
    auto done = [this, one](const Result<connect::Answer>& answer) {
      on_answer(one, answer);
      send_waiting();
    };
    backend_.submit_without_deadline(one->next_request(), false, while_alive(this, done));
  }
}

void ElementReturns::on_answer(Queue::iterator one, const Result<connect::Answer>& answer) {
  const Status status = answer ? one->check_result(answer->result) : Status(answer.error());
  if (!status && status.error().code != ErrorCode::kUnknown) return on_refusal(one, status.error());
  const std::size_t count = one->drop_piece();
  held_ -= count;
  if (status) {
    seen_ = std::max(seen_, answer->sequence);
    returned_ += count;
  } else {
    note_loss(count, "the outcome of a return to " + kv::shown_key(one->key()) + " is unknown (" +
                         status.error().message + ")");
  }
  if (one->size() == 0) return erase(one);
  waiting_.splice(waiting_.begin(), sent_, one);
}

void ElementReturns::on_refusal(Queue::iterator one, const Error& error) {
  if (refused_bytes_ + one->held_bytes() > kMaxRefusedBytes) {
    note_loss(one->size(), "the gateway cannot hold more refused returns, and the one to " +
                               kv::shown_key(one->key()) + " was refused (" + error.message + ")");
    return erase(one);
  }
  refusal_log_.warning("cannot return elements to " + kv::shown_key(one->key()) + " (" +
                       error.message +
                       "); remove that cause and keep this gateway running, which tries again");
  refused_bytes_ += one->held_bytes();
  refused_.splice(refused_.end(), sent_, one);
}

void ElementReturns::erase(Queue::iterator one) {
  bytes_ -= one->held_bytes();
  held_ -= one->size();
  sent_.erase(one);
}

}  // namespace steward::gateway
