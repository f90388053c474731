// Waits until a correct server has shown that a signal has reached a value
// (docs/protocols/messages.md#signals). Not thread-safe.
#pragma once

#include <cstdint>
#include <map>

#include "client/answers.h"
#include "client/servers.h"
#include "wire/signals.h"

namespace steward::client {

struct Options;
struct Output;

class SignalWatch {
 public:
  // What the owner lends to each call.
  struct Context {
    const Options& options;
    const Servers& servers;
    Output& out;
  };

  // As Client::await_signal.
  void await(wire::SignalWait wait, std::uint64_t token, const Context& context);
  void on_reply(ServerIndex from, wire::Signal signal, const wire::QueryReply& reply,
                const Context& context);
  void on_connected(ServerIndex server, const Context& context);
  void on_timer(const Context& context);
  void change_servers();

 private:
  struct OfSignal {
    std::multimap<std::uint64_t, std::uint64_t> waiters;  // tokens, by the value that they await
    Claims values;
    Claims sequences;
    Claims asked;  // the value that each server has last been asked for
  };

  static void advance(wire::Signal signal, OfSignal& state, const Context& context);
  static void complete_up_to(std::uint64_t awaited, OfSignal& state, const Context& context);

  std::map<wire::Signal, OfSignal> signals_;
  bool is_timing_ = false;
};

}  // namespace steward::client
