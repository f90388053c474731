#include "protocol/steward/local_view_change.h"

#include <algorithm>

#include "common/probe.h"

namespace steward::hierarchy {

void LocalViewChange::follow(bool time_is_up) {
  const View next = context_.views.now.local + 1;
  const bool wants_next =
      time_is_up || suspected_ == next || after_term_ == next || withholds_vote() || has_resigned();
  const View wanted = wants_next ? next : next - 1;
  if (wanted < next) on_standing(context_.options.self.server, wanted);
  if (std::exchange(context_.wanted.local, wanted) < wanted && wanted == next) say();
}

// The next view ends the abstention, and the site may need this server's vote.
bool LocalViewChange::withholds_vote() const {
  const Sequence last = context_.reservation.abstains_through(reservation_key(context_.views.now));
  if (!context_.work_expected || last <= context_.history.aru()) return false;
  probe<"restarted server of Steward abstains">();
  return true;
}

// The representative can end its view anyway, by proposing nothing.
bool LocalViewChange::has_resigned() const {
  if (!context_.leads() || context_.representative() == context_.options.self.server) return false;
  const auto said = said_.find(context_.representative());
  if (said == said_.end() || said->second.view <= context_.views.now.local) return false;
  probe<"site follows a representative that resigns">();
  return true;
}

void LocalViewChange::say() {
  proto::ServerMessage message;
  message.mutable_new_rep()->set_local_view(context_.wanted.local);
  context_.promise_site(std::move(message));
}

void LocalViewChange::on_new_rep(ServerIndex from, View view, const Bytes& header) {
  if (from == context_.options.self.server && view > context_.wanted.local) return;  // taken back
  said_[from] = {view, header};
  adopt_if_proven(said_);
}

void LocalViewChange::on_standing(ServerIndex from, View wanted) {
  const auto said = said_.find(from);
  if (said != said_.end() && said->second.view > wanted) said_.erase(said);
}

void LocalViewChange::on_new_reps(const std::vector<ServerWord>& words) {
  std::map<ServerIndex, Said> said;
  for (const ServerWord& word : words) {
    if (word.body.has_new_rep()) said[word.from] = {word.body.new_rep().local_view(), word.header};
  }
  adopt_if_proven(said);
}

void LocalViewChange::adopt_if_proven(const std::map<ServerIndex, Said>& said) {
  std::vector<View> views;
  for (const auto& [server, one] : said) views.push_back(one.view);
  const std::size_t quorum = context_.site().quorum();
  if (views.size() < quorum) return;
  std::sort(views.rbegin(), views.rend());
  const View proven = views[quorum - 1];
  if (proven <= context_.views.now.local) return;
  context_.local_proof.clear();
  proto::ProofRecord record;
  proto::ServerMessage shown;
  for (const auto& [server, one] : said) {
    if (one.view < proven || context_.local_proof.size() == quorum) continue;
    context_.local_proof.push_back(one.header);
    record.add_proofs(one.header);
    shown.mutable_passed_on()->add_headers(one.header);
  }
  context_.persist(kLocalProofRecord, record);
  install(proven);
  context_.send(context_.others(), std::move(shown));
}

void LocalViewChange::install(View view) {
  context_.history.need_no_batches();
  context_.views.now.local = view;
  context_.persist_views();
  resume();
}

// The others learn from the site's word who represents it.
void LocalViewChange::resume() {
  if (context_.views.now.local == 0) return;
  proto::SiteMessage message;
  message.mutable_local_view_proof()->set_local_view(context_.views.now.local);
  context_.sign(0, std::move(message), nullptr, true);
}

void LocalViewChange::on_proof(ServerId from, const SiteWordPtr& word) {
  SiteWordPtr& newest = context_.local_views[word->site];
  const View view = word->body.local_view_proof().local_view();
  if (newest && newest->body.local_view_proof().local_view() >= view) return;
  newest = word;
  if (word->site != context_.options.self.site) {
    if (from.site != context_.options.self.site) context_.spread(word);
    return;
  }
  context_.send_to_counterparts(word);
  if (view > context_.views.now.local) install(view);
}

void LocalViewChange::retransmit() {
  if (context_.wanted.local > context_.views.now.local) say();
}

}  // namespace steward::hierarchy
