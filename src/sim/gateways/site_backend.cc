#include "sim/gateways/site_backend.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "wire/pack.h"

namespace steward::sim {
namespace {

Result<connect::Answer> backend_answer(const client::Completion& completion) {
  if (!completion.result) return completion.result.error();
  return connect::Answer{completion.sequence, *completion.result};
}

}  // namespace

void SiteBackend::restart(Duration deadline) {
  ++incarnation_;
  deadline_ = deadline;
  open_ = evicted_results_ = 0;
  floor_ = newest_;
}

void SiteBackend::submit(Bytes payload, bool packed, Callback done) {
  send({std::move(payload), packed, deadline_}, std::move(done));
}

void SiteBackend::submit_without_deadline(Bytes payload, bool packed, Callback done) {
  const std::size_t parts = packed ? wire::parts_of(payload).size() : 1;
  send({std::move(payload), packed, std::chrono::years(100)},
       [this, parts, done = std::move(done)](const Result<connect::Answer>& answer) {
         if (!answer && answer.error().code == ErrorCode::kUnknown) evicted_results_ += parts;
         done(answer);
       });
}

void SiteBackend::query(Bytes payload, bool packed, Sequence min_sequence, Callback done) {
  send({std::move(payload), packed, deadline_, std::max(min_sequence, floor_)}, std::move(done));
}

void SiteBackend::await_signal(wire::SignalWait wait, Callback done) {
  clients_.await_signal(wait, delayed([done = std::move(done)](const client::Completion& end) {
                          done(backend_answer(end));
                        }));
}

void SiteBackend::send(SiteClients::Request request, Callback done) {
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
