// What a Redis library does for a simulated user. It connects, sends pipelines and matches their
// replies in order. It gives a connection up after a timeout, or at any moment, and makes a new one
// after a pause that grows. It is a violation if a reply has no command, or if the gateway closes a
// connection without a reason. It does not move.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "sim/checks/naive_rules.h"
#include "sim/gateways/gateway_process.h"
#include "sim/gateways/resp_reader.h"

namespace steward::sim {

// Whether the error says that a limit or an outage has kept the command from having any effect.
bool says_nothing_was_done(BytesView error);

class RedisUser {
 public:
  // All users act on the same beat, so that the gateway has requests to pack.
  static constexpr Duration kBeat = 100ms;

  RedisUser(GatewayProcess& process, std::string name, Random random);
  RedisUser(const RedisUser&) = delete;
  RedisUser& operator=(const RedisUser&) = delete;
  virtual ~RedisUser() = default;

  bool is_connected() const { return socket_ != nullptr; }

 protected:
  // A user that is not active neither connects nor times out, so a missing reply fails the run.
  virtual bool is_active() const = 0;
  virtual void on_connected() = 0;
  virtual void on_beat() = 0;  // It is called only while there is a connection.
  virtual void on_reply(const CommandWords& command, const kv::Value& reply) = 0;
  virtual bool takes_as_message(const kv::Value& /*value*/) { return false; }
  // The gateway has written this whole reply to the present connection or to an earlier one.
  virtual void on_written(const kv::Value& /*reply*/, bool /*is_present*/) {}
  virtual bool may_be_disconnected() const { return is_half_closed_ && unanswered_.empty(); }
  virtual std::string kind_of_violation() const { return "gateway"; }

  void send(const std::vector<CommandWords>& pipeline);
  void half_close();
  void disconnect();
  void complain(const std::string& what) const;

  GatewayProcess& process() const { return process_; }
  Random& random() { return random_; }
  Duration now() const { return process_.env().events.now(); }
  Socket& socket() const { return *socket_; }
  const std::string& name() const { return name_; }
  const gateway::Session* session() const { return process_.session_of(address()); }
  const std::deque<CommandWords>& unanswered() const { return unanswered_; }
  bool is_half_closed() const { return is_half_closed_; }

 private:
  std::string address() const { return name_ + ":" + std::to_string(connections_); }
  void beat();
  void connect();
  void receive(BytesView bytes);
  void take(const kv::Value& reply);
  void on_end();

  GatewayProcess& process_;
  const std::string name_;
  Random random_;
  std::shared_ptr<Socket> socket_;
  std::uint64_t connections_ = 0;
  std::uint64_t incarnation_ = 0;
  RespReader reader_;
  std::deque<CommandWords> unanswered_;
  bool is_half_closed_ = false;
  Duration timeout_{0};
  Duration waits_since_{0};
  Duration back_off_{0};
  Duration connects_at_{0};
};

}  // namespace steward::sim
