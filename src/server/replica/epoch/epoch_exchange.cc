#include "server/replica/epoch/epoch_exchange.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/probe.h"
#include "protocol/epochs/disabled_clients.h"
#include "protocol/epochs/kept_key.h"
#include "protocol/epochs/safety.h"
#include "protocol/epochs/tickets.h"
#include "server/replica/epoch/epoch_store.h"
#include "wire/signing.h"

namespace steward::replica {
namespace {

constexpr Duration kWhileEnding = 200ms;
constexpr Duration kWhilePending = 1s;  // It also keeps the connections open.
constexpr Duration kWhileCalm = 5s;     // Only one member is asked each time.
// A member that is about to reach the final state would otherwise have to fetch it.
constexpr std::uint32_t kTicksToReachTheEnd = 2;
constexpr std::uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;  // for Fibonacci hashing

bool is_same_end(const wire::EpochEnd& one, const wire::EpochEnd& other) {
  return wire::end_statement({}, one) == wire::end_statement({}, other);
}

// It grows with every step that changes the proposals.
std::uint64_t turns_in(const wire::ChangePage& page) {
  std::uint64_t turns = 0;
  for (const wire::OperatorTurn& one : page.turns()) turns += one.turn();
  return turns;
}

epochs::Proposal as_asked(epochs::Proposal proposal, const wire::EpochRequest& asked) {
  const auto& absent = asked.absent().keys();
  if (asked.has_absent()) proposal.absent = {absent.begin(), absent.end()};
  return proposal;
}

}  // namespace

EpochExchange::EpochExchange(epochs::Chain chain, epochs::Member self, const Run& run,
                             std::shared_ptr<const crypto::Signer> signer, step::Outbox& box)
    : chain_(std::move(chain)),
      newest_(chain_),
      signer_(std::move(signer)),
      self_(std::move(self)),
      ticket_(epochs::make_ticket(self_.key, run.token, run.nonce)),
      box_(box),
      routes_(self_, chain_.current().config.ordering, box),
      timer_(step::TimerClass::kEpochPoll, box) {}

bool EpochExchange::takes_part(const Bytes& key) const {
  return chain_.current().has_member(key) ||
         (proposal_ && proposal_->is_approved && proposal_->next->has_member(key));
}

// Only an executor whose site has been removed has to look further back.
const epochs::Epoch& EpochExchange::within_reach() const {
  if (self_.role != epochs::Role::kExecutor || takes_part(self_.key)) return chain_.current();
  const auto has_site = [this](const epochs::EpochPtr& epoch) {
    return epochs::find_site(epoch->config, self_.site).has_value();
  };
  const auto& all = chain_.epochs();
  const auto newest = std::find_if(all.rbegin(), all.rend(), has_site);
  return newest == all.rend() ? chain_.current() : **newest;
}

void EpochExchange::start() { name_members(); }

void EpochExchange::name_members() {
  std::vector<epochs::Member> members = chain_.current().members();
  if (proposal_ && proposal_->is_approved) {
    std::ranges::copy(proposal_->next->members(), std::back_inserter(members));
  }
  routes_.set_members(members);
  for (const epochs::EpochPtr& epoch : chain_.epochs()) {
    std::ranges::copy(epoch->members(), std::back_inserter(members));
  }
  std::set<Bytes>& guests = box_.output().guests.emplace();
  for (const epochs::Member& member : members) {
    if (self_.is_linked_with(member)) guests.insert(member.key);
  }
}

// --- asking

void EpochExchange::begin_asking() {
  if (!signer_ || std::exchange(is_asking_, true)) return;
  turn_ = self_.id.server;
  timer_.restart(is_member() ? interval() : Duration(0));
}

Duration EpochExchange::interval() const {
  if (votes_.contains(self_.key) || newest_.current().number > chain_.current().number) {
    return kWhileEnding;
  }
  return page_.has_pending() || !is_member() ? kWhilePending : kWhileCalm;
}

// The sender may lie, so this does not make the server ask anybody else.
void EpochExchange::on_other_epoch(ServerId from) {
  if (!signer_) return;
  if (asked_for_epoch_.insert(from).second) ask(chain_.current().member(from));
  timer_.start(kWhilePending);
}

void EpochExchange::on_timer(step::TimerClass timer) {
  if (timer == step::TimerClass::kEpochRelay) return routes_.on_timer();
  timer_.on_fired();
  asked_for_epoch_.clear();
  offered_.clear();
  if (!is_asking_) return;
  if (newest_.current().number > chain_.current().number) ++ticks_since_link_;
  if (interval() < kWhileCalm) {
    ask_all();
  } else {
    std::vector<epochs::Member> members = chain_.current().members();
    std::erase_if(members, [this](const auto& one) { return !self_.is_linked_with(one); });
    ask(members[++turn_ % members.size()]);
  }
  timer_.restart(interval());
}

bool EpochExchange::is_new_or_moves(const epochs::Member& next) const {
  const auto now = chain_.current().keys->find_server(next.key);
  if (!now) return true;
  const ServerConfig old = chain_.current().member(*now).address;
  return old.host != next.address.host || old.port != next.address.port;
}

// A busy relay refuses the last questions of a burst, so each burst begins with another member. The
// relays take turns as well, so a plain rotation would put a member first on the same routes only.
void EpochExchange::ask_all() {
  std::vector<epochs::Member> members = within_reach().members();
  if (proposal_ && proposal_->is_approved) {
    std::ranges::copy_if(proposal_->next->members(), std::back_inserter(members),
                         [this](const auto& one) { return is_new_or_moves(one); });
  }
  const std::size_t first = (++turn_ * kGoldenRatio) >> 32;
  for (std::size_t i = 0; i < members.size(); ++i) ask(members[(first + i) % members.size()]);
}

void EpochExchange::ask(const epochs::Member& member) {
  if (member.key == self_.key) return;
  wire::EpochRequest request = newest_.request();
  request.set_wants_page(!is_member());
  const auto own = votes_.find(self_.key);
  if (own != votes_.end()) *request.mutable_vote() = own->second;
  routes_.ask(member, std::move(request));
}

// --- members that have lost their chain

// A member that knows this server and its address asks for the links by itself. A liar gets each
// link at most once between two ticks.
void EpochExchange::offer_links(const Bytes& to, std::uint32_t its_epoch) {
  const epochs::Epoch& now = chain_.current();
  const auto member = now.keys->find_server(to);
  if (!member || its_epoch >= now.number || its_epoch < offered_[to]) return;
  const epochs::Epoch& then = *chain_.epochs()[its_epoch];
  if (const auto id = then.keys->find_server(self_.key)) {
    const ServerConfig known = then.member(*id).address;
    if (known.host == self_.address.host && known.port == self_.address.port) return;
  }
  wire::EpochRequest request;
  request.set_epoch(its_epoch);
  wire::EpochReply missing = chain_.answer(request);
  offered_[to] = its_epoch + static_cast<std::uint32_t>(missing.links_size());
  request = newest_.request();
  request.set_first_link(its_epoch);
  request.mutable_links()->Swap(missing.mutable_links());
  routes_.ask(now.member(*member), std::move(request));
}

// Links verify themselves, so it does not matter who offers them.
void EpochExchange::take_offer(const wire::EpochRequest& request) {
  const auto lacks_votes = [](const wire::EpochLink& link) { return link.votes().empty(); };
  if (std::ranges::any_of(request.links(), lacks_votes)) return;
  wire::EpochReply offer;
  offer.set_first_link(request.first_link());
  *offer.mutable_links() = request.links();
  if (!newest_.take(offer)) return;
  probe<"server takes the chain that a member offers">();
  timer_.restart(interval());
}

// --- the pending change

void EpochExchange::follow(const wire::ChangePage& page) {
  if (page.serial() == page_.serial() &&
      page.pending().signatures_size() == page_.pending().signatures_size()) {
    const bool has_ended = page.ended_at() != page_.ended_at();
    if (has_ended || turns_in(page) != turns_in(page_)) page_ = page;
    if (has_ended) form_link();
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
  name_members();
  if (is_asking_) ask_soon();
  form_link();
}

std::string EpochExchange::obstacle_in(const wire::EpochRequest& asked,
                                       const wire::StatusReply& status) const {
  if (!status.silent().empty()) return status.silent();
  if (status.site_silence() != wire::SITE_VOTES) return "is in a site that does not vote yet";
  const epochs::Epoch& now = chain_.current();
  // An alarm must not prevent the readmission or replacement of that site, which alone can end it.
  const auto differs = [&](const epochs::Member& member) {
    if (std::ranges::count(status.fork().sites(), member.id.site) == 0) return false;
    return !proposal_ || (proposal_->next->has_member(member.key) &&
                          !as_asked(*proposal_, asked).absent.contains(member.key));
  };
  if (std::ranges::any_of(now.members(), differs)) {
    return "holds another state than some other site";
  }
  const SiteId site = self_.id.site;
  // The present share does not matter if the site gets a new key.
  if (!proposal_ || !epochs::keeps_key(now, site, *proposal_->next)) return {};
  const std::string& phase = status.refresh_phase();
  const bool is_renewing = !phase.empty() && phase != "idle" && phase != "paused";
  if (is_renewing || status.own_share_epoch() != status.share_epoch()) {
    return "waits for a renewed key share";
  }
  const auto shares = epochs::RenewedShares::in(status, *now.keys->sites[site].site);
  const Status can_sign = epochs::check_kept_key(now, site, as_asked(*proposal_, asked), shares);
  if (can_sign) return {};
  probe<"member refuses to keep a renewed key">();
  return "refuses the change: " + can_sign.error().message;
}

wire::Readiness EpochExchange::readiness(const wire::EpochRequest& asked,
                                         const wire::SharedState& state,
                                         const std::string& obstacle) const {
  wire::Readiness readiness;
  const Status safety = safety_ && proposal_ && asked.has_absent()
                            ? epochs::check_absent(chain_, as_asked(*proposal_, asked))
                            : safety_;
  if (!obstacle.empty()) {
    readiness.set_obstacle(obstacle);
  } else if (!page_.has_pending() || !signer_) {
    readiness.set_obstacle("knows of no pending change");
  } else if (!safety) {
    readiness.set_obstacle("refuses the change: " + safety.error().message);
  } else if (refuses_readers_ && !proposal_->next->keys->readers.empty()) {
    readiness.set_obstacle("runs a service that cannot have read-only clients");
  } else if (refuses_accountability_ && proposal_->next->config.accountability.enabled &&
             !chain_.current().config.accountability.enabled) {
    readiness.set_obstacle("runs a service that cannot keep the Accountability Graph");
  } else {
    const Bytes& change = page_.pending().change();
    const wire::Absentees* absent = asked.has_absent() ? &asked.absent() : nullptr;
    const wire::Ticket* ticket = epochs::needs_ticket(*proposal_->next, self_) ? &ticket_ : nullptr;
    readiness.set_signature(
        sign(wire::ready_statement(chain_.cluster_id(), change, state, absent, ticket)));
  }
  return readiness;
}

// --- the end of the epoch

void EpochExchange::vote(const wire::EpochEnd& end) {
  if (!signer_ || votes_.contains(self_.key)) return;
  wire::EndVote& own = votes_[self_.key];
  *own.mutable_end() = end;
  own.mutable_by()->set_key(self_.key);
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
  end.set_tickets_digest(vote.end().tickets_digest());
  kept.mutable_by()->set_key(from);
  kept.mutable_by()->set_signature(vote.by().signature());
  if (self_.role == epochs::Role::kTrustedNode) vote_with_executors(end);
  form_link();
}

// A trusted node cannot compute the end. It believes f+1 of its executors, or a quorum.
void EpochExchange::vote_with_executors(const wire::EpochEnd& end) {
  const epochs::Epoch& now = chain_.current();
  const std::set<Bytes> voters = voters_for(end);
  const bool is_vouched_for = is_member() && now.includes_correct_of(self_.id.site, voters);
  if (is_vouched_for || now.is_quorum_with_state(voters)) vote(end);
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
    if (chain_.current().is_quorum_with_state(same)) return vote.end();
  }
  return std::nullopt;
}

void EpochExchange::form_link() {
  const auto end = agreed_end();
  if (!end || !proposal_ || newest_.current().number > chain_.current().number) return;
  const std::set<Bytes> voters = voters_for(*end);
  if (!proposal_->next->is_quorum_with_state(voters)) {
    return probe<"end of an epoch waits for a new member">();
  }
  wire::EpochLink link;
  *link.mutable_change() = proposal_->signed_change;
  *link.mutable_end() = *end;
  *link.mutable_tickets() = page_.tickets();
  for (const Bytes& key : voters) *link.add_votes() = votes_.at(key).by();
  // It fails if this server has not executed the final batch, and it then gets the link from
  // others.
  if (newest_.append(link) && is_asking_) timer_.restart(interval());
}

// --- answers

// An unknown key gets no links. A disabled client gets them up to the one that disables it, and a
// removed member up to the one that removes it. If that member has those, it gets the proof that
// their last epoch is over, without the next configuration.
wire::EpochReply EpochExchange::links_for(const Bytes& asker,
                                          const wire::EpochRequest& request) const {
  const auto seat = newest_.seat_of(asker);
  const auto disabled = seat ? std::nullopt : epochs::disabled_since(newest_, asker);
  const bool is_known =
      seat || disabled || takes_part(asker) || chain_.current().keys->is_client(asker);
  wire::EpochReply reply = newest_.answer(is_known ? request : newest_.request());
  if (!disabled && (!seat || seat->is_current)) return reply;
  const std::uint32_t last = disabled ? *disabled : seat->epoch->number + 1;
  const std::uint32_t allowed = last - std::min(last, request.epoch());
  while (std::cmp_greater(reply.links_size(), allowed)) reply.mutable_links()->RemoveLast();
  if (disabled || request.epoch() != last || last == newest_.current().number) return reply;
  probe<"removed server is refused a later configuration">();
  const wire::EpochLink& next = newest_.epochs()[last + 1]->link;
  wire::EpochLink& proof = *reply.add_links();
  *proof.mutable_end() = next.end();
  for (const wire::KeySignature& vote : next.votes()) {
    if (newest_.epochs()[last]->has_member(vote.key())) *proof.add_votes() = vote;
  }
  return reply;
}

wire::EpochReply EpochExchange::answer(const Bytes& asker, const wire::EpochRequest& request) {
  if (request.has_vote()) take_vote(asker, request.vote());
  if (!request.links().empty()) take_offer(request);
  // A removed member sends no envelopes, and may be the only one within an executor's reach.
  if (request.epoch() > newest_.current().number) {
    if (const auto ahead = chain_.current().keys->find_server(asker)) on_other_epoch(*ahead);
  }
  wire::EpochReply reply = links_for(asker, request);
  const bool is_trusted = takes_part(asker) || chain_.current().keys->is_client(asker);
  if (!is_trusted) return reply;
  if (request.wants_page() || request.ready_at() > 0) *reply.mutable_page() = page_;
  const epochs::Epoch& now = chain_.current();
  if (reply.has_page() && !now.keys->is_client(asker)) reply.mutable_page()->clear_proposals();
  if (request.ready_at() > 0 && self_.role != epochs::Role::kExecutor) {
    *reply.mutable_ticket() = ticket_;
  }
  if (request.wants_page() && now.number == 0 && now.keys->is_operator(asker)) {
    reply.set_cluster_file(now.listed.cluster_file());
  }
  const auto own = votes_.find(self_.key);
  if (own != votes_.end()) *reply.mutable_vote() = own->second;
  return reply;
}

void EpochExchange::on_reply(const Bytes& from, const wire::EpochReply& reply) {
  if (reply.has_vote()) take_vote(from, reply.vote());
  if (reply.route().empty()) offer_links(from, reply.epoch());
  if (!newest_.take(reply)) return;
  probe<"server is told of a new epoch">();
  timer_.restart(interval());
}

void EpochExchange::finish_step() {
  if (newest_.current().number == chain_.current().number) return;
  const bool is_near_the_end = is_member() && page_.has_pending() && !votes_.contains(self_.key);
  if (is_near_the_end && ticks_since_link_ < kTicksToReachTheEnd) return;
  step::Output& out = box_.output();
  put_links(newest_, chain_.current().number, out.write);
  out.sync = true;
  out.then = step::Then::kReopen;
}

}  // namespace steward::replica
