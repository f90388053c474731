#include "sim/gateways/stream_consumer.h"

#include "common/probe.h"
#include "gateway/session.h"
#include "sim/workloads/collection_commands.h"

namespace steward::sim {

void StreamConsumer::on_beat() {
  if (unanswered().empty()) {
    if (!is_active()) return disconnect();
    if (random().below(6) == 0) read();
    return;
  }
  has_slept_ |= session() != nullptr && session()->is_blocked;
  if (!site_.check.has_news_for(unanswered().back())) {
    overslept_ = 0s;
    if (!is_active() && is_quiet_()) disconnect();
    return;
  }
  if (!socket().is_drained() || !site_.is_settled_at(process())) return;
  overslept_ += kBeat;
  if (overslept_ <= CollectionSite::kLongestOversleep) return;
  complain("is not woken, although its stream has new entries");
  disconnect();
}

void StreamConsumer::read() {
  std::vector<CommandWords> pipeline;
  if (!has_group_) pipeline.push_back({"XGROUP", "CREATE", kEvents, "all", "0", "MKSTREAM"});
  if (!unacknowledged_.empty()) {
    pipeline.push_back({"XACK", kEvents, "all"});
    pipeline.back().append_range(std::exchange(unacknowledged_, {}));
  }
  if (random().below(3) == 0) pipeline.push_back({"XADD", kEvents, "*", "from", name()});
  if (random().below(8) == 0) last_ = "$";
  const bool is_in_group = random().below(2) == 0;
  pipeline.push_back(is_in_group ? CommandWords{"XREADGROUP", "GROUP", "all", name()}
                                 : CommandWords{"XREAD"});
  pipeline.back().insert(pipeline.back().end(), {"COUNT", "8", "BLOCK", "0", "STREAMS", kEvents,
                                                 is_in_group ? ">" : last_});
  send(pipeline);
  overslept_ = 0s;
  has_slept_ = false;
  if (random().below(16) == 0) disconnect();
}

// No rule of the simulator forbids this key.
void StreamConsumer::on_reply(const CommandWords& command, const kv::Value& reply) {
  const Bytes& error = reply.error();
  if (says_nothing_was_done(error) || error.starts_with("UNKNOWN ") || error.starts_with("LOST ")) {
    return;
  }
  if (command[0] == "XGROUP" || error.starts_with("NOGROUP ")) {
    has_group_ = command[0] == "XGROUP";
  } else if (reply.has_error()) {
    complain("is refused a " + command[0] + ": " + error);
  } else if (command[0].starts_with("XREAD")) {
    take_entries(command, reply);
  }
}

// Each entry has an ID, a field and its value.
void StreamConsumer::take_entries(const CommandWords& read, const kv::Value& reply) {
  const FlatReply words = flatten(reply);
  if (words.size() < 4 || words[0] != kEvents) return complain("gets no entry from " + read[0]);
  if (has_slept_ && read[0] == "XREAD") probe<"waiting reader of a stream is woken">();
  if (has_slept_ && read[0] != "XREAD") probe<"waiting consumer of a group is woken">();
  for (std::size_t i = 1; i < words.size(); i += 3) {
    if (read[0] == "XREADGROUP") {
      unacknowledged_.push_back(words[i]);
    } else if (last_ == "$" || NaiveStream::id_in(words[i]) > NaiveStream::id_in(last_)) {
      last_ = words[i];
    } else {
      complain("gets the entry " + words[i] + " after " + last_);
    }
  }
}

}  // namespace steward::sim
