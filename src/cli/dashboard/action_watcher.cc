#include "cli/dashboard/action_watcher.h"

#include <ranges>
#include <utility>

#include "cli/actions/action_steps.h"
#include "cli/client/presentable.h"
#include "cli/dashboard/action_outline.h"

namespace steward::cli::dashboard {
namespace {

constexpr Duration kPauseAfterRead = 3s;
constexpr std::size_t kMostLogged = 20;

}  // namespace

ActionWatcher::ActionWatcher(connect::ClusterBackendOptions client)
    : options_(std::move(client)), thread_([this](const std::stop_token& stop) { run(stop); }) {}

void ActionWatcher::observe(const epochs::Epoch& epoch, Statuses statuses,
                            std::set<SiteId> working_sites) {
  // The steps are counted anew in each epoch.
  std::erase_if(statuses, [&epoch](const auto& one) { return one.second.epoch() != epoch.number; });
  const std::uint64_t steps =
      reached(epoch.config, without_trusted_nodes(epoch.config, std::move(statuses)),
              &wire::StatusReply::action_steps);
  const std::lock_guard lock(mutex_);
  working_sites_ = std::move(working_sites);
  if (!working_sites_.empty()) steps_ = steps;
  observed_.notify_one();
}

ActionReport ActionWatcher::report() const {
  const std::lock_guard lock(mutex_);
  if (working_sites_.empty()) return {report_.actions, "no working quorum is in sight"};
  return report_;
}

void ActionWatcher::run(const std::stop_token& stop) {
  const auto is_due = [this] { return !working_sites_.empty() && read_steps_ != steps_; };
  std::unique_lock lock(mutex_);
  while (observed_.wait(lock, stop, is_due) && !stop.stop_requested()) {
    const std::uint64_t steps = steps_;
    turn_to_working_site();
    lock.unlock();
    Result<Actions> actions = read(stop);
    // A client that nobody runs would leave the servers' messages unread.
    client_.reset();
    lock.lock();
    if (actions) {
      report_ = {std::move(*actions), ""};
      read_steps_ = steps;
    } else {
      report_.error = presentable(actions.error().message);
      read_steps_.reset();
      ++options_.site;
    }
    observed_.wait_for(lock, stop, kPauseAfterRead, [] { return false; });
  }
}

// The caller holds the lock.
void ActionWatcher::turn_to_working_site() {
  const auto next = working_sites_.lower_bound(options_.site);
  options_.site = next == working_sites_.end() ? *working_sites_.begin() : *next;
}

Result<Actions> ActionWatcher::read(const std::stop_token& stop) {
  auto opened = SiteClient::open(options_);
  if (!opened) return opened.error();
  client_ = std::move(*opened);
  wire::ActionStep step;
  step.set_reads_log(0);
  auto last = take_action_step(*client_, step);
  if (!last) return last.error();

  Actions actions;
  const auto add_page = [&](const wire::LogPage& page) {
    for (const wire::LogEntry& entry : std::views::reverse(page.entries())) {
      if (actions.logged.size() == kMostLogged) return;
      LoggedOutline& one = actions.logged.emplace_back(entry.number(), entry.time_ms(),
                                                       outline_entry(entry, client_->keys()));
      for (const auto& signature : entry.signatures())
        one.signers.push_back(name_of(signature.key()));
      one.has_failed = !entry.failure().empty();
    }
  };
  add_page(last->log());
  if (actions.logged.size() < kMostLogged && last->log().number() > 1 && !stop.stop_requested()) {
    step.set_reads_log(last->log().number() - 1);
    const auto earlier = take_action_step(*client_, step);
    if (!earlier) return earlier.error();
    add_page(earlier->log());
  }

  std::map<Bytes, std::string> outlines;
  for (const wire::OpenAction& open : last->open()) {
    if (stop.stop_requested()) break;
    const auto what = outline_of(open.digest());
    if (!what && what.error().code == ErrorCode::kNotFound) continue;
    if (!what) return what.error();
    PendingOutline& one = actions.pending.emplace_back(outlines[open.digest()] = *what);
    for (const Bytes& key : open.signers()) one.signers.push_back(name_of(key));
  }
  outlines_ = std::move(outlines);
  return actions;
}

Result<std::string> ActionWatcher::outline_of(const Bytes& digest) {
  if (const auto known = outlines_.find(digest); known != outlines_.end()) return known->second;
  wire::ActionStep step;
  step.set_shows(digest);
  const auto shown = take_action_step(*client_, step);
  if (!shown) return shown.error();
  for (const wire::OpenAction& open : shown->open()) {
    if (crypto::sha256(open.action()).view() == digest)
      return outline_action(open.action(), client_->keys());
  }
  return Error{ErrorCode::kNotFound, "the action is no longer pending"};
}

// The signer of an old entry may have been removed since.
std::string ActionWatcher::name_of(const Bytes& key) const {
  for (const epochs::EpochPtr& epoch : std::views::reverse(client_->chain().epochs())) {
    for (const auto& [known, name] :
         std::views::zip(epoch->keys->clients, epoch->keys->client_names)) {
      if (known == key) return name;
    }
  }
  return "an unknown key";
}

}  // namespace steward::cli::dashboard
