// Parts wires the parts of one core together for their unit tests, which then call each directly.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "protocol/agreement/ballot.h"
#include "protocol/agreement/batch_fetcher.h"
#include "protocol/agreement/checkpointing.h"
#include "protocol/agreement/core.h"
#include "protocol/agreement/current_view.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/pbft.h"
#include "protocol/agreement/peer_incarnations.h"
#include "protocol/agreement/retransmission.h"
#include "protocol/agreement/status_exchange.h"
#include "protocol/agreement/status_sender.h"
#include "protocol/agreement/suspicion.h"
#include "protocol/agreement/view_change.h"
#include "protocol/agreement/view_change_store.h"
#include "protocol/agreement/view_changer.h"

namespace steward::agreement {

// These are the options of one of four PBFT peers.
inline Options part_options(PeerId self) {
  Options options;
  options.self = self;
  options.quorums = {4, 1, true};
  options.checkpoint_interval = 8;
  options.view_change_timeout = 1s;
  return options;
}

inline wire::ViewChange view_change_for(View view, std::uint64_t since = 0) {
  wire::ViewChange body;
  body.set_view(view);
  body.set_since(since);
  return body;
}

inline Message message_from(PeerId from, wire::AgreementMessage body,
                            wire::BatchPtr batch = nullptr) {
  return {from, std::move(body), std::move(batch), "signed by " + std::to_string(from)};
}

struct Parts {
  explicit Parts(Options with) : options(std::move(with)) {}

  // This returns the actions since the last call.
  Actions take() { return std::exchange(actions, {}); }

  const Options options;
  Actions actions;
  metrics::Counters rejections;
  OrderedLog log{options};
  StatusExchange exchange{options};
  PeerIncarnations incarnations{options};
  CurrentView view{options, log, incarnations};
  ViewChangeStore store{options, log, incarnations, view, rejections};
  Suspicion suspicion{options, log, exchange, incarnations, view, store};
  StatusSender status{options, log, view, store, suspicion, rejections};
  Checkpointing checkpoints{options, log, exchange, incarnations, view, status, rejections};
  BatchFetcher batches{options, log, rejections};
  Pbft normal_case{options,   log,    exchange, incarnations, view,
                   suspicion, status, batches,  rejections};
  ViewChanger view_changer{options,   log,    incarnations, view,    store,
                           suspicion, status, checkpoints,  batches, rejections};
  Retransmission retransmission{options,     log,          exchange,  incarnations,
                                view,        suspicion,    status,    checkpoints,
                                normal_case, view_changer, rejections};
};

}  // namespace steward::agreement
