// What a client does when its servers connect, disconnect or change.

#include <algorithm>

#include "client/client.h"

namespace steward::client {

void Client::connected(ServerIndex server, Output& out) {
  const bool needed = !options_.trust.are_quorum(reachable());
  if (server >= options_.trust.servers() || !servers_.connect(server)) return;
  signals_.on_connected(server, {options_, servers_, out});
  const bool reads_wait = !floor_.sequence() && !requests_.empty();
  if (reads_wait || !uninformed_.empty()) out.sends.push_back({{server}, probe_message()});
  for (auto& [id, request] : requests_) {
    if (request.is_query) {
      if (!reads_wait && options_.trust.answers(server))
        out.sends.push_back({{server}, query_message(id, request)});
    } else if (request.signed_message && request.sent_to.empty()) {
      send_update(id, request, out);
    } else if (request.signed_message && (needed || request.patience == 0)) {
      // It may have executed it already, and had nobody to tell.
      note_sent(request, server);
      out.sends.push_back({{server}, *request.signed_message, id});
    }
  }
}

void Client::change_servers(const Options& cluster) {
  options_.trust = cluster.trust;
  options_.retry = cluster.retry;
  options_.query_timeout = cluster.query_timeout;
  if (options_.few_timeout > Duration(0)) options_.few_timeout = cluster.few_timeout;
  servers_ = Servers(options_.trust);
  floor_.change_servers(options_.trust);
  receipts_ = Receipts(options_.trust, cluster.read_receipt, cluster.epoch_start);
  lies_.assign(options_.trust.servers(), 0);
  probed_.assign(options_.trust.servers(), 0);
  signals_.change_servers();
  said_rules_.clear();
  standings_.clear();
  for (auto& [id, request] : requests_) {
    request.answers.clear();
    request.few.clear();
    request.giver.reset();
    request.given.reset();
    request.sent_to.clear();
    request.tried.clear();
    request.chosen.reset();
    request.refusals.clear();
    request.refuser.reset();
    request.looked = 0;
    request.evidence = {};
    request.attempts = std::min(request.attempts, 1U);  // The back-off was for the old servers.
  }
}

void Client::disconnected(ServerIndex server, Output& out) {
  if (!servers_.disconnect(server)) return;
  for (auto& [id, request] : requests_) {
    if (request.is_query || !request.signed_message) continue;
    // The servers of a Byzantine site could each hold the update for a while, and then leave.
    const bool is_suspect = request.waits > 0 || options_.trust.sites().size() > 1;
    if (request.chosen == server && is_suspect) servers_.failed(server);
    // Nobody else has it: do not wait for the timer.
    if (request.sent_to.erase(server) != 0 && request.sent_to.empty()) {
      send_update(id, request, out);
    }
  }
}

}  // namespace steward::client
