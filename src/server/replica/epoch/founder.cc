#include "server/replica/epoch/founder.h"

#include <utility>

#include "common/probe.h"
#include "protocol/epochs/tickets.h"
#include "server/step/store_layout.h"

namespace steward::replica {

void Founder::open(std::optional<wire::Founding> stored, bool is_unused) {
  list_ = std::move(stored);
  is_durable_ = list_.has_value();
  is_unused_ = is_unused;
}

const wire::Founding* Founder::complete_list() const {
  return list_ && !list_->signatures().empty() ? &*list_ : nullptr;
}

// The signature leaves only in the answer to a later request, when the list is on disk.
bool Founder::on_request(step::ConnectionId connection, const verify::FoundingAsked& asked) {
  const wire::Founding& founding = asked.request.founding();
  if (founding.signatures().empty()) sign(founding, asked.client);
  const bool is_admitted = take(founding);
  step::ToClient answer{connection, {}, {}};
  wire::FoundingReply& reply = *answer.message.mutable_founding_reply();
  reply.set_id(asked.request.id());
  *reply.mutable_ticket() = exchange_.ticket();
  reply.set_is_unused(is_unused_);
  if (list_) *reply.mutable_founding() = *list_;
  if (awaits_signatures() && is_durable_) {
    reply.set_signature(
        exchange_.sign(wire::founding_statement(exchange_.chain().cluster_id(), list_->tickets())));
  }
  box_.output().to_clients.push_back(std::move(answer));
  return is_admitted;
}

void Founder::sign(const wire::Founding& proposed, const Bytes& client) {
  if (!is_unused_ || list_ || !epochs::lists_all_voters(exchange_.chain(), proposed) ||
      !epochs::admits(proposed.tickets(), exchange_.ticket())) {
    return;
  }
  if (!founders_.insert(client).second) return;
  box_.output().orders.push_back("statement of " + to_hex(client) + ": this cluster is new");
  if (founders_.size() < exchange_.chain().current().keys->operators_needed) return;
  store(proposed);
  box_.output().when_durable.push_back(step::timer_id(step::TimerClass::kFoundingStored));
}

bool Founder::take(const wire::Founding& founding) {
  if (!is_unused_ || !epochs::admits(founding.tickets(), exchange_.ticket()) ||
      !epochs::is_complete(exchange_.chain(), founding)) {
    return false;
  }
  probe<"founding admits a store">();
  store(founding);
  is_unused_ = false;
  return true;
}

// Fields that nobody has signed must not be stored and passed on.
void Founder::store(const wire::Founding& founding) {
  list_.emplace();
  for (const wire::Ticket& one : founding.tickets()) {
    *list_->add_tickets() = epochs::make_ticket(one.key(), one.token(), one.run());
  }
  *list_->mutable_signatures() = founding.signatures();
  step::layout::put_founding(*list_, box_.output().write);
  box_.output().sync = true;
}

}  // namespace steward::replica
