#include "cli/reconfigure/change_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include "cli/client/presentable.h"
#include "cli/reconfigure/difference.h"
#include "cli/snapshot/certificate.h"
#include "cli/status/reach.h"
#include "common/features.h"
#include "config/address.h"
#include "process/backend.h"
#include "process/chain_file.h"
#include "process/options.h"
#include "process/output.h"
#include "protocol/epochs/draft.h"
#include "protocol/epochs/safety.h"
#include "wire/founding_advice.h"

namespace steward::cli {
namespace {

constexpr Duration kPatienceWithMember = 3s;
constexpr Duration kPatienceWithUnreachable = 500ms;  // It has not answered before either.
// The sites share the first of these, but each gets the time that it takes to replace a leader.
constexpr Duration kPatienceWithStep = 60s;
constexpr Duration kLeastPatienceWithSite = 20s;
constexpr Duration kPollPause = 100ms;
constexpr Duration kShownAfter = 1s;  // Shorter waits are not worth a line.
// What a joining server has to fetch during the pause was written since the last mark.
constexpr Duration kFreshMark = 2s;
constexpr int kMostFresherMarks = 5;
// A member that has restarted, or has skipped the mark by a state transfer, needs a new one.
constexpr Duration kMarkAgain = 4s;
// A member that only restarts is usually back sooner.
constexpr Duration kAbsentAfter = 10s;

// The line of `text` in which it begins to differ from `other`.
std::string first_other_line(const std::string& text, const std::string& other) {
  const std::string same(text.begin(), std::ranges::mismatch(text, other).in1);
  const std::size_t begin = same.rfind('\n') + 1;
  return text.substr(begin, text.find('\n', begin) - begin);
}

Error refusal_in(const wire::ChangeResult& result) {
  return bad_input(presentable(result.refusal()) + ": see `steward cluster show`");
}

bool has_passed(std::optional<ChangeRun::Clock::time_point> deadline) {
  return deadline && ChangeRun::Clock::now() >= *deadline;
}

}  // namespace

Result<std::unique_ptr<ChangeRun>> ChangeRun::open(const OperatorOptions& options,
                                                   const std::string& via) {
  const auto own = own_client(options);
  if (!own) return own.error();
  if (Status allowed = check_operator(options); !allowed) return allowed.error();
  std::unique_ptr<ChangeRun> run(new ChangeRun(**own));
  const ClusterConfig& config = run->chain().current().config;
  if (!via.empty()) {
    const auto number = process::whole_number(via);
    const Result<SiteId> site = number && *number < config.sites.size()
                                    ? static_cast<SiteId>(*number)
                                    : process::site_named(config, via);
    if (!site) return bad_input("--via " + via + ": give a site as `steward status` shows it");
    run->via_ = config.sites[*site].name;
  }
  if (Status surveyed = run->survey(); !surveyed) return surveyed.error();
  run->choose_sites(config, run->silent_);
  return run;
}

Statuses ChangeRun::ask_for_statuses() {
  const epochs::Epoch& now = chain().current();
  wire::ClientMessage question;
  question.mutable_status_request()->set_id(1);
  Statuses statuses;
  for (const auto& [key, answer] : poll_.ask(now.members(), question, kPatienceWithMember)) {
    const ServerId id = now.keys->find_server(key).value();
    make_presentable(now.config, id, statuses[id] = answer.status_reply());
  }
  return statuses;
}

void ChangeRun::leave_out(SiteId site) {
  for (const epochs::Member& member : chain().current().members()) {
    if (member.id.site == site) silent_.insert(member.key);
  }
}

// It fails unless a quorum answers.
Status ChangeRun::survey() {
  const epochs::Epoch& now = chain().current();
  statuses_ = ask_for_statuses();
  std::set<Bytes> answering;
  std::set<ServerId> unfounded;
  std::string unreachable;
  for (const epochs::Member& member : now.members()) {
    const auto status = statuses_.find(member.id);
    if (status == statuses_.end()) {
      silent_.insert(member.key);
      unreachable += (unreachable.empty() ? " " : ", ") + member.label();
      continue;
    }
    if (!status->second.silent().empty()) silent_.insert(member.key);
    answering.insert(member.key);
    const wire::Quarantine& quarantine = status->second.quarantine();
    if (quarantine.awaits_founding()) unfounded.insert(member.id);
    if (quarantine.reason() != wire::QUARANTINE_OUTVOTED) continue;
    process::remark(
        "warning: server {} says that it holds writes which its peers have lost, and a change "
        "discards them: see `steward status`\n",
        member.label());
  }
  if (include_correct(now.config, unfounded) && Reach(now.config, statuses_).able_sites().empty()) {
    return wire::unfounded_error();
  }
  for (SiteId site = 0; site < now.config.sites.size(); ++site) {
    if (site_silence(now.config, statuses_, site) == wire::SITE_LEARNS) leave_out(site);
  }
  for (const ServerId id : ignored_servers(now.config, statuses_)) {
    process::remark("server {} is ignored by its site, so a change counts it as absent\n",
                    now.member(id).label());
    silent_.insert(now.member(id).key);
  }
  for (const auto& [id, time] : missing_voters(now.config, statuses_)) {
    process::remark("the votes of server {} do not arrive, so a change counts it as absent\n",
                    now.member(id).label());
    silent_.insert(now.member(id).key);
  }
  if (!now.is_quorum_with_state(answering)) {
    return Error{ErrorCode::kUnavailable,
                 "a change needs a quorum, and these servers do not answer:" + unreachable +
                     "; see `steward status`"};
  }
  return {};
}

void ChangeRun::choose_sites(const ClusterConfig& next, const std::set<Bytes>& absent) {
  const epochs::Epoch& now = chain().current();
  const Reach reach(now.config, statuses_);
  const epochs::Tolerance tolerance = epochs::tolerance_of(now, absent);
  std::vector<std::size_t> missing(now.config.sites.size());
  for (const epochs::Member& member : now.members()) {
    if (absent.contains(member.key)) ++missing[member.id.site];
  }
  std::vector<SiteId> sites(now.config.sites.size());
  std::iota(sites.begin(), sites.end(), SiteId{0});
  std::ranges::stable_sort(sites, {}, [&](SiteId site) {
    return std::tuple(!epochs::find_site(next, now.config.sites[site].name),
                      tolerance.by_site[site].has_failed(), !reach.able_sites().contains(site),
                      missing[site]);
  });
  client_.reset();
  sites_.clear();
  for (const SiteId site : sites) {
    const std::string& name = now.config.sites[site].name;
    if (via_.empty() || name == via_) sites_.push_back(name);
  }
}

void ChangeRun::avoid_sites_left_out(const epochs::Proposal& proposal) {
  std::set<Bytes> absent = proposal.absent;
  absent.insert(silent_.begin(), silent_.end());
  choose_sites(proposal.next->config, absent);
}

Result<epochs::Proposal> ChangeRun::if_tolerated(const epochs::Proposal& proposal,
                                                 std::set<Bytes> absent) const {
  auto other = epochs::with_absent(chain(), proposal, std::move(absent));
  const epochs::Epoch& now = chain().current();
  for (SiteId site = 0; other && site < now.config.sites.size(); ++site) {
    const Status can_sign = epochs::check_kept_key(now, site, *other, shares_of(site));
    if (!can_sign) return can_sign.error();
  }
  return other;
}

Result<epochs::Proposal> ChangeRun::with_absent(const epochs::Proposal& proposal,
                                                const std::set<Bytes>& further) {
  std::set<Bytes> absent = proposal.absent;
  absent.insert(further.begin(), further.end());
  if (auto other = if_tolerated(proposal, absent)) return other;
  for (const auto& [id, status] :
       without_missing_voters(chain().current().config, ask_for_statuses())) {
    const Bytes key = chain().current().member(id).key;
    if (status.silent().empty() && !further.contains(key)) absent.erase(key);
  }
  return if_tolerated(proposal, std::move(absent));
}

epochs::RenewedShares ChangeRun::shares_of(SiteId site) const {
  const epochs::Epoch& now = chain().current();
  std::uint32_t renewed = 0;
  std::uint32_t with_deals = 0;
  for (const auto& [id, status] : statuses_) {
    if (id.site != site) continue;
    const auto said = epochs::RenewedShares::in(status, *now.keys->sites[site].site);
    renewed += said.differ_from_dealt ? 1U : 0U;
    with_deals += said.have_deals ? 1U : 0U;
  }
  const std::uint32_t enough = now.config.sites[site].quorums().one_correct();
  return {renewed >= enough, with_deals >= enough};
}

Result<wire::ChangePage> ChangeRun::look() {
  const epochs::Epoch& now = chain().current();
  std::vector<epochs::Member> members = now.members();
  std::erase_if(members, [this](const auto& one) { return silent_.contains(one.key); });
  wire::EpochRequest request = chain().request();
  request.set_wants_page(true);
  std::map<Bytes, std::set<Bytes>> by_file;
  std::map<Bytes, std::set<Bytes>> by_page;
  wire::ChangePage newest;
  for (const auto& [member, reply] : poll_.ask(members, request, kPatienceWithMember)) {
    const std::string& file = reply.cluster_file();
    by_file[file].insert(member);
    if (!file.empty() && file != now.listed.cluster_file() && now.includes_correct(by_file[file])) {
      return bad_input(fmt::format(
          "the servers' cluster file has `{}`, and yours has `{}`: give all machines the same "
          "file before the first change",
          presentable(first_other_line(file, now.listed.cluster_file())),
          first_other_line(now.listed.cluster_file(), file)));
    }
    std::set<Bytes>& same = by_page[reply.page().SerializeAsString()];
    same.insert(member);
    if (now.includes_correct(same) && reply.page().serial() >= newest.serial())
      newest = reply.page();
  }
  return newest;
}

// A step that is sent through several sites may be executed more than once.
Result<Bytes> ChangeRun::submit(const Bytes& step) {
  for (std::size_t tried = 1;; ++tried) {
    if (!client_) {
      const ClusterConfig& config = chain().current().config;
      auto backend =
          process::backend_of(own_, epochs::find_site(config, sites_.front()).value_or(0));
      backend.needs_several_sites = needs_several_sites(config);
      backend.deadline = std::max(kLeastPatienceWithSite, kPatienceWithStep / std::ssize(sites_));
      auto opened = SiteClient::open(std::move(backend));
      if (!opened) return opened.error();
      client_ = std::move(*opened);
    }
    auto answer = client_->reconfigure(step);
    if (answer || tried == sites_.size()) return answer;
    sites_.push_back(sites_.front());
    sites_.pop_front();
    client_.reset();
    process::remark("no answer through site {}; trying site {}\n", sites_.back(), sites_.front());
  }
}

Result<wire::ChangeResult> ChangeRun::execute(const wire::ChangeStep& step) {
  const auto answer = submit(step.SerializeAsString());
  if (!answer) return answer.error();
  wire::ChangeResult result;
  if (!result.ParseFromString(*answer)) return Error{ErrorCode::kCorrupt, "a malformed answer"};
  if (result.epoch_id() != chain().current().id()) {
    return bad_input("the configuration has changed meanwhile: see `steward cluster history`");
  }
  for (const wire::OperatorTurn& one : result.page().turns()) {
    if (one.key() == own_.signer->public_key()) turn_ = one.turn();
  }
  return result;
}

Result<wire::ChangePage> ChangeRun::order(const wire::ChangeStep& step) {
  const auto result = execute(step);
  if (!result) return result.error();
  if (result->refusal().empty()) return result->page();
  return refusal_in(*result);
}

Result<wire::ChangePage> ChangeRun::mark() { return order({}); }

wire::ChangeStep ChangeRun::step_for(Bytes change) const {
  wire::ChangeStep step;
  *step.mutable_propose() = epochs::sign_change(chain(), std::move(change), *own_.signer);
  if (turn_ > 0) step.set_turn(turn_);
  return step;
}

Result<wire::ChangePage> ChangeRun::propose(Bytes change) {
  return order(step_for(std::move(change)));
}

// The page decides, because a step that is executed for the second time is refused.
Result<wire::ChangePage> ChangeRun::withdraw(std::uint64_t serial) {
  const std::uint64_t turn = turn_;
  const auto result = execute(step_for(epochs::encode_change(chain(), serial, nullptr, {})));
  if (!result) return result.error();
  const bool has_effect = result->refusal().empty() || turn_ > turn;
  if (!has_effect && result->page().has_pending()) return refusal_in(*result);
  return result->page();
}

void ChangeRun::show(const epochs::Progress& progress) {
  std::map<Bytes, std::string> reasons;
  for (const epochs::Progress::Waiting& one : progress.waiting) {
    reasons[one.member.key] = one.reason;
    if (shown_[one.member.key] == one.reason) continue;
    process::remark("waiting for server {}, which {}\n", one.member.label(), one.reason);
  }
  shown_ = std::move(reasons);
}

// A joining server is never left out unasked, because the operator may still be installing it. For
// the same reason, nobody is left out until the others are ready.
void ChangeRun::leave_out_silent(const epochs::Progress& progress, epochs::Proposal& proposal) {
  const auto before = std::exchange(silent_since_, {});
  const std::set<ServerId> ignored = ignored_servers(chain().current().config, statuses_);
  std::set<Bytes> gone;
  for (const epochs::Progress::Waiting& one : progress.waiting) {
    const Bytes& key = one.member.key;
    const auto id = chain().current().keys->find_server(key);
    if (!id || (!one.is_silent && !ignored.contains(*id))) continue;
    silent_since_[key] = before.contains(key) ? before.at(key) : Clock::now();
    if (Clock::now() - silent_since_[key] >= kAbsentAfter) gone.insert(key);
  }
  if (gone.size() < progress.waiting.size()) return;
  auto other = with_absent(proposal, gone);
  if (!other) {
    if (std::exchange(shown_refusal_, other.error().message) == other.error().message) return;
    return process::remark("the change cannot go on without them: {}\n", shown_refusal_);
  }
  for (const epochs::Progress::Waiting& one : progress.waiting) {
    process::remark("going on without server {}, which counts as a fault\n", one.member.label());
  }
  proposal = std::move(*other);
  avoid_sites_left_out(proposal);
}

// Returns when nobody is waited for, or when a new mark is due.
Result<epochs::Progress> ChangeRun::await_mark(const epochs::Proposal& proposal,
                                               std::optional<Clock::time_point> deadline) {
  const std::vector<epochs::Member> members = epochs::awaited_members(chain(), proposal);
  const wire::EpochRequest request =
      epochs::ready_question(chain(), proposal, client_->seen(), Rules::newest());
  for (const auto marked = Clock::now();; std::this_thread::sleep_for(kPollPause)) {
    epochs::Progress progress = epochs::progress_of(
        chain(), proposal, request.ready_at(), poll_.ask(members, request, kPatienceWithMember));
    if (progress.waiting.empty()) return progress;
    const auto age = Clock::now() - marked;
    if (age >= kShownAfter || has_passed(deadline)) show(progress);
    if (has_passed(deadline)) {
      return Error{ErrorCode::kUnhealthy,
                   "the change is still pending: `steward cluster resume` goes on with it, and "
                   "`steward cluster withdraw` takes it back"};
    }
    if (age >= kMarkAgain && !progress.is_fetching) return progress;
  }
}

Result<wire::AllReady> ChangeRun::await_members(epochs::Proposal& proposal,
                                                std::optional<Clock::time_point> deadline) {
  for (int fresher_marks = 0;;) {
    const auto page = mark();
    if (!page) return page.error();
    if (page->pending().change() != proposal.encoded()) {
      return bad_input("the change has been withdrawn meanwhile");
    }
    const auto marked = Clock::now();
    const auto progress = await_mark(proposal, deadline);
    if (!progress) return progress.error();
    if (!progress->waiting.empty()) {
      leave_out_silent(*progress, proposal);
      continue;
    }
    if (Clock::now() - marked < kFreshMark || ++fresher_marks > kMostFresherMarks)
      return progress->ready;
  }
}

// The link admits an absent voter only with its ticket, and confirms only the run that has given
// it, so the voters are asked at the last moment. A wrong ticket harms only its sender.
void ChangeRun::add_absent_tickets(const epochs::Proposal& proposal, wire::AllReady& ready) {
  const wire::EpochRequest request =
      epochs::ready_question(chain(), proposal, client_->seen(), Rules::newest());
  for (const bool has_answered : {false, true}) {
    std::vector<epochs::Member> voters = epochs::absent_voters(chain(), proposal);
    std::erase_if(voters, [&](const epochs::Member& one) {
      const auto id = chain().current().keys->find_server(one.key);
      return (id && statuses_.contains(*id)) != has_answered;
    });
    auto replies =
        poll_.ask(voters, request, has_answered ? kPatienceWithMember : kPatienceWithUnreachable);
    std::erase_if(replies, [](const auto& entry) { return !entry.second.has_ticket(); });
    const auto progress = epochs::progress_of(chain(), proposal, request.ready_at(), replies);
    ready.mutable_tickets()->MergeFrom(progress.ready.tickets());
  }
}

// An earlier copy of the step may have ended the epoch, even if no answer has come.
Status ChangeRun::finish(const epochs::Proposal& proposal, const wire::AllReady& ready) {
  wire::ChangeStep step;
  *step.mutable_finish() = ready;
  const auto result = execute(step);
  if (result) {
    const wire::ChangePage& page = result->page();
    if (page.ended_at() > 0 && page.pending().change() == proposal.encoded()) return {};
    return refusal_in(*result);
  }
  epochs::Chain newest = chain();
  poll_.follow(newest);
  const std::uint32_t next = proposal.next->number;
  const bool is_in_force = next < newest.epochs().size() &&
                           newest.epochs()[next]->link.change().change() == proposal.encoded();
  return is_in_force ? Status() : result.error();
}

// The leaving members may hold the only link, and the others listen at their new addresses.
Status ChangeRun::await_next_epoch(const epochs::Proposal& proposal,
                                   std::optional<Clock::time_point> deadline) {
  const std::uint32_t number = proposal.next->number;
  std::vector<epochs::Member> members = proposal.next->members();
  for (const epochs::Member& member : chain().current().members()) {
    if (!proposal.next->has_member(member.key)) members.push_back(member);
  }
  std::erase_if(members, [&](const auto& one) { return proposal.absent.contains(one.key); });
  for (std::set<Bytes> arrived; !proposal.next->is_quorum(arrived);) {
    if (has_passed(deadline)) {
      return Error{ErrorCode::kUnhealthy,
                   "the change is finished, but too few servers have taken it up: see `steward "
                   "status`"};
    }
    std::this_thread::sleep_for(kPollPause);
    for (const auto& [member, reply] : poll_.ask(members, chain().request(), kPatienceWithMember)) {
      own_.chain.take(reply);
      if (reply.epoch() >= number && chain().current().number >= number) arrived.insert(member);
    }
  }
  if (const Status saved = own_.files.save(chain()); !saved) {
    process::remark("warning: {}\n", saved.error().message);
  }
  return {};
}

// A change that follows at once would count a member as absent that is still entering the epoch.
void ChangeRun::await_voters(const epochs::Proposal& proposal) {
  std::vector<epochs::Member> members = proposal.next->members();
  std::erase_if(members, [&](const auto& one) { return proposal.absent.contains(one.key); });
  wire::ClientMessage question;
  question.mutable_status_request()->set_id(1);
  for (const auto end = Clock::now() + kPatienceWithMember; !has_passed(end);) {
    for (const auto& [key, answer] : poll_.ask(members, question, kPatienceWithUnreachable)) {
      const wire::StatusReply& status = answer.status_reply();
      if (status.epoch() < proposal.next->number || !status.silent().empty()) continue;
      std::erase_if(members, [&key](const auto& one) { return one.key == key; });
    }
    if (members.empty()) return;
    std::this_thread::sleep_for(kPollPause);
  }
}

Status ChangeRun::bring_into_force(epochs::Proposal proposal,
                                   std::optional<Clock::time_point> deadline) {
  auto ready = await_members(proposal, deadline);
  if (!ready) return ready.error();
  add_absent_tickets(proposal, *ready);
  process::remark("all servers are ready; switching to the new configuration\n");
  if (Status finished = finish(proposal, *ready); !finished) return finished;
  if (Status arrived = await_next_epoch(proposal, deadline); !arrived) return arrived;
  if (const auto ordered = submit({}); !ordered) return ordered.error();
  await_voters(proposal);
  return {};
}

}  // namespace steward::cli
