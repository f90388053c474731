#include "protocol/epochs/tickets.h"

#include <algorithm>

#include "common/features.h"

namespace steward::epochs {

wire::Ticket make_ticket(const Bytes& key, std::uint64_t token, std::uint64_t run) {
  wire::Ticket ticket;
  ticket.set_key(key);
  ticket.set_token(token);
  ticket.set_run(run);
  return ticket;
}

std::vector<Member> voters_of(const Epoch& epoch) {
  std::vector<Member> voters = epoch.members();
  std::erase_if(voters, [](const Member& member) { return member.role == Role::kExecutor; });
  return voters;
}

bool needs_ticket(const Epoch& next, const Member& member) {
  return member.role != Role::kExecutor && Rules(next.keys->rules).has(Feature::kTickets);
}

bool admits(const wire::Tickets& list, const wire::Ticket& own) {
  return std::ranges::any_of(list, [&own](const wire::Ticket& listed) {
    return listed.key() == own.key() && listed.token() == own.token();
  });
}

bool confirms(const wire::Tickets& list, const wire::Ticket& own) {
  return std::ranges::any_of(list, [&own](const wire::Ticket& listed) {
    return listed.key() == own.key() && listed.token() == own.token() && listed.run() == own.run();
  });
}

bool lists_all_voters(const Chain& chain, const wire::Founding& founding) {
  return std::ranges::equal(founding.tickets(), voters_of(*chain.epochs().front()), {},
                            &wire::Ticket::key, &Member::key);
}

bool is_complete(const Chain& chain, const wire::Founding& founding) {
  const Bytes statement = wire::founding_statement(chain.cluster_id(), founding.tickets());
  const auto has_signed = [&](const wire::Ticket& ticket, const Bytes& signature) {
    return chain.current().keys->signatures->verify(ticket.key(), statement, signature);
  };
  return lists_all_voters(chain, founding) &&
         std::ranges::equal(founding.tickets(), founding.signatures(), has_signed);
}

}  // namespace steward::epochs
