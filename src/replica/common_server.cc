#include "replica/common_server.h"

#include <utility>

#include "replica/store_layout.h"

namespace steward::replica {

CommonServer::CommonServer(Options& options, const Kind& kind)
    : Outbox(options.self, options.config.sites.at(options.self.site).servers.size()),
      config_(std::move(options.config)),
      site_(config_.sites.at(self_.site)),
      keys_(std::move(options.keys)),
      domain_{keys_->cluster_id().str(), config_.epoch},
      nonce_(options.nonce),
      snapshots_(config_, self_, nonce_, *this),
      execution_(std::move(options.state_machine), snapshots_.pages(), keys_),
      answers_(execution_, *this),
      signing_({self_.server, static_cast<std::uint32_t>(site_.servers.size()),
                keys_->sites[self_.site].site->threshold(),
                keys_->sites[self_.site].site->shares_prove_themselves(), kind.integrated}),
      evidence_(signing_, keys_, domain_, *this),
      awaited_(kind.awaited),
      integrated_(kind.integrated) {}

Status CommonServer::open(const storage::Store& store) {
  auto stored = layout::load(store);
  if (!stored) return stored.error();
  evidence_.load(std::move(stored->evidence));
  if (!load_snapshot(*stored)) {
    return Error{ErrorCode::kCorrupt, "the stored snapshot does not match its digest"};
  }
  const bool blank = !stored->own_life && stored->records.empty() && stored->snapshot == 0;
  // Who is silent for as long as a leader may be is taken for gone.
  readmission_.emplace(Readmission::Options{self_.server, site_.quorums(), nonce_,
                                            config_.ordering.checkpoint_interval, integrated_,
                                            config_.timeouts.view_change},
                       Readmission::Stored{stored->own_life, stored->lives, stored->said, blank});
  return open_core(stored->records);
}

Output CommonServer::start() {
  (void)execution_.take_orders();  // those of its own snapshot were told in an earlier run
  replaying_ = true;
  replay();
  replaying_ = false;
  snapshots_.start();
  (void)execution_.take_replies();
  resume();
  Readmission::Actions asking;
  readmission_->start(asking);
  apply(std::move(asking));
  evidence_.start();
  settle();
  for (std::string& line : execution_.take_orders()) out_.orders.push_back(std::move(line));
  for (std::string& line : out_.orders) line += " (replayed at the start)";
  return take_output();
}

Output CommonServer::step(Input input) {
  std::visit([this](auto&& one) { handle(std::forward<decltype(one)>(one)); }, std::move(input));
  settle();
  for (std::string& line : execution_.take_orders()) out_.orders.push_back(std::move(line));
  return take_output();
}

void CommonServer::signing_done(const site::SigningResult& result) {
  site::SigningActions actions;
  signing_.on_result(result, actions);
  apply(std::move(actions));
  if (const auto* judged = std::get_if<site::Judged>(&result)) evidence_.on_judged(*judged);
}

void CommonServer::handle(TimerFired input) {
  const auto timer_class = static_cast<TimerClass>(input.timer >> 56);
  const std::uint64_t number = input.timer & ((1ULL << 56) - 1);
  switch (timer_class) {
    case TimerClass::kSigning: {
      signing_timer_ = false;
      site::SigningActions actions;
      signing_.retry(actions);
      return apply(std::move(actions));
    }
    case TimerClass::kFetch:
      return apply(snapshots_.on_fetch_timer(number != 0));
    case TimerClass::kDonor:
      return snapshots_.on_donor_timer(number != 0);
    case TimerClass::kMovePages:
      return snapshots_.on_move_timer();
    case TimerClass::kIntroduce: {
      Readmission::Actions actions;
      readmission_->on_timer(actions);
      return apply(std::move(actions));
    }
    case TimerClass::kIdle:
      return on_idle_timer();
    case TimerClass::kEvidence:
      return evidence_.on_timer();
    case TimerClass::kCore:
    case TimerClass::kLogicalMachine:
    case TimerClass::kRetransmit:
    case TimerClass::kAckRepeat:
    case TimerClass::kForward:
    case TimerClass::kRefresh:
    case TimerClass::kWatch:
    case TimerClass::kLate:
    case TimerClass::kDoubt:
    case TimerClass::kGreeting:
      break;
  }
  fired(timer_class, number);
}

void CommonServer::ask_for_shares() {
  if (signing_timer_ || !signing_.needs_retry()) return;
  signing_timer_ = true;
  set_timer(timer_id(TimerClass::kSigning), config_.timeouts.retransmit);
}

void CommonServer::add_common_status(wire::StatusReply& reply) {
  reply.set_site(self_.site);
  reply.set_server(self_.server);
  execution_.add_status(reply);
  add_counters("server.", rejections_, reply);
  evidence_.add_status(reply);
  snapshots_.add_status(reply);
  reply.set_silent(to_string(readmission_->state()));
}

}  // namespace steward::replica
