// A source that answers just in time, with one page each time, must not slow down a fetch.
#include <gtest/gtest.h>

#include <optional>
#include <utility>

#include "replica/state_donor.h"
#include "replica/state_fetch.h"

namespace steward::replica {
namespace {

TEST(TricklingSource, HoldsUpNoMoreThanTwoTicks) {
  constexpr ServerIndex kTrickler = 3;
  PageSet set;
  for (PageKey key = 0; key < 900; ++key) set.apply({{key, std::to_string(key)}}, 0);
  wire::StableCheckpoint certificate;
  certificate.set_sequence(128);
  certificate.set_digest(pages_root(set.pages()).str());

  StateFetch fetch(0, 4, 1, 1000);
  StateFetch::Actions actions;
  fetch.begin(certificate, 1, actions);
  std::optional<wire::StateAnswer> held;
  for (int ticks = 0; ticks <= 2; ++ticks) {
    while (!actions.requests.empty()) {
      for (const auto& [source, request] : std::exchange(actions.requests, {})) {
        const bool trickles = source == kTrickler && request.pages_size() > 0;
        if (trickles) {
          held = answer_request(request, set.pages(), 0);
        } else {
          fetch.on_answer(source, answer_request(request, set.pages()), {}, actions);
        }
      }
    }
    if (fetch.take_complete()) return;
    fetch.on_tick(actions);
    if (held) fetch.on_answer(kTrickler, *held, {}, actions);
  }
  FAIL() << fetch.progress().missing << " pages are still missing";
}

}  // namespace
}  // namespace steward::replica
