// The requests that operators and other workloads send through the clients of a site.
#include <utility>

#include "sim/workloads/site_clients.h"

namespace steward::sim {
namespace {

SiteClients::Completed with_result(SiteClients::Done done) {
  return [done = std::move(done)](const client::Completion& one) { done(one.result); };
}

}  // namespace

void SiteClients::submit(Bytes payload, Done done, bool packed) {
  order(std::move(payload), with_result(std::move(done)), packed);
}

void SiteClients::order(Bytes payload, Completed completed, bool packed) {
  request({std::move(payload), packed, workload_.deadline}, std::move(completed));
}

void SiteClients::request(Request request, Completed completed) {
  const client::Token token = users_.size() + next_nonce_++;
  asked_[token] = {request.payload, !request.reads_from, std::move(completed), env_.events.now()};
  client::Client& client = process_at(0);
  client::Output output;
  if (request.is_linearizable) {
    client.query_linearizable(std::move(request.payload), request.reads_from.value(), token,
                              request.deadline, output, request.is_packed);
  } else if (request.is_ordered_read) {
    client.order_read(std::move(request.payload), token, request.deadline, output,
                      request.is_packed);
  } else if (request.reads_from) {
    client.query(std::move(request.payload), *request.reads_from, token, request.deadline, output,
                 request.is_packed);
  } else {
    client.submit(std::move(request.payload), token, request.deadline, output, request.is_packed,
                  request.window);
  }
  perform(client, std::move(output));
}

void SiteClients::order_barrier(Duration deadline, Completed completed) {
  begin_step(std::move(completed), [&](auto& own, auto token, auto& out) {
    own.set_time(env_.events.now());
    own.order_barrier(token, deadline, out);
  });
}

void SiteClients::watch_progress() {
  client::Output output;
  process_at(0).watch_progress(output);
  perform(clients_.front(), std::move(output));
}

bool SiteClients::tries_quorum_reads() const {
  return config().sites.size() == 1 && client().tries_quorum_reads();
}

void SiteClients::submit_as(std::size_t writer, Bytes payload, Duration deadline, Done done) {
  const client::Token token = users_.size() + next_nonce_++;
  asked_[token] = {payload, true, with_result(std::move(done)), env_.events.now()};
  client::Client& client = process_at(writer);
  client::Output output;
  client.submit(std::move(payload), token, deadline, output);
  perform(client, std::move(output));
}

void SiteClients::query(Bytes payload, Done done) {
  read(std::move(payload), 0, with_result(std::move(done)));
}

void SiteClients::read(Bytes payload, Sequence min_sequence, Completed completed) {
  request({std::move(payload), false, workload_.deadline, min_sequence}, std::move(completed));
}

void SiteClients::await_signal(wire::SignalWait wait, Completed completed) {
  const client::Token token = users_.size() + next_nonce_++;
  asked_[token] = {{}, false, std::move(completed)};
  client::Output output;
  clients_.front().await_signal(wait, token, output);
  perform(clients_.front(), std::move(output));
}

void SiteClients::begin_step(Completed completed, const Begin& begin) {
  const client::Token token = users_.size() + next_nonce_++;
  asked_[token] = {{}, false, std::move(completed), env_.events.now()};
  client::Output output;
  begin(clients_.front(), token, output);
  perform(clients_.front(), std::move(output));
}

void SiteClients::restore(Bytes step, Done done) {
  begin_step(with_result(std::move(done)), [&](auto& own, auto token, auto& out) {
    own.restore(std::move(step), token, workload_.deadline, out);
  });
}

void SiteClients::reconfigure(Bytes step, Completed completed) {
  begin_step(std::move(completed), [&](auto& own, auto token, auto& out) {
    own.reconfigure(std::move(step), token, workload_.deadline, out);
  });
}

void SiteClients::act(Bytes step, Completed completed) {
  begin_step(std::move(completed), [&](auto& own, auto token, auto& out) {
    own.act(step, /*only_asks=*/step.empty(), token, workload_.deadline, out);
  });
}

void SiteClients::prove(Bytes payload, Bytes nonce, Completed completed) {
  begin_step(std::move(completed), [&](auto& own, auto token, auto& out) {
    own.prove(std::move(payload), std::move(nonce), token, workload_.deadline, out);
  });
}

void SiteClients::order_completed(const client::Completion& completion) {
  const auto asked = asked_.extract(completion.token);
  const Asked& one = asked.mapped();
  if (one.update && completion.result && !deceived_) {
    env_.checker.update_completed(one.payload, *completion.result, completion.sequence);
    if (may_need_approval() && completion.result->contains("NOPERM only operators")) {
      return propose_(one.payload, one.completed);
    }
  }
  one.completed(completion);
}

}  // namespace steward::sim
