#include "replica/epoch/epoch_exchange.h"

#include <utility>

#include "common/probe.h"
#include "epochs/safety.h"
#include "replica/epoch/epoch_store.h"
#include "wire/signing.h"

namespace steward::replica {
namespace {

constexpr Duration kWhileEnding = 200ms;
constexpr Duration kWhilePending = 1s;  // It also keeps the connections open.
constexpr Duration kWhileCalm = 5s;     // Only one member is asked each time.
// A member that is about to reach the final state would otherwise have to fetch it.
constexpr std::uint32_t kTicksToReachTheEnd = 2;

bool is_same_end(const wire::EpochEnd& one, const wire::EpochEnd& other) {
  return wire::end_statement({}, one) == wire::end_statement({}, other);
}

}  // namespace

void answer_asker(step::ConnectionId connection, wire::EpochReply reply, step::Outbox& box) {
  step::ToClient answer{connection, {}, {}};
  *answer.message.mutable_epoch_reply() = std::move(reply);
  box.output().to_clients.push_back(std::move(answer));
}

EpochExchange::EpochExchange(epochs::Chain chain, std::shared_ptr<const crypto::Signer> signer,
                             step::Outbox& box)
    : chain_(std::move(chain)),
      newest_(chain_),
      signer_(std::move(signer)),
      identity_(signer_ ? signer_->public_key() : Bytes()),
      box_(box),
      timer_(step::TimerClass::kEpochPoll, box) {}

bool EpochExchange::takes_part(const Bytes& key) const {
  return chain_.current().has_member(key) ||
         (proposal_ && proposal_->is_approved && proposal_->next->has_member(key));
}

void EpochExchange::start() { name_guests(); }

// Executors must stay out of reach of other sites, and their clusters have only one epoch.
void EpochExchange::name_guests() {
  if (chain_.current().keys->has_executors()) return;
  std::set<Bytes> guests = chain_.all_members();
  if (proposal_ && proposal_->is_approved) {
    for (const epochs::Member& member : proposal_->next->members()) guests.insert(member.key);
  }
  box_.output().guests = std::move(guests);
}

// --- asking

void EpochExchange::begin_asking() {
  if (!signer_ || chain_.current().keys->has_executors() || std::exchange(is_asking_, true)) return;
  if (const auto self = chain_.current().keys->find_server(identity_)) turn_ = self->server;
  timer_.restart(is_member() ? interval() : Duration(0));
}

Duration EpochExchange::interval() const {
  if (votes_.contains(identity_) || newest_.current().number > chain_.current().number) {
    return kWhileEnding;
  }
  return page_.has_pending() || !is_member() ? kWhilePending : kWhileCalm;
}

// The sender may lie, so this does not make the server ask anybody else.
void EpochExchange::on_other_epoch(ServerId from) {
  if (!signer_ || chain_.current().keys->has_executors()) return;
  if (asked_for_epoch_.insert(from).second) ask(chain_.current().member(from));
  timer_.start(kWhilePending);
}

void EpochExchange::on_timer() {
  timer_.on_fired();
  asked_for_epoch_.clear();
  if (!is_asking_) return;
  if (newest_.current().number > chain_.current().number) ++ticks_since_link_;
  if (interval() < kWhileCalm) {
    ask_all();
  } else {
    const std::vector<epochs::Member> members = chain_.current().members();
    ask(members[++turn_ % members.size()]);
  }
  timer_.restart(interval());
}

void EpochExchange::ask_all() {
  for (const epochs::Member& member : chain_.current().members()) ask(member);
  if (!proposal_ || !proposal_->is_approved) return;
  for (const epochs::Member& member : proposal_->next->members()) {
    const auto now = chain_.current().keys->find_server(member.key);
    const ServerConfig& address = member.address;
    const auto stays = [&](const ServerConfig& old) {
      return old.host == address.host && old.port == address.port;
    };
    if (!now || !stays(chain_.current().member(*now).address)) ask(member);
  }
}

void EpochExchange::ask(const epochs::Member& member) {
  if (member.key == identity_) return;
  wire::EpochRequest request = newest_.request();
  request.set_wants_page(!is_member());
  const auto own = votes_.find(identity_);
  if (own != votes_.end()) *request.mutable_vote() = own->second;
  box_.output().questions.push_back({member.key, member.address, std::move(request)});
}

// --- the pending change

void EpochExchange::follow(const wire::ChangePage& page) {
  if (page.serial() == page_.serial() &&
      page.pending().signatures_size() == page_.pending().signatures_size()) {
    return;
  }
  page_ = page;
  proposal_.reset();
  if (auto proposal = chain_.read(page.pending())) {
    safety_ = epochs::check_safety(chain_, *proposal);
    proposal_ = std::move(*proposal);
  } else {
    safety_ = proposal.error();
  }
  name_guests();
  if (is_asking_) ask_soon();
  form_link();
}

wire::Readiness EpochExchange::sign_ready(const wire::SharedState& state) const {
  wire::Readiness readiness;
  if (!page_.has_pending() || !signer_) {
    readiness.set_obstacle("knows of no pending change");
  } else if (!safety_) {
    readiness.set_obstacle("refuses the change: " + safety_.error().message);
  } else {
    const Bytes& change = page_.pending().change();
    readiness.set_signature(
        signer_->sign(wire::ready_statement(chain_.cluster_id(), change, state)));
  }
  return readiness;
}

// --- the end of the epoch

void EpochExchange::vote(const wire::EpochEnd& end) {
  if (!signer_ || votes_.contains(identity_)) return;
  wire::EndVote& own = votes_[identity_];
  *own.mutable_end() = end;
  own.mutable_by()->set_key(identity_);
  own.mutable_by()->set_signature(signer_->sign(wire::end_statement(chain_.cluster_id(), end)));
  is_asking_ = true;
  ask_all();
  timer_.restart(interval());
  form_link();
}

// A correct member votes once in an epoch, and its vote is small.
void EpochExchange::take_vote(const Bytes& from, const wire::EndVote& vote) {
  constexpr std::size_t kMostVoteBytes = 512;
  if (votes_.contains(from) || !takes_part(from) || vote.by().key() != from ||
      vote.end().epoch_id() != chain_.current().id() || vote.ByteSizeLong() > kMostVoteBytes) {
    return;
  }
  const Bytes statement = wire::end_statement(chain_.cluster_id(), vote.end());
  if (!chain_.current().keys->signatures->verify(from, statement, vote.by().signature())) return;
  wire::EndVote& kept = votes_[from];  // without the fields that nobody knows
  wire::EpochEnd& end = *kept.mutable_end();
  end.set_epoch_id(vote.end().epoch_id());
  end.set_change_digest(vote.end().change_digest());
  end.mutable_state()->set_position(vote.end().state().position());
  end.mutable_state()->set_digest(vote.end().state().digest());
  end.set_rules(vote.end().rules());
  kept.mutable_by()->set_key(from);
  kept.mutable_by()->set_signature(vote.by().signature());
  form_link();
}

// A vote may be that of a server which only an earlier change would have added.
std::set<Bytes> EpochExchange::voters_for(const wire::EpochEnd& end) const {
  std::set<Bytes> voters;
  for (const auto& [key, vote] : votes_) {
    if (takes_part(key) && is_same_end(vote.end(), end)) voters.insert(key);
  }
  return voters;
}

std::optional<wire::EpochEnd> EpochExchange::agreed_end() const {
  std::map<Bytes, std::set<Bytes>> voters;
  for (const auto& [key, vote] : votes_) {
    std::set<Bytes>& same = voters[vote.end().SerializeAsString()];
    same.insert(key);
    if (chain_.current().is_quorum(same)) return vote.end();
  }
  return std::nullopt;
}

void EpochExchange::form_link() {
  const auto end = agreed_end();
  if (!end || !proposal_ || newest_.current().number > chain_.current().number) return;
  const std::set<Bytes> voters = voters_for(*end);
  if (!proposal_->next->is_quorum(voters)) return probe<"end of an epoch waits for a new member">();
  wire::EpochLink link;
  *link.mutable_change() = proposal_->signed_change;
  *link.mutable_end() = *end;
  for (const Bytes& key : voters) *link.add_votes() = votes_.at(key).by();
  // It fails if this server has not heard of the change that was finished.
  if (newest_.append(link) && is_asking_) timer_.restart(interval());
}

// --- answers

wire::EpochReply EpochExchange::answer(const Bytes& asker, const wire::EpochRequest& request) {
  if (request.has_vote()) take_vote(asker, request.vote());
  wire::EpochReply reply = newest_.answer(request);
  const bool is_trusted = takes_part(asker) || chain_.current().keys->is_client(asker);
  if (!is_trusted) return reply;
  if (request.wants_page() || request.ready_at() > 0) *reply.mutable_page() = page_;
  const epochs::Epoch& now = chain_.current();
  if (request.wants_page() && now.number == 0 && now.keys->is_operator(asker)) {
    reply.set_cluster_file(now.listed.cluster_file());
  }
  const auto own = votes_.find(identity_);
  if (own != votes_.end()) *reply.mutable_vote() = own->second;
  return reply;
}

void EpochExchange::on_reply(const Bytes& from, const wire::EpochReply& reply) {
  if (reply.has_vote()) take_vote(from, reply.vote());
  if (!newest_.take(reply)) return;
  probe<"server is told of a new epoch">();
  timer_.restart(interval());
}

void EpochExchange::finish_step() {
  if (newest_.current().number == chain_.current().number) return;
  const bool is_near_the_end = is_member() && page_.has_pending() && !votes_.contains(identity_);
  if (is_near_the_end && ticks_since_link_ < kTicksToReachTheEnd) return;
  step::Output& out = box_.output();
  put_links(newest_, chain_.current().number, out.write);
  out.sync = true;
  out.then = step::Then::kReopen;
}

}  // namespace steward::replica
