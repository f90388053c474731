#include "sim/gateways/queue_worker.h"

#include <vector>

#include "common/probe.h"
#include "gateway/session.h"
#include "sim/workloads/collection_commands.h"

namespace steward::sim {

void QueueWorker::on_beat() {
  if (unanswered().empty()) {
    if (!is_active()) return disconnect();
    if (!is_half_closed() && random().below(3) == 0) pop();
    return;
  }
  has_slept_ |= session() != nullptr && session()->is_blocked;
  const Bytes& queue = unanswered().back()[1];
  if (site_.check.exists(queue)) return check_sleep(queue);
  overslept_ = 0s;
  if (!is_active() && is_quiet_()) disconnect();
}

void QueueWorker::pop() {
  std::vector<CommandWords> pipeline;
  if (random().below(2) == 0) {
    const Bytes job = "job " + std::to_string(++jobs_) + " of " + name();
    pipeline.push_back(random().below(3) == 0 ? CommandWords{"ZADD", "#ranked", "5", job}
                                              : CommandWords{"RPUSH", "#queue", job});
  }
  pipeline.push_back(draw_blocking_pop(random()));
  if (random().below(3) == 0) pipeline.back().back() = "1";
  send(pipeline);
  popped_at_ = now();
  overslept_ = 0s;
  has_slept_ = false;
  const std::uint64_t choice = random().below(16);
  if (choice == 0) half_close();
  if (choice == 1) disconnect();
  if (choice == 2) socket().stop_reading_for(random().between(0s, 1s));
}

void QueueWorker::check_sleep(const Bytes& queue) {
  if (!socket().is_drained() || !site_.is_settled_at(process())) return;
  overslept_ += kBeat;
  if (overslept_ <= CollectionSite::kLongestOversleep) return;
  complain("is not woken, although " + queue + " has elements");
  disconnect();
}

// No rule of the simulator forbids these keys.
void QueueWorker::on_reply(const CommandWords& command, const kv::Value& reply) {
  const Bytes& error = reply.error();
  if (says_nothing_was_done(error) || error.starts_with("UNKNOWN ") || error.starts_with("LOST "))
    return;
  if (reply.has_error()) return complain("is refused a " + command[0] + ": " + error);
  if (!command[0].starts_with('B')) {
    if (!reply.has_integer()) complain("gets the reply of another command to " + command[0]);
    return;
  }
  if (reply.has_null()) {
    if (command.back() == "0" || now() - popped_at_ < 1s) complain("has a pop time out early");
    return;
  }
  const FlatReply words = flatten(reply);
  const bool moves = command[0] == "BLMOVE";
  if (moves ? !reply.has_bulk() : words.size() < 2 || words[0] != command[1]) {
    return complain("gets the reply of another command to " + command[0]);
  }
  if (has_slept_) probe<"waiting consumer is woken">();
  site_.check.jobs().received(words[moves ? 0 : 1]);
}

// Only a pop that has taken an element replies with its key.
void QueueWorker::on_written(const kv::Value& reply, bool /*is_present*/) {
  const FlatReply words = flatten(reply);
  if (words.size() > 1 && words[0].starts_with('#')) site_.check.jobs().written(words[1]);
}

}  // namespace steward::sim
