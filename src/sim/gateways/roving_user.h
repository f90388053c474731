// A user who gives up after a timeout, and then resends or turns to another gateway. It is the only
// writer of its keys, and demands the guarantees of docs/protocols/windows.md from the replies:
//   - A default read, at any gateway, shows the last acknowledged write or one that was given up.
//   - A write that was given up never overwrites one that was sent after its window had ended.
//   - A resend that its gateway has to recognise is not executed a second time.
// It does not move.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "sim/gateways/scripted_connection.h"

namespace steward::sim {

class RovingUser {
 public:
  // The gateways outlive it, and there is at least one.
  RovingUser(std::deque<GatewayProcess>& gateways, std::string name, Random random);

 private:
  enum class Kind : std::uint8_t { kWrite, kRead, kIncrement, kResend, kReadCount };

  struct Request {
    Kind kind = Kind::kRead;
    GatewayProcess* gateway = nullptr;
    std::uint64_t incarnation = 0;
    std::uint64_t freezes = 0;  // So many of its gateway's had ended before.
    Duration sent_at{0};
    Duration timeout{0};
    UnixMs agreed_when_sent = 0;
    std::unique_ptr<ScriptedConnection> connection = {};
    std::shared_ptr<Duration> replied_at = std::make_shared<Duration>(Duration::max());
  };
  struct AbandonedWrite {
    const GatewayProcess* gateway = nullptr;
    Duration signed_by{0};
    // Another value was the key's at some moment after agreed time had reached this.
    UnixMs replaced_after = 0;
  };

  Duration now() const { return env_.events.now(); }
  Bytes key(const std::string& kind) const;
  void beat();
  void follow_windows();
  void send_next();
  bool resend();
  void send(Kind kind, GatewayProcess& gateway, const std::string& line);
  void give_up(Request request);
  void judge(const Request& request, const kv::Value& reply);
  void judge_read(const Request& request, const Bytes& text);
  void note_value(const Request& request, const Bytes& text);
  void complain(const std::string& what) const;

  std::deque<GatewayProcess>& gateways_;
  const Environment& env_;
  const std::string name_;
  Random random_;
  std::uint64_t connections_ = 0;
  std::optional<Request> request_;

  std::uint64_t writes_ = 0;
  Bytes text_;
  std::map<Bytes, AbandonedWrite> abandoned_;
  // No stamp is further ahead of the simulator's time, and no margin is wider.
  std::int64_t lead_ms_ = 0;
  std::map<const GatewayProcess*, std::uint64_t> widened_ms_;

  std::uint64_t counters_ = 0;  // Each increment has a new one.
  std::optional<Request> original_;
  Duration gave_up_at_{0};
  bool has_resent_ = false;  // The last counter has had a resend, and nothing has read it since.
};

}  // namespace steward::sim
