#include "cli/founding/founding_round.h"

#include <algorithm>
#include <vector>

#include "protocol/epochs/tickets.h"

namespace steward::cli {
namespace {

bool has_same_tickets(const wire::Founding& one, const wire::Founding& other) {
  return wire::digest_of(one.tickets()) == wire::digest_of(other.tickets());
}

// The present tickets of the voters, with the runs of `earlier` if that lists the same stores. A
// restart then does not change a list that some voter may have signed.
wire::Founding list_of_stores(const std::vector<epochs::Member>& voters,
                              const FoundingReplies& replies, const wire::Founding& earlier) {
  wire::Founding list;
  for (const epochs::Member& voter : voters) {
    const wire::Ticket& ticket = replies.at(voter.id).ticket();
    *list.add_tickets() = epochs::make_ticket(voter.key, ticket.token(), ticket.run());
  }
  const auto is_same_store = [](const wire::Ticket& one, const wire::Ticket& other) {
    return one.key() == other.key() && one.token() == other.token();
  };
  if (!std::ranges::equal(list.tickets(), earlier.tickets(), is_same_store)) return list;
  for (int i = 0; i < list.tickets_size(); ++i)
    list.mutable_tickets(i)->set_run(earlier.tickets(i).run());
  return list;
}

void collect_signatures(const epochs::Chain& chain, const FoundingReplies& replies,
                        FoundingRound& round) {
  const Bytes statement = wire::founding_statement(chain.cluster_id(), round.list.tickets());
  for (const epochs::Member& voter : epochs::voters_of(chain.current())) {
    const Bytes& signature = replies.at(voter.id).signature();
    round.list.add_signatures(signature);
    if (!chain.current().keys->signatures->verify(voter.key, statement, signature))
      round.unsigned_by.insert(voter.id);
  }
  if (!round.unsigned_by.empty()) round.list.clear_signatures();
}

}  // namespace

FoundingRound judge_founding(const epochs::Chain& chain, const wire::Founding& proposed,
                             const FoundingReplies& replies) {
  FoundingRound round;
  std::set<ServerId> signers;
  for (const auto& [id, reply] : replies) {
    if (!reply.is_unused()) round.used.insert(id);
    if (!reply.founding().tickets().empty()) signers.insert(id);
  }
  if (!round.used.empty()) return round;
  round.missing = voters_missing(chain, replies);
  if (!round.missing.empty()) return round;
  const wire::Founding& earlier =
      signers.empty() ? proposed : replies.at(*signers.begin()).founding();
  round.list = list_of_stores(epochs::voters_of(chain.current()), replies, earlier);
  const auto has_signed_it = [&](ServerId id) {
    return has_same_tickets(replies.at(id).founding(), round.list);
  };
  // Erasing one store voids every list, so all that have signed one must begin again.
  if (!std::ranges::all_of(signers, has_signed_it)) {
    round.split = signers;
    round.list.Clear();
    return round;
  }
  collect_signatures(chain, replies, round);
  return round;
}

std::optional<wire::Founding> finished_list(const epochs::Chain& chain,
                                            const wire::Founding& proposed,
                                            const FoundingReplies& replies) {
  for (const auto& [id, reply] : replies) {
    if (has_same_tickets(reply.founding(), proposed) &&
        epochs::is_complete(chain, reply.founding()))
      return reply.founding();
  }
  return std::nullopt;
}

std::set<ServerId> voters_awaiting(const wire::Founding& complete, const FoundingReplies& replies) {
  std::set<ServerId> awaiting;
  for (const auto& [id, reply] : replies) {
    if (reply.is_unused() && has_same_tickets(reply.founding(), complete)) awaiting.insert(id);
  }
  return awaiting;
}

std::set<ServerId> voters_missing(const epochs::Chain& chain, const FoundingReplies& replies) {
  std::set<ServerId> missing;
  for (const epochs::Member& voter : epochs::voters_of(chain.current())) {
    if (!replies.contains(voter.id)) missing.insert(voter.id);
  }
  return missing;
}

}  // namespace steward::cli
