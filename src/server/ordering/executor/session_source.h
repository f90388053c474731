// Gives the trusted nodes the sessions of a checkpoint that their site takes from other sites.
// Not thread-safe.
#pragma once

#include "server/ordering/executor/page_image.h"
#include "server/step/replicated_state.h"

namespace steward::delivery {

class SessionSource {
 public:
  // `state` outlives it.
  explicit SessionSource(const step::SessionExport& state) : state_(state) {}

  // Without a digest if the executor does not have that checkpoint.
  wire::SessionsOffer offer(Sequence checkpoint);
  wire::PagesAnswer answer(const wire::PagesRequest& request);
  // Frees the sessions once the executor has gone well beyond them.
  void forget_before(Sequence checkpoint);

 private:
  bool prepare(Sequence checkpoint);

  const step::SessionExport& state_;
  wire::SessionsOffer offer_;
  PageImage pages_;
};

}  // namespace steward::delivery
