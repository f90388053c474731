#include "protocol/steward/global_leader_election.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace steward::hierarchy {
namespace {

using Said = std::pair<View, std::uint64_t>;  // the view, and how much was executed

constexpr std::uint64_t kAnyExecuted = std::numeric_limits<std::uint64_t>::max();

Said said_in(const SiteWordPtr& word) {
  if (!word) return {};
  const proto::GlobalViewChange& said = word->body.global_view_change();
  return {said.global_view(), said.executed()};
}

// Nobody acts in a view that is not installed.
View acted_in(const proto::SiteMessage& body) {
  if (body.has_proposal()) return body.proposal().global_view();
  if (body.has_accept()) return body.accept().global_view();
  if (body.has_aru_message()) return body.aru_message().global_view();
  return body.global_constraint().global_view();
}

}  // namespace

View installed_by(const std::vector<SiteWordPtr>& words, std::uint32_t majority) {
  View installed = 0;
  std::map<std::uint64_t, std::map<SiteId, View>> waiting;  // by how much was executed
  for (const SiteWordPtr& word : words) {
    installed = std::max(installed, acted_in(word->body));
    if (!word->body.has_global_view_change()) continue;
    const auto [view, executed] = said_in(word);
    View& most = waiting[executed][word->site];
    most = std::max(most, view);
  }
  const std::map<SiteId, View> in_any_case = waiting[kAnyExecuted];
  for (auto& [executed, sites] : waiting) {
    for (const auto& [site, view] : in_any_case) sites[site] = std::max(sites[site], view);
    std::vector<View> views;
    for (const auto& [site, view] : sites) views.push_back(view);
    std::sort(views.rbegin(), views.rend());
    if (views.size() >= majority) installed = std::max(installed, views[majority - 1]);
  }
  return installed;
}

// A view that an earlier program waited for, as it told its disk, is waited for until it comes.
void GlobalLeaderElection::follow(bool time_is_up) {
  const Views& views = context_.views;
  time_is_up_ = time_is_up;
  const bool is_over = time_is_up || after_term_ > views.now.global;
  const View wanted = views.now.global + (is_over && views.global_installed ? 1 : 0);
  if (std::exchange(context_.wanted.global, wanted) < wanted && is_over) sign();
}

// After a timeout, all correct servers sign the same request, whatever they think of the term.
std::uint64_t GlobalLeaderElection::executed() const {
  return after_term_ > context_.views.now.global && !time_is_up_ ? kAnyExecuted : context_.updates;
}

void GlobalLeaderElection::sign() {
  proto::SiteMessage message;
  message.mutable_global_view_change()->set_global_view(context_.wanted.global);
  message.mutable_global_view_change()->set_executed(executed());
  context_.sign(0, std::move(message), nullptr, true);
}

void GlobalLeaderElection::on_view_change(ServerId from, const SiteWordPtr& word) {
  SiteWordPtr& newest = newest_[word->site];
  if (said_in(newest) >= said_in(word)) return;
  newest = word;
  if (word->site == context_.options.self.site) {
    context_.send_to_counterparts(word);
  } else if (from.site != context_.options.self.site) {
    context_.spread(word);
  }
  std::vector<SiteWordPtr> words;
  for (const auto& [site, one] : newest_) words.push_back(one);
  adopt(words);
}

void GlobalLeaderElection::on_proof(const std::vector<SiteWordPtr>& words) { adopt(words); }

void GlobalLeaderElection::adopt(const std::vector<SiteWordPtr>& words) {
  const View view = installed_by(words, context_.majority());
  const View now = context_.views.now.global;
  if (view < now || (view == now && context_.views.global_installed)) return;
  std::vector<SiteWordPtr> proof;
  for (const SiteWordPtr& word : words) {
    if (std::max(said_in(word).first, acted_in(word->body)) >= view) proof.push_back(word);
  }
  context_.install_global_view(view, std::move(proof));
  context_.send(context_.others(), context_.shown_global_proof());
}

void GlobalLeaderElection::retransmit() {
  const Views& views = context_.views;
  if (views.global_installed && context_.wanted.global == views.now.global) return;
  const auto own = newest_.find(context_.options.self.site);
  const auto [view, count] = own == newest_.end() ? Said() : said_in(own->second);
  const bool said =
      view == context_.wanted.global && (count == executed() || count == kAnyExecuted);
  said ? context_.send_to_counterparts(own->second) : sign();
}

}  // namespace steward::hierarchy
