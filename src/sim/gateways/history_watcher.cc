#include "sim/gateways/history_watcher.h"

#include "common/probe.h"
#include "gateway/session.h"
#include "service/request/history_stream.h"

namespace steward::sim {

// In the graph, all later writes under its name would depend on every update.
void HistoryWatcher::on_connected() {
  send({{"CLIENT", "SETNAME", "watcher"}});
  read();
}

void HistoryWatcher::read() {
  send({{"XREAD", "COUNT", "8", "BLOCK", "0", "STREAMS", Bytes(kv::kHistoryStream) + kPrefix,
         NaiveHistory::text_of(last_)}});
  overslept_ = 0s;
  has_slept_ = false;
  if (random().below(16) == 0) disconnect();
}

// An error is news too.
bool HistoryWatcher::has_news() const {
  const NaiveHistory::Prefix* const kept = check_.model().prefix_of(kPrefix);
  if (kept == nullptr) return true;
  return last_ == NaiveHistory::Id() ? !kept->entries.empty() : kept->last != last_;
}

void HistoryWatcher::on_beat() {
  if (unanswered().empty()) {
    if (!is_active()) return disconnect();
    if (random().below(6) == 0) read();
    return;
  }
  has_slept_ |= session() != nullptr && session()->is_blocked;
  if (!has_news()) {
    overslept_ = 0s;
    if (!is_active() && is_quiet_()) disconnect();
    return;
  }
  if (!socket().is_drained() || !site_.is_settled_at(process())) return;
  overslept_ += kBeat;
  if (overslept_ <= CollectionSite::kLongestOversleep) return;
  complain("is not woken, although its history has changed");
  disconnect();
}

void HistoryWatcher::on_reply(const CommandWords& command, const kv::Value& reply) {
  if (command[0] == "CLIENT") return;
  const Bytes& error = reply.error();
  if (error.starts_with("LOST the history")) {
    if (check_.holds_all_after(kPrefix, last_)) complain("is told of a loss that has not happened");
    last_ = {};
  }
  if (says_nothing_was_done(error) || error.starts_with("UNKNOWN ") || error.starts_with("LOST ") ||
      error.starts_with("ERR no history is kept")) {
    return;
  }
  // RESP3 has a map from the name of the stream to its entries, and RESP2 a list of such pairs.
  const auto& outer = reply.array().values();
  const auto& pair = outer.size() == 1 ? outer[0].array().values() : outer;
  if (pair.size() != 2) return complain("gets no entry, but '" + error + "'");
  if (has_slept_) probe<"waiting watcher of a history is woken">();
  for (const kv::Value& entry : pair[1].array().values()) {
    const NaiveHistory::Id id = NaiveStream::id_in(entry.array().values(0).bulk());
    if (last_ != NaiveHistory::Id() && id.second != last_.second + 1) {
      complain("gets the entry " + NaiveHistory::text_of(id) + " after " +
               NaiveHistory::text_of(last_));
    }
    last_ = id;
  }
}

}  // namespace steward::sim
