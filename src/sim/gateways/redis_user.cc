#include "sim/gateways/redis_user.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "service/request/reply.h"
#include "service/store/request_runner.h"

namespace steward::sim {

bool says_nothing_was_done(BytesView error) {
  return error.starts_with("CLUSTERDOWN ") || error.starts_with("TRYAGAIN ") ||
         error.find(kv::kTooMuchWork) != BytesView::npos ||
         error.find("still moving to disk") != BytesView::npos;
}

RedisUser::RedisUser(GatewayProcess& process, std::string name, Random random)
    : process_(process), name_(std::move(name)), random_(random) {
  process_.env().events.after(kBeat, [this] { beat(); });
}

void RedisUser::beat() {
  process_.env().events.after(kBeat, [this] { beat(); });
  if (!is_connected()) {
    if (is_active() && now() >= connects_at_ && process_.is_listening()) connect();
  } else if (is_active() && !unanswered_.empty() && now() - waits_since_ >= timeout_) {
    probe<"Redis user times out">();
    back_off_ = std::clamp<Duration>(2 * back_off_, kBeat, 8s);
    disconnect();
  } else if (is_active() && random_.below(unanswered_.empty() ? 200 : 40) == 0) {
    disconnect();
  } else {
    on_beat();
  }
}

void RedisUser::connect() {
  ++connections_;
  incarnation_ = process_.incarnation();
  timeout_ = random_.between(300ms, random_.below(2) == 0 ? 2s : 20s);
  const auto written = [this, number = connections_,
                        reader = RespReader()](BytesView bytes) mutable {
    reader.add(bytes);
    while (const auto reply = reader.next()) on_written(*reply, number == connections_);
  };
  socket_ = process_.connect(
      address(), {[this](BytesView bytes) { receive(bytes); }, [this] { on_end(); }, written});
  if (random_.below(2) == 0) send({{"HELLO", "3"}});
  on_connected();
}

void RedisUser::send(const std::vector<CommandWords>& pipeline) {
  STEWARD_CHECK(is_connected() && !is_half_closed_);
  if (unanswered_.empty()) waits_since_ = now();
  Bytes text;
  for (const CommandWords& command : pipeline) {
    unanswered_.push_back(command);
    text += fmt::format("*{}\r\n", command.size());
    for (const Bytes& word : command) text += fmt::format("${}\r\n{}\r\n", word.size(), word);
  }
  socket_->send(text);
}

void RedisUser::receive(BytesView bytes) {
  reader_.add(bytes);
  while (const auto value = reader_.next()) {
    if (!takes_as_message(*value)) take(*value);
  }
}

void RedisUser::take(const kv::Value& reply) {
  if (unanswered_.empty()) return complain("gets a reply without a command");
  const CommandWords command = std::move(unanswered_.front());
  unanswered_.pop_front();
  waits_since_ = now();
  if (command[0] == "HELLO") {
    if (!reply.has_array()) complain("cannot choose its protocol");
    return;
  }
  if (unanswered_.empty()) back_off_ = 0s;
  process_.env().trace.add(reply.SerializeAsString());
  on_reply(command, reply);
}

void RedisUser::on_end() {
  const bool serves = process_.is_listening() && process_.incarnation() == incarnation_;
  if (serves && !may_be_disconnected()) complain("is disconnected without a reason");
  disconnect();
}

void RedisUser::half_close() {
  is_half_closed_ = true;
  socket_->stop_sending();
}

void RedisUser::disconnect() {
  random_.below(3) == 0 ? socket_->reset() : socket_->close();
  socket_ = nullptr;
  reader_ = {};
  unanswered_.clear();
  is_half_closed_ = false;
  connects_at_ = now() + back_off_;
}

void RedisUser::complain(const std::string& what) const {
  process_.env().checker.violation(kind_of_violation() + ": " + name_ + " " + what);
}

}  // namespace steward::sim
