#include "sim/gateways/scripted_connection.h"

#include <utility>

#include "gateway/session.h"

namespace steward::sim {

ScriptedConnection::ScriptedConnection(GatewayProcess& process, std::string address,
                                       Written written)
    : process_(process), address_(std::move(address)) {
  const auto on_bytes = [this](BytesView bytes) {
    reader_.add(bytes);
    while (auto reply = reader_.next()) replies_.push_back(*std::move(reply));
  };
  const auto on_written = [has_error = has_error_, tell = std::move(written),
                           reader = RespReader()](BytesView bytes) mutable {
    *has_error |= bytes.find('-') != BytesView::npos;
    if (!tell) return;
    reader.add(bytes);
    while (const auto reply = reader.next()) tell(*reply);
  };
  socket_ = process_.connect(address_, {on_bytes, [] {}, on_written});
}

// The pieces of a command arrive a microsecond apart.
void ScriptedConnection::send(const std::string& line, int place) {
  process_.env().events.after(place * 20us,
                              [socket = socket_, line] { socket->send(line + "\r\n"); });
}

bool ScriptedConnection::is_blocked() const {
  const gateway::Session* session = process_.session_of(address_);
  return session != nullptr && session->is_blocked;
}

}  // namespace steward::sim
