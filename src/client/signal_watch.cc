#include "client/signal_watch.h"

#include <utility>

#include "client/client.h"
#include "client/timers.h"

namespace steward::client {

void SignalWatch::await(wire::SignalWait wait, std::uint64_t token, const Context& context) {
  OfSignal& state = signals_[wait.signal];
  state.waiters.emplace(wait.at_least, token);
  advance(wait.signal, state, context);
  if (!std::exchange(is_timing_, true)) {
    context.out.timers.push_back({kSignalTimer, context.options.retry});
  }
}

void SignalWatch::on_reply(ServerIndex from, wire::Signal signal, const wire::QueryReply& reply,
                           const Context& context) {
  OfSignal& state = signals_[signal];
  const std::uint64_t value = wire::decode_signal(reply.result());
  if (value < state.values[from]) return;  // A later reply has overtaken this one.
  state.values[from] = value;
  state.sequences[from] = reply.sequence();
  advance(signal, state, context);
}

void SignalWatch::on_connected(ServerIndex server, const Context& context) {
  for (auto& [signal, state] : signals_) {
    state.asked.erase(server);
    advance(signal, state, context);
  }
}

// The next wait asks every server again, in case a request or a reply was lost.
void SignalWatch::on_timer(const Context& context) {
  is_timing_ = false;
  for (auto& [signal, state] : signals_) {
    state.asked.clear();
    complete_up_to(UINT64_MAX, state, context);
  }
}

void SignalWatch::change_servers() {
  for (auto& [signal, state] : signals_) state = {std::move(state.waiters), {}, {}, {}};
}

void SignalWatch::advance(wire::Signal signal, OfSignal& state, const Context& context) {
  const Trust& trust = context.options.trust;
  const std::uint64_t believed = believe_number(state.values, trust);
  // Among fewer answers, a single Byzantine server could make a new process believe in 0.
  if (believed > 0 || trust.are_majority(servers_in(state.values))) {
    complete_up_to(believed, state, context);
  }
  if (state.waiters.empty()) return;
  const std::uint64_t wanted = state.waiters.begin()->first;
  Send send;
  for (const ServerIndex server : context.servers.connected()) {
    if (state.values.contains(server) && state.values.at(server) >= wanted) continue;
    if (state.asked.contains(server) && state.asked.at(server) == wanted) continue;
    state.asked[server] = wanted;
    send.to.push_back(server);
  }
  if (send.to.empty()) return;
  send.message.mutable_query()->set_id(wire::SignalWait{signal, wanted}.id());
  context.out.sends.push_back(std::move(send));
}

void SignalWatch::complete_up_to(std::uint64_t awaited, OfSignal& state, const Context& context) {
  const Trust& trust = context.options.trust;
  Result<Bytes> result = wire::encode_signal(believe_number(state.values, trust));
  if (!trust.include_correct(servers_in(state.values))) {
    result = Error{ErrorCode::kUnavailable, "not enough servers have answered"};
  }
  const Sequence sequence = believe_number(state.sequences, trust);
  while (!state.waiters.empty() && state.waiters.begin()->first <= awaited) {
    context.out.completions.push_back({state.waiters.begin()->second, result, sequence});
    state.waiters.erase(state.waiters.begin());
  }
}

}  // namespace steward::client
