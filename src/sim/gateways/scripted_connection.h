// A connection to a gateway for users that coordinate several of them. Unlike a RedisUser, it does
// nothing of its own accord. It does not move, and must be closed if it ends before its run.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sim/gateways/gateway_process.h"
#include "sim/gateways/resp_reader.h"

namespace steward::sim {

class ScriptedConnection {
 public:
  // It gets each whole reply that the gateway writes, even after the connection has ended.
  using Written = std::function<void(const kv::Value&)>;

  // The gateway is listening, and no other connection has had this address.
  ScriptedConnection(GatewayProcess& process, std::string address, Written written = nullptr);
  ScriptedConnection(const ScriptedConnection&) = delete;
  ScriptedConnection& operator=(const ScriptedConnection&) = delete;

  // Sends an inline command, which contains no minus sign. Of the commands that are sent at one
  // time, each arrives whole before any with a higher `place`.
  void send(const std::string& line, int place = 0);
  void close() { socket_->close(); }

  const std::vector<kv::Value>& replies() const { return replies_; }
  // Whether the gateway has closed the connection, or has begun to write an error.
  bool has_failed() const { return *has_error_ || socket_->is_closed_by_gateway(); }
  bool is_blocked() const;
  bool is_drained() const { return socket_->is_drained(); }

 private:
  GatewayProcess& process_;
  const std::string address_;
  const std::shared_ptr<bool> has_error_ = std::make_shared<bool>(false);
  std::shared_ptr<Socket> socket_;
  RespReader reader_;
  std::vector<kv::Value> replies_;
};

}  // namespace steward::sim
