#include "sim/workloads/collection_users.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "service/request/reply.h"
#include "service/request/request_limits.h"
#include "sim/workloads/collection_commands.h"

namespace steward::sim {

CollectionUsers::CollectionUsers(const Environment& environment, Random random, bool has_bursts,
                                 bool has_history)
    : env_(environment),
      random_(random),
      owes_first_burst_(has_bursts),
      owes_late_cleanup_(has_bursts),
      check_([this](std::string what) { env_.checker.violation(std::move(what)); }) {
  env_.checker.compare_with(check_);
  if (has_history) history_users_.emplace(env_, random_.fork());
}

// Each gateway has two workers and two consumers, so that they queue for a key.
void CollectionUsers::add(GatewayProcess& gateway) {
  const CollectionSite site{env_, gateway.clients(), check_};
  pause(writers_.emplace_back(Writer{site}));
  gateway.report_to(check_.jobs());
  for (int left = 2; left > 0; --left) {
    workers_.emplace_back(gateway, "worker " + std::to_string(workers_.size()), random_.fork(),
                          site, [this] { return are_writers_quiet(); });
    consumers_.emplace_back(gateway, "consumer " + std::to_string(consumers_.size()),
                            random_.fork(), site, [this] { return are_writers_quiet(); });
  }
  crews_.emplace_back(gateway, "crew" + std::to_string(crews_.size()), random_.fork(), site);
  if (history_users_) history_users_->add(gateway, site);
}

bool CollectionUsers::are_writers_quiet() const {
  return std::ranges::none_of(writers_, &Writer::is_waiting);
}

bool CollectionUsers::are_done() const {
  return are_writers_quiet() && std::ranges::none_of(workers_, &QueueWorker::is_connected) &&
         std::ranges::none_of(consumers_, &StreamConsumer::is_connected) &&
         std::ranges::all_of(crews_, &WorkerCrew::is_idle) &&
         (!history_users_ || history_users_->are_idle());
}

void CollectionUsers::pause(Writer& writer) {
  writer.is_waiting = false;
  env_.events.after(writer.site.draw_pause(random_), [this, &writer] { act(writer); });
}

void CollectionUsers::act(Writer& writer) {
  if (!writer.site.is_active()) {
    const bool is_last = writer.has_begun && are_done() && std::exchange(owes_last_burst_, false);
    return is_last ? burst(writer) : pause(writer);
  }
  writer.is_waiting = true;
  if (!std::exchange(writer.has_begun, true)) return begin(writer);
  if (random_.below(16) == 0 && std::exchange(owes_first_burst_, false)) {
    owes_last_burst_ = true;
    return burst(writer);
  }
  if (random_.below(8) == 0 && std::exchange(owes_late_cleanup_, false)) {
    return send_in_turn(writer, draw_late_cleanup(random_));
  }
  if (random_.below(12) == 0) return set_or_ask_work_factor(writer);
  random_.below(8) == 0 ? query(writer) : update(writer);
}

void CollectionUsers::send_in_turn(Writer& writer, const Transactions& transactions) {
  if (transactions.empty()) return pause(writer);
  const Transactions rest(transactions.begin() + 1, transactions.end());
  writer.site.send(transactions.front(), CollectionSite::Form::kTransaction,
                   [this, &writer, rest](const auto& /*reply*/) { send_in_turn(writer, rest); });
}

void CollectionUsers::begin(Writer& writer) {
  kv::ScriptOrder order;
  order.mutable_allow()->set_all(true);
  kv::Request request;
  request.set_script_order(order.SerializeAsString());
  writer.site.clients.submit(request.SerializeAsString(),
                             [this, &writer](const Result<Bytes>& /*result*/) { pause(writer); });
}

// An update that only reads is answered with its last writers, which the checker compares.
void CollectionUsers::update(Writer& writer) {
  const bool writes = random_.below(3) != 0;
  std::vector<CommandWords> commands;
  if (writes && random_.below(5) == 0) commands = draw_enqueuing(random_, ++jobs_);
  for (std::uint64_t left = 1 + random_.below(5); left > 0; --left) {
    commands.push_back(writes && random_.below(5) != 0 ? draw_collection_write(random_)
                                                       : draw_collection_read(random_));
  }
  for (std::uint64_t left = writer.site.has_streams() ? random_.below(5) : 0; left > 0; --left) {
    commands.push_back(writes && random_.below(5) != 0 ? draw_stream_write(random_)
                                                       : draw_stream_read(random_));
  }
  using Form = CollectionSite::Form;
  writer.site.send(commands, random_.below(3) == 0 ? Form::kTransaction : Form::kPipeline,
                   [this, &writer](const auto& /*reply*/) { pause(writer); });
}

void CollectionUsers::query(Writer& writer) {
  const bool is_of_stream = writer.site.has_streams() && random_.below(4) == 0;
  const auto asked =
      check_.begin_query(is_of_stream ? draw_stream_read(random_) : draw_collection_read(random_));
  const auto answered = [this, &writer, asked](const std::optional<kv::Value>& reply) {
    pause(writer);
    // A query that was ordered can be put off like an update, and is then checked as one.
    if (!reply || reply->error().starts_with("ERR too much work") ||
        reply->error() == kv::kStillMoving)
      return;
    if (!asked->replies.contains(flatten(*reply))) {
      check_.violation("no state since a query explains its reply to " + asked->command[0]);
    }
  };
  writer.site.send({asked->command}, CollectionSite::Form::kQuery, answered);
}

// Servers that disagree about the factor give different answers.
void CollectionUsers::set_or_ask_work_factor(Writer& writer) {
  const std::uint64_t factor = random_.below(2) == 0 ? 0 : 1 + random_.below(kv::kMaxWorkFactor);
  kv::Request request;
  request.set_work_factor(static_cast<std::uint32_t>(factor));
  writer.site.clients.submit(request.SerializeAsString(),
                             [this, &writer](const Result<Bytes>& /*result*/) { pause(writer); });
}

void CollectionUsers::burst(Writer& writer) {
  writer.is_waiting = true;
  const std::vector<CommandWords> commands = draw_burst_of_garbage(random_);
  const auto remove = [this, &writer, commands](const auto& /*reply*/) {
    writer.site.send(
        owes_last_burst_ ? std::vector<CommandWords>{commands[1]} : deletions_of_collections(),
        CollectionSite::Form::kPipeline, [this, &writer](const auto& /*reply*/) { pause(writer); });
  };
  writer.site.send({commands[0]}, CollectionSite::Form::kPipeline, remove);
}

}  // namespace steward::sim
