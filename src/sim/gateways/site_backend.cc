#include "sim/gateways/site_backend.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "service/audit/audit.pb.h"
#include "sim/exemptions.h"
#include "wire/pack.h"

namespace steward::sim {
namespace {

Result<connect::Answer> backend_answer(const client::Completion& completion) {
  if (!completion.result) return completion.result.error();
  return connect::Answer{completion.sequence, *completion.result};
}

// A gateway wraps its requests if the cluster keeps a graph.
std::optional<kv::Request> pop_or_return_in(BytesView payload) {
  kv::Request request;
  const auto is_in = [&request](const Bytes& bytes) {
    return request.ParseFromString(bytes) && request.commands_size() == 1 && !request.atomic() &&
           (request.sender() != 0 || request.returns_elements());
  };
  if (is_in(Bytes(payload))) return request;
  audit::Request wrapped;
  if (wrapped.ParseFromString(Bytes(payload)) && is_in(wrapped.service())) return request;
  return std::nullopt;
}

}  // namespace

void SiteBackend::restart(Duration deadline) {
  ++incarnation_;
  deadline_ = deadline;
  open_ = 0;
  awaited_.clear();
  has_abandoned_ = false;
  floor_ = newest_;
}

void SiteBackend::submit(Bytes payload, bool packed, Callback done) {
  send({std::move(payload), packed, deadline_}, std::move(done));
}

void SiteBackend::submit_without_deadline(Bytes payload, bool packed, Callback done) {
  send_awaited(std::move(payload), packed, client::Window::kNone, std::move(done));
}

void SiteBackend::submit_once(Bytes payload, bool packed, bool has_deadline, Callback done) {
  constexpr client::Window kOnce = client::Window::kOnce;
  if (!has_deadline) return send_awaited(std::move(payload), packed, kOnce, std::move(done));
  send({.payload = std::move(payload), .is_packed = packed, .deadline = deadline_, .window = kOnce},
       std::move(done));
}

void SiteBackend::send_awaited(Bytes payload, bool packed, client::Window window, Callback done) {
  const std::uint64_t number = next_awaited_++;
  Awaited& awaited = awaited_[number] = {std::move(done)};
  for (const BytesView part : packed ? wire::parts_of(payload) : std::vector<BytesView>{payload}) {
    const auto request = pop_or_return_in(part);
    if (request && jobs_ != nullptr) awaited.excuses.push_back(jobs_->excuse_for(*request));
  }
  send({.payload = std::move(payload),
        .is_packed = packed,
        .deadline = std::chrono::years(100),
        .window = window},
       std::bind_front(&SiteBackend::end_awaited, this, number));
}

void SiteBackend::end_awaited(std::uint64_t number, const Result<connect::Answer>& answer) {
  const auto awaited = awaited_.extract(number);
  if (awaited.empty()) return;  // It was abandoned.
  if (exemptions::may_lose_its_element(!answer && answer.error().code == ErrorCode::kUnknown)) {
    for (const JobLedger::Excuse& excuse : awaited.mapped().excuses) excuse();
  }
  awaited.mapped().done(answer);
}

bool SiteBackend::abandon_requests() {
  has_abandoned_ = true;
  const bool has_any = !awaited_.empty();
  while (!awaited_.empty()) {
    end_awaited(awaited_.begin()->first, Error{ErrorCode::kUnknown, "the gateway has stopped"});
  }
  return has_any;
}

void SiteBackend::order_read(Bytes payload, bool packed, Callback done) {
  send({.payload = std::move(payload),
        .is_packed = packed,
        .deadline = deadline_,
        .is_ordered_read = true},
       std::move(done));
}

void SiteBackend::query(Bytes payload, bool packed, Sequence min_sequence, Callback done) {
  send({std::move(payload), packed, deadline_, std::max(min_sequence, floor_)}, std::move(done));
}

void SiteBackend::query_linearizable(Bytes payload, bool packed, Sequence min_sequence,
                                     Callback done) {
  send({std::move(payload), packed, deadline_, min_sequence, /*is_linearizable=*/true},
       std::move(done));
}

void SiteBackend::await_signal(wire::SignalWait wait, Callback done) {
  clients_.await_signal(wait, delayed([done = std::move(done)](const client::Completion& end) {
                          done(backend_answer(end));
                        }));
}

void SiteBackend::send(SiteClients::Request request, Callback done) {
  if (has_abandoned_) return;
  if (request.is_packed) probe<"gateway packs the requests of several users">();
  std::vector<SiteClients::Done> listeners;
  for (const Observer& observer : observers_) {
    if (request.reads_from || request.is_packed) break;
    if (auto listener = observer(request.payload)) listeners.push_back(std::move(listener));
  }
  ++open_;
  const auto completed = [this, listeners, done = std::move(done)](const client::Completion& end) {
    --open_;
    newest_ = std::max(newest_, end.sequence);
    for (const auto& listener : listeners) listener(end.result);
    done(backend_answer(end));
  };
  clients_.request(std::move(request), delayed(completed));
}

// Some results are late, so that they overtake each other. A short delay for each keeps the
// gateway from reading the message log once for each write of a full load.
SiteClients::Completed SiteBackend::delayed(SiteClients::Completed completed) {
  return [this, asker = incarnation_, tell = std::move(completed)](const client::Completion& end) {
    const Duration longest = random_.below(8) == 0 ? 500ms : 40ms;
    host_.post_after(random_.between(0ms, longest), [this, asker, tell, end] {
      if (asker == incarnation_ && !clients_.is_deceived()) tell(end);
    });
  };
}

}  // namespace steward::sim
