// A client that misbehaves, with a key of its own and connections to the servers of all sites. With
// one timestamp it signs several updates and sends them to different servers, and to some none of
// them; it comes back to timestamps of long ago, and runs ahead to others; where the service keeps
// accounts, it names dependencies that never were. Of the updates with one timestamp one may be
// executed, once, and all correct servers have to answer with it: anything else is a violation.
#pragma once

#include <functional>
#include <map>

#include "sim/attacks/stolen_operator.h"
#include "sim/cluster/machine.h"

namespace steward::sim {

class BadClient {
 public:
  // Carries a message to a server.
  using Carry = std::function<void(ServerId to, const Frame& frame)>;

  BadClient(std::shared_ptr<const crypto::Signer> key, const Environment& environment,
            Duration pause, Random random, Carry carry);

  void start() { stopped_ = false; }
  void stop() { stopped_ = true; }  // what is under way goes on
  // While its key is that of an operator, it also tries all that needs several operators.
  void set_operator(bool is_operator) { is_operator_ = is_operator; }
  void receive(ServerId from, const wire::Reply& reply);

  Bytes public_key() const { return key_->public_key(); }
  std::uint64_t answered() const { return answers_.size(); }  // timestamps, of all sessions

 private:
  // Session and timestamp.
  using Place = std::pair<std::uint64_t, std::uint64_t>;

  void turn();
  std::uint64_t draw_timestamp(std::uint64_t session);
  Frame sign(const Place& place);
  Frame frame_of(const Place& place, wire::Update update) const;
  void interfere();
  void send_step(std::uint64_t session, wire::Update update);
  bool is_without_effect(const wire::Reply& reply);

  const std::shared_ptr<const crypto::Signer> key_;
  const Environment& env_;
  const Duration pause_;
  Random random_;
  const Carry carry_;
  bool stopped_ = true;
  bool is_operator_ = false;
  StolenOperator stolen_;
  std::map<std::uint64_t, std::uint64_t> reached_;  // the last timestamp answered, by session
  std::map<Bytes, Bytes> payloads_;                 // of what it signed, by what each writes
  std::map<Place, wire::Reply> answers_;            // the first to each timestamp
};

}  // namespace steward::sim
