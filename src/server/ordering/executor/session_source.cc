#include "server/ordering/executor/session_source.h"

namespace steward::delivery {

bool SessionSource::prepare(Sequence checkpoint) {
  if (checkpoint == offer_.sequence() && !offer_.digest().empty()) return true;
  const step::OrderingPages pages = state_.sessions_at(checkpoint);
  if (pages.empty()) return false;
  pages_ = PageImage(pages);
  offer_.set_sequence(checkpoint);
  offer_.set_digest(pages_.digest().str());
  offer_.set_bytes(pages_.bytes());
  return true;
}

wire::SessionsOffer SessionSource::offer(Sequence checkpoint) {
  if (prepare(checkpoint)) return offer_;
  wire::SessionsOffer none;
  none.set_sequence(checkpoint);
  return none;
}

wire::PagesAnswer SessionSource::answer(const wire::PagesRequest& request) {
  return prepare(request.sequence()) ? pages_.answer(request) : PageImage().answer(request);
}

void SessionSource::forget_before(Sequence checkpoint) {
  if (offer_.sequence() >= checkpoint) return;
  offer_.Clear();
  pages_ = {};
}

}  // namespace steward::delivery
