#include "sim/gateways/worker_crew.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "sim/gateways/redis_user.h"

namespace steward::sim {

WorkerCrew::WorkerCrew(GatewayProcess& process, std::string name, Random random,
                       const CollectionSite& site)
    : process_(process), name_(std::move(name)), random_(random), site_(site) {
  site_.env.events.after(RedisUser::kBeat, [this] { beat(); });
}

void WorkerCrew::beat() {
  site_.env.events.after(RedisUser::kBeat, [this] { beat(); });
  if (open_requests_ > 0) return;
  const bool may_work = site_.is_active() && process_.is_listening();
  if (workers_.empty()) {
    if (may_work && random_.below(20 * site_.env.config.sites.size()) == 0) line_up();
  } else if (!may_work || std::ranges::any_of(workers_, &ScriptedConnection::has_failed)) {
    end_round();
  } else if (jobs_ > 0) {
    judge();
  } else if (std::ranges::all_of(workers_, &ScriptedConnection::is_blocked)) {
    push_jobs();
  }
}

void WorkerCrew::line_up() {
  key_ = "#" + name_ + "." + std::to_string(++rounds_);
  knew_rules_ = process_.knows_of_no_rules();
  const auto written = [this](const kv::Value& reply) {
    if (reply.has_array()) site_.check.jobs().written(flatten(reply).at(1));
  };
  const int size = 3 + static_cast<int>(random_.below(4));
  for (int place = 0; place < size; ++place) {
    workers_.emplace_back(process_, key_ + ":" + std::to_string(place), written)
        .send("BLPOP " + key_ + " 0", place);
  }
}

void WorkerCrew::push_jobs() {
  jobs_ = 1 + random_.below(workers_.size());
  CommandWords push{"RPUSH", key_};
  for (std::size_t i = 0; i < jobs_; ++i)
    push.push_back("job " + std::to_string(i) + " of " + key_);
  order(push);
}

void WorkerCrew::judge() {
  const auto has_job = [](const ScriptedConnection& one) { return !one.replies().empty(); };
  if (std::cmp_less(std::ranges::count_if(workers_, has_job), jobs_)) return;
  probe<"crew of workers gets its jobs">();
  if (!std::ranges::is_partitioned(workers_, has_job)) {
    site_.check.violation("a job of " + key_ + " passes over an older waiter");
  }
  // A gateway pops without a read while it fetches rules, so this is judged only without any.
  if (knew_rules_ && process_.knows_of_no_rules() && site_.check.empty_pops(key_) > 0) {
    site_.check.violation("the waiters of " + key_ + " cause more pops than there are jobs");
  }
  end_round();
}

void WorkerCrew::end_round() {
  for (ScriptedConnection& worker : workers_) worker.close();
  workers_.clear();
  jobs_ = 0;
  if (site_.check.exists(key_)) order({"DEL", key_});
}

void WorkerCrew::order(const CommandWords& command) {
  ++open_requests_;
  site_.send({command}, CollectionSite::Form::kPipeline, [this](const auto& reply) {
    --open_requests_;
    if (!workers_.empty() && (!reply || reply->has_error())) end_round();
  });
}

}  // namespace steward::sim
