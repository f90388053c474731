// Exchanges links and the votes that end an epoch with the members of the current and the next
// configuration. Once it has a link that leads on, it stores it and has the server opened again
// (docs/protocols/epochs.md). Answers may be lies. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "crypto/signature.h"
#include "protocol/epochs/chain.h"
#include "server/replica/epoch/question_routes.h"
#include "server/replica/process_memory.h"
#include "server/step/timer.h"
#include "wire/client.pb.h"

namespace steward::replica {

class EpochExchange {
 public:
  // `box` outlives it. Without a signer, as in a tool, it asks nobody.
  EpochExchange(epochs::Chain chain, epochs::Member self, const Run& run,
                std::shared_ptr<const crypto::Signer> signer, step::Outbox& box);

  const epochs::Chain& chain() const { return chain_; }
  const std::optional<epochs::Proposal>& proposal() const { return proposal_; }
  const epochs::Member& self() const { return self_; }
  const wire::Ticket& ticket() const { return ticket_; }
  Bytes sign(BytesView statement) const { return signer_ ? signer_->sign(statement) : Bytes(); }
  QuestionRoutes& routes() { return routes_; }
  // The newest epoch with members that this server has connections to.
  const epochs::Epoch& within_reach() const;
  // Whether the current or the approved next configuration has this member.
  bool takes_part(const Bytes& key) const;

  // This member's service cannot have read-only clients, so it gets ready for no such change.
  void refuse_readers() { refuses_readers_ = true; }
  void refuse_accountability() { refuses_accountability_ = true; }
  void start();
  // Programs that do not know reconfiguration take its questions for an offence, so none is asked
  // before this call.
  void begin_asking();
  void ask_soon() { timer_.restart(Duration(0)); }
  void on_other_epoch(ServerId from);     // It has sent a message of another epoch.
  void on_timer(step::TimerClass timer);  // kEpochPoll or kEpochRelay

  // The page is the server's own, or one whose change it has verified.
  void follow(const wire::ChangePage& page);
  // The final state has to be durable here. A trusted node votes without this call.
  void vote(const wire::EpochEnd& end);
  bool has_voted() const { return votes_.contains(self_.key); }
  // The end for which a quorum of the current epoch has voted.
  std::optional<wire::EpochEnd> agreed_end() const;
  // Why this member, which has this status, could not vote and sign in the next epoch. Empty if
  // it could. `asked` is an operator's question, which may list other absent members.
  std::string obstacle_in(const wire::EpochRequest& asked, const wire::StatusReply& status) const;
  // Why the pending change cannot come into force, or this member's signature that it is ready.
  // `obstacle` is empty unless the caller knows of a reason.
  wire::Readiness readiness(const wire::EpochRequest& asked, const wire::SharedState& state,
                            const std::string& obstacle = {}) const;

  wire::EpochReply answer(const Bytes& asker, const wire::EpochRequest& request);
  void on_reply(const Bytes& from, const wire::EpochReply& reply);
  void finish_step();

 private:
  bool is_member() const { return chain_.current().has_member(self_.key); }
  void ask(const epochs::Member& member);
  bool is_new_or_moves(const epochs::Member& next) const;
  void ask_all();
  void offer_links(const Bytes& to, std::uint32_t its_epoch);
  void take_offer(const wire::EpochRequest& request);
  Duration interval() const;
  void take_vote(const Bytes& from, const wire::EndVote& vote);
  std::set<Bytes> voters_for(const wire::EpochEnd& end) const;
  void vote_with_executors(const wire::EpochEnd& end);
  void form_link();
  wire::EpochReply links_for(const Bytes& asker, const wire::EpochRequest& request) const;
  void name_members();

  const epochs::Chain chain_;
  epochs::Chain newest_;  // It is longer once the epoch is over.
  const std::shared_ptr<const crypto::Signer> signer_;
  const epochs::Member self_;
  const wire::Ticket ticket_;
  step::Outbox& box_;
  QuestionRoutes routes_;
  step::Timer timer_;
  wire::ChangePage page_;
  std::optional<epochs::Proposal> proposal_;
  Status safety_;  // of the pending change, which may not even be readable
  std::map<Bytes, wire::EndVote> votes_;
  bool refuses_readers_ = false;
  bool refuses_accountability_ = false;
  bool is_asking_ = false;
  std::set<ServerId> asked_for_epoch_;      // since the last tick
  std::map<Bytes, std::uint32_t> offered_;  // since then, by member: the epoch that the links reach
  std::size_t turn_ = 0;
  std::uint32_t ticks_since_link_ = 0;
};

}  // namespace steward::replica
